// Texts that a user has typed and not yet sent, by room. The storage has one for all tabs, and each tab remembers its own.
// When a tab empties the stored draft, a tab with another text stores that again.
import type { Attachment, Message } from '@madang/chat'
import { forget, keep, kept } from './memory'

// A note to other tabs names an emptied draft with the text that was sent, or else the drafts that a logout has deleted.
interface Note { key: string; sent?: string }

// Intent is what the next message does: answer a message or change one.
export interface Intent { kind: 'reply' | 'edit'; message: Message }

// Picked is a file in the tray. Its attachment is ready when the file has been measured.
export interface Picked { file: File; attachment: Promise<Attachment> }

// Extras are the parts of a draft that stay in memory. The browser asks before it unloads a page with attached files.
export interface Extras { picked: readonly Picked[]; reply: Intent | null }

export class Drafts {
  private readonly extras = new Map<string, Extras>()
  private readonly own = new Map<string, string>()
  private unstoredEmoji = ''
  private emojiKey = 'emoji' // with the user's name, if a host page has logged them in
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

  // emoji lists the recently used emoji, separated by spaces.
  get emoji(): string { return this.scope === undefined ? this.unstoredEmoji : kept(this.emojiKey) ?? '' }

  set emoji(list: string) {
    if (this.scope === undefined) this.unstoredEmoji = list
    else keep(this.emojiKey, list || null)
  }

  getExtras(user: string, room: string): Extras | undefined { return this.extras.get(this.prefix(user) + room) }

  setExtras(user: string, room: string, extras: Extras): void {
    this.extras.set(this.prefix(user) + room, extras)
    if (extras.picked.length === 0) return
    addEventListener('beforeunload', this.askBeforeUnload)
    this.listen()
  }

  private readonly askBeforeUnload = (event: Event): void => {
    if ([...this.extras.values()].some(({ picked }) => picked.length > 0)) event.preventDefault()
  }

  // clear also deletes the recent emoji, which tell what the user has written.
  clear(user: string): void {
    forget('emoji')
    this.unstoredEmoji = ''
    const note = { key: this.prefix(user) }
    this.receive(note)
    this.listen().postMessage(note)
  }

  // keepOnly deletes the drafts and recent emoji of all other users, or of everybody.
  keepOnly(user?: string): void {
    this.emojiKey = user ? `emoji:${user}:` : 'emoji'
    forget('emoji', user && this.emojiKey)
    const spared = user && this.prefix(user)
    this.drop(key => !spared || !key.startsWith(spared))
    if (this.scope !== undefined) forget(`${this.scope}draft:`, spared)
  }

  close(): void {
    removeEventListener('beforeunload', this.askBeforeUnload)
    this.channel?.close()
    this.channel = undefined
  }

  private drop(isMeant: (key: string) => boolean): void {
    for (const drafts of [this.own, this.extras]) for (const key of drafts.keys()) if (isMeant(key)) drafts.delete(key)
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
      this.drop(known => known.startsWith(key))
      forget(key)
    } else if (text && !sent.startsWith(text.trim())) keep(key, text)
    else if (text) this.own.delete(key) // the other tab has finished this draft
  }
}
