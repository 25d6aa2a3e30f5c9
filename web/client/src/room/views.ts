import type { Item } from '../item.js'
import { Alarm } from '../time.js'
import type { Entry, SyncedRoom, Tally, ThreadMark } from '../wire.js'
import type { Channel } from './channel.js'
import { ChatFeed } from './feed.js'
import { History, TimelineHistory } from './history.js'
import type { Scene } from './messages.js'
import { Readers } from './readers.js'
import { expiryOf, isMessage } from './row.js'
import { Sender } from './sender.js'
import { Streams } from './streams.js'
import { ChatThread, type ThreadOwner } from './thread.js'

const mostMissed = 1000 // after more missed entries, the newest page is loaded instead

/** ViewsOwner is the room that has the views. */
export interface ViewsOwner {
  isMember(): boolean
  visibleFrom(): number
  /** hidesHistory reports whether new members cannot read earlier messages. */
  hidesHistory(): boolean
  counted(members: number): void
  /** changed is called when the room's own messages have changed. */
  changed(): void
  /** loaded is called when a view has its first page, closed when the last one was closed. */
  loaded(): void
  closed(): void
}

/** Views has the views of one room. They share its subscription and its receipts. */
export class Views implements ThreadOwner {
  /** The view of all messages, which the room itself shows. */
  readonly chat: ChatFeed
  readonly sender: Sender
  readonly readers: Readers
  readonly streams: Streams
  #timeline: ChatFeed | undefined
  readonly #threads = new Map<number, ChatThread>()
  #missed = 0
  #hasReaders = false // they were asked for since the room was opened

  constructor(readonly channel: Channel, readonly owner: ViewsOwner) {
    this.chat = new ChatFeed(this, new History(channel))
    this.sender = new Sender(channel)
    this.streams = new Streams(channel, seq => {
      for (const feed of this.#open) feed.rebuild(seq - 1, seq)
    })
    this.readers = new Readers(channel, {
      moved: (after, upTo) => {
        for (const feed of this.#open) feed.rebuild(after, upTo)
      },
      counted: members => { owner.counted(members) },
    })
  }

  get timeline(): ChatFeed {
    return this.#timeline ??= new ChatFeed(this, new TimelineHistory(this.channel))
  }

  thread(seq: number): ChatThread {
    const thread = this.#threads.get(seq) ?? new ChatThread(this, seq)
    this.#threads.set(seq, thread)
    return thread
  }

  get isOpen(): boolean {
    return this.#open.length > 0
  }

  get isTimelineOpen(): boolean {
    return this.#timeline?.isOpen ?? false
  }

  /** seen is the seq of the newest entry that an open view has. */
  get seen(): number {
    return Math.max(0, ...this.#open.map(({ log }) => log.seen))
  }

  /** syncFrom is the seq after which views lack entries since a connection was lost, or Infinity. */
  get syncFrom(): number {
    return Math.min(...this.#behind.map(({ log }) => log.seen))
  }

  get scene(): Scene {
    const { me, people, clock } = this.channel.hub
    const { all: readers, isComplete: hasAllReaders } = this.readers
    return { me, people, clock, readers, hasAllReaders, hidesHistory: this.owner.hidesHistory(), streams: this.streams.texts }
  }

  get isMember(): boolean {
    return this.owner.isMember()
  }

  get visibleFrom(): number {
    return this.owner.visibleFrom()
  }

  toggled(): void {
    const { id, hub } = this.channel
    if (this.isOpen) {
      hub.topics.follow(['rooms', id], '#', this)
      return
    }
    hub.topics.unfollow(this)
    this.readers.clear()
    this.streams.texts.clear()
    this.#hasReaders = false
    this.owner.closed()
  }

  /** moved follows the room under its final id. */
  moved(): void {
    this.channel.hub.topics.unfollow(this)
    if (this.isOpen) this.toggled()
  }

  loaded(): void {
    if (!this.#hasReaders) void this.readers.load()
    this.#hasReaders = true
    this.owner.loaded()
  }

  refreshed(feed: ChatFeed): void {
    if (feed === this.chat) this.owner.changed()
  }

  refresh(): void {
    for (const feed of this.#all) feed.refresh()
  }

  /** renamed also builds messages again that did not change themselves. */
  renamed(): void {
    for (const feed of this.#all) feed.rebuild()
  }

  /** forget drops the messages that closed views would show without a connection. */
  forget(): void {
    for (const feed of this.#all) this.channel.hub.recent.remove(feed)
  }

  /** reset empties all views, and loads the open ones again for the next user. */
  reset(): void {
    const openers = this.#all.map(feed => feed.reset())
    this.forget()
    for (const open of openers) open()
  }

  async reload(): Promise<void> {
    await Promise.all(this.#open.map(feed => feed.reload()))
  }

  arrived(entry: Entry): void {
    for (const feed of this.#open) feed.arrived(entry)
    if (isMessage(entry) && !entry.silent) this.readers.wrote(entry.from.user)
    this.streams.arrived(entry)
    this.#watchExpiry(entry)
  }

  storedItem(item: Item): void {
    for (const feed of this.#all) feed.storedItem(item)
  }

  tallied({ reactions, annotations }: Tally): void {
    if (!reactions && !annotations) return
    for (const feed of this.#open) {
      for (const [seq, counts] of Object.entries(reactions ?? {})) feed.log.tally(Number(seq), counts)
      feed.log.annotate(annotations)
      feed.refresh()
    }
  }

  threadMarked(mark: ThreadMark): void {
    for (const feed of this.#open) feed.threadMarked(mark)
  }

  lost(): void {
    for (const feed of this.#open) feed.lost()
  }

  /** synced applies the entries that came while there was no connection. The views stay behind if there are more. */
  async synced({ from, to, gap, live, messages, error }: SyncedRoom): Promise<void> {
    const behind = this.#behind
    if (!error) {
      this.#missed += to + 1 - from
      for (const { log } of behind) {
        for (const entry of messages) log.apply(entry)
        if (!gap) log.skip(to)
      }
      for (const entry of messages) this.#watchExpiry(entry)
      if (!gap && !live && this.#missed < mostMissed) return
      if (gap || !live) await Promise.all(behind.map(feed => feed.reload()))
    }
    this.#missed = 0
    for (const feed of behind) feed.caughtUp()
    void this.readers.load()
  }

  get isDenied(): boolean {
    return this.#open.some(feed => feed.denied)
  }

  get hasOpen(): boolean {
    return this.#open.length > 0
  }

  get #all(): ChatFeed[] {
    return [this.chat, ...this.#timeline ? [this.#timeline] : [], ...this.#threads.values()]
  }

  get #open(): ChatFeed[] {
    return this.#all.filter(feed => feed.isOpen)
  }

  get #behind(): ChatFeed[] {
    return this.#open.filter(({ log }) => log.isHeld)
  }

  /** watchExpiry counts the answers of a thread again when one of them has expired. No packet says that. */
  #watchExpiry(entry: Entry): void {
    const { thread } = entry
    if (!thread || !entry.ttl) return
    const alarm = new Alarm(() => {
      for (const feed of this.#open) feed.recountThread(thread)
    })
    alarm.set(this.channel.hub.clock.untilPassed(expiryOf(entry)))
  }
}
