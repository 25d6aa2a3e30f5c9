import { attach } from '../file.js'
import { contentOf, isUploading, type Item } from '../item.js'
import type { Draft, EditOptions, Message, TextDraft } from '../types/index.js'
import type { Channel } from './channel.js'
import { sentMessage } from './messages.js'

const typingPause = 3000 // ms; the broker ends typing after 6 s

const isHalted = (item: Item) => !!item.refused || isUploading(item)

export function draftOf(message: string | Draft | TextDraft): Draft {
  if (typeof message === 'string') return { data: { text: message } }
  const { text } = message as TextDraft
  return { data: text ? { text } : undefined, ...message }
}

/** Sender puts the user's messages and their changes into the outbox. */
export class Sender {
  #typedAt = 0

  constructor(readonly channel: Channel) {}

  send(draft: Draft): Message {
    return this.#messageOf(this.#add(draft))
  }

  async post(draft: Draft): Promise<Message> {
    const item = this.#add(draft)
    await this.channel.hub.outbox.outcome(item)
    return this.#messageOf(item)
  }

  change({ seq, key }: Message, type: 'edit' | 'delete' | 'reaction', data: unknown, options?: EditOptions): void {
    const { id, hub } = this.channel
    const content = { data, mentions: options?.mentions, meta: options?.meta }
    if (seq) hub.outbox.add(id, type, { ...content, target: seq })
    else hub.outbox.add(id, type, content, { follows: key })
  }

  retry(message: Message): void {
    for (const item of this.#unsent(message).filter(isHalted)) this.channel.hub.outbox.retry(item)
  }

  discard(message: Message): void {
    const unsent = this.#unsent(message).reverse() // The end of the first item would send the next.
    for (const item of unsent.some(isHalted) ? unsent.filter(isHalted) : unsent) this.channel.hub.outbox.discard(item)
  }

  startTyping(): void {
    if (Date.now() - this.#typedAt < typingPause) return
    if (this.setLive('typing', 1)) this.#typedAt = Date.now()
  }

  setLive(name: string, data: unknown): boolean {
    return this.channel.publish(['live', name, this.channel.hub.me.id], data)
  }

  #add({ data, type = 'text', cid, replyTo, thread, inRoom, mentions, meta, ttl, silent, files }: Draft): Item {
    const content = { cid, data, reply_to: replyTo, thread, mentions, ttl, silent, meta: inRoom ? { ...meta, in_room: true } : meta }
    const item = this.channel.hub.outbox.add(this.channel.id, type, content, files?.length ? attach(files) : {})
    if (this.#typedAt) this.setLive('typing', undefined)
    this.#typedAt = 0
    return item
  }

  #messageOf(item: Item): Message {
    return sentMessage(item, [], this.channel.hub)
  }

  /** unsent returns the message, or its edits and its deletion, if they are in the outbox. */
  #unsent({ key, seq }: Message): Item[] {
    const unsent = this.channel.hub.outbox.items.filter(item => item.type !== 'reaction' && item.room === this.channel.id)
    return unsent.filter(item => item.cid === key || seq !== undefined && contentOf(item).target === seq)
  }
}
