// Texts that a user has typed and not yet sent, by room. The storage has one for all tabs, and each tab remembers its own.
// When a tab empties the stored draft, a tab with another text stores that again.
import { forget, keep, kept } from './memory'

// A note to other tabs names an emptied draft with the text that was sent, or else the drafts that a logout has deleted.
interface Note { key: string; sent?: string }

export class Drafts {
  private readonly own = new Map<string, string>()
  private channel: BroadcastChannel | undefined

  // Without a scope the drafts stay in memory.
  constructor(private readonly scope?: string) {}

  get(user: string, room: string): string {
    const key = this.prefix(user) + room
    return this.own.get(key) ?? (this.scope === undefined ? null : kept(key)) ?? ''
  }

  // set stores a draft. An empty text deletes it; sent is then the message that the draft has become.
  set(user: string, room: string, text: string, sent = ''): void {
    const key = this.prefix(user) + room
    this.own.set(key, text)
    if (this.scope === undefined) return
    keep(key, text || null)
    const channel = this.listen()
    if (!text) channel.postMessage({ key, sent })
  }

  clear(user: string): void {
    const note = { key: this.prefix(user) }
    this.receive(note)
    this.listen().postMessage(note)
  }

  // keepOnly deletes the drafts of all other users, or of everybody.
  keepOnly(user?: string): void {
    const spared = user && this.prefix(user)
    for (const key of this.own.keys()) if (!spared || !key.startsWith(spared)) this.own.delete(key)
    if (this.scope !== undefined) forget(`${this.scope}draft:`, spared)
  }

  close(): void {
    this.channel?.close()
    this.channel = undefined
  }

  private prefix(user: string): string { return `${this.scope ?? ''}draft:${user}:` }

  private listen(): BroadcastChannel {
    this.channel ??= new BroadcastChannel('madang-chat:drafts')
    this.channel.onmessage = ({ data }: MessageEvent<Note>) => { this.receive(data) }
    return this.channel
  }

  private receive({ key, sent }: Note): void {
    const text = this.own.get(key)
    if (sent === undefined) {
      for (const known of this.own.keys()) if (known.startsWith(key)) this.own.delete(known)
      forget(key)
    } else if (text && !sent.startsWith(text.trim())) keep(key, text)
    else if (text) this.own.delete(key) // the other tab has finished this draft
  }
}
