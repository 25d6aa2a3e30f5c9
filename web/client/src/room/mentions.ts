import type { Page } from '../wire.js'
import type { Channel } from './channel.js'

/** readMentionedThreads marks each thread as read up to its newest answer that mentions the user, at most up to a seq. */
export async function readMentionedThreads(channel: Channel, upTo: number): Promise<void> {
  const page = await channel.read<Page>('history', { mention: channel.hub.me.id, before: upTo + 1, limit: 100 })
  for (const [thread, seq] of new Map(page.messages.map(entry => [entry.thread, entry.seq]))) {
    if (thread) await channel.read('threads.read', { thread, seq })
  }
}
