import type { Calls } from './calls.js'
import type { Incoming } from './incoming.js'
import { badLevel, type Link, type Path } from './link.js'
import { isMessage } from './log.js'
import { sentMessage } from './messages.js'
import { contentOf, type Item, type Outbox } from './outbox.js'
import type { People } from './people.js'
import { Presence } from './presence.js'
import { isObject } from './shape.js'
import { Timeline } from './timeline.js'
import type { Draft, Hold, Message, Problem, Room, User, Value } from './types.js'
import { Values } from './values.js'
import type { Entry, Head, Listed, Removed, Mark, Meta, Tally } from './wire.js'

/** Hub is what the rooms of a chat share. */
export interface Hub {
  readonly me: User
  readonly people: People
  readonly calls: Calls
  readonly outbox: Outbox
  follow(room: string, on: boolean): void                        // subscribes to the topics of an open room
  readonly link: Link | undefined                                // while connected
  report(problem: Problem): void
  listChanged(): void
  add(answered: Listed): void                                    // lists a room that the user has joined
  put(left: Removed): void                                       // takes a room from the list
}

const smallRoom = 100     // members; larger rooms have no receipts
const typingPause = 3000  // the broker ends typing after 6 s

/** ChatRoom has the settings, people and values of a room, and what its user can do there. */
export class ChatRoom extends Timeline implements Room {
  listed: Listed | undefined  // as in the list of the user's rooms
  #known: Listed | Meta | undefined // the name stays when the user has left
  #meta: Meta | undefined
  #since = 0
  #read = 0
  #delivered = 0
  #typed = 0
  #holds = 0
  #held: Promise<void> | undefined // the opening by a hold; without it, the room is closed or the app has opened it
  readonly #presence: Presence
  readonly #values: Values

  constructor(id: string, hub: Hub) {
    super(id, hub)
    this.#presence = new Presence(hub.people)
    this.#values = new Values(hub.people)
  }

  get name(): string { return this.peer?.name ?? (this.#known?.name || this.id) }
  get kind(): Room['kind'] { return this.#known?.kind }
  get peer(): User | undefined {
    const user = /^dm~(.*)~(.+)$/.exec(this.id)?.slice(1).find(user => user && user !== this.hub.me.id)
    return user === undefined ? undefined : this.hub.people.of(this.listed?.peer ?? { user })
  }
  get role(): string | undefined { return this.listed?.role }
  get members(): number | undefined { return this.listed?.members }
  get frozen(): boolean { return this.#meta?.frozen ?? false }
  get slowMode(): number { return this.#meta?.slow_mode ?? 0 }
  get pinned(): readonly number[] { return this.#meta?.pinned ?? [] }
  get unread(): number { return this.listed?.unread ?? 0 }
  get readUntil(): number { return Math.max(this.#read, this.listed?.read ?? 0) }
  get last(): Room['last'] {
    const last = this.listed?.last
    return last?.from && { from: this.hub.people.of(last.from), text: last.text ?? '', at: last.ts }
  }
  get online(): number { return this.#presence.online }
  get people(): readonly User[] | undefined { return this.#presence.people }
  get typing(): readonly User[] { return this.#presence.typing }
  get state(): ReadonlyMap<string, Value> { return this.#values.state }
  get live(): ReadonlyMap<string, Value> { return this.#values.live }

  override close(): void {
    super.close()
    this.#held = undefined
    this.lost()
  }

  hold(): Hold {
    this.#holds++
    if (!this.isOpen) this.#held = this.open()
    const opened = this.#held ?? this.loaded
    opened.catch(() => {}) // the caller need not wait for it
    let released = false
    const release = () => {
      if (released) return
      released = true
      if (--this.#holds === 0 && this.#held) this.close()
    }
    return { opened, release }
  }

  send(message: string | Draft): Message {
    const item = this.#add(message)
    return this.messages.find(({ key }) => key === item.cid) ?? this.#messageOf(item)
  }
  async post(message: string | Draft): Promise<Message> {
    const item = this.#add(message)
    await this.hub.outbox.outcome(item)
    return this.#messageOf(item)
  }
  #add(message: string | Draft): Item {
    const { data, type = 'text', cid, replyTo, thread, mentions, ttl }: Draft = typeof message === 'string' ? { data: { text: message } } : message
    const item = this.hub.outbox.add(this.id, type, { cid, data, reply_to: replyTo, thread, mentions, ttl })
    if (this.#typed) this.setLive('typing', undefined)
    this.#typed = 0
    return item
  }
  #messageOf(item: Item): Message { return sentMessage(item, [], { me: this.hub.me, people: this.hub.people, readers: [] }) }
  edit(message: Message, data: unknown): void { this.#change(message, 'edit', data) }
  delete(message: Message): void { this.#change(message, 'delete', {}) }
  react(message: Message, emoji: string, on: boolean): void { this.#change(message, 'reaction', { emoji, on }) }
  #change({ seq, key }: Message, type: string, data: unknown): void {
    if (seq) this.hub.outbox.add(this.id, type, { data, target: seq })
    else this.hub.outbox.add(this.id, type, { data }, key)
  }
  retry(message: Message): void { for (const item of this.#refused(message)) this.hub.outbox.retry(item) }
  discard(message: Message): void { for (const item of this.#refused(message)) this.hub.outbox.discard(item) }
  /** refused returns the refused message, or its refused changes. */
  #refused({ key, seq }: Message): Item[] {
    return this.hub.outbox.items.filter(item => item.refused && item.room === this.id
      && (item.cid === key || seq !== undefined && contentOf(item).target === seq))
  }

  markRead(seq = Math.max(this.log.seen, this.listed?.head ?? 0)): void {
    if (!Number.isSafeInteger(seq) || seq <= this.readUntil) return
    this.#read = seq
    if (this.listed && seq >= (this.listed.last?.seq ?? 0)) this.listed = { ...this.listed, unread: 0 }
    this.#sendRead()
    this.hub.listChanged()
    this.notify()
  }
  /** sendMarks publishes the marks of a time without a connection. */
  sendMarks(): void {
    this.#sendRead()
    this.#sendDelivered()
  }
  #sendRead(): void {
    if (this.role && this.#read > (this.listed?.read ?? 0)) this.#publish(['read'], { seq: this.#read })
  }
  startTyping(): void {
    if (Date.now() - this.#typed < typingPause) return
    if (this.setLive('typing', 1)) this.#typed = Date.now()
  }
  async setState(key: string, data: unknown, ifVersion?: number): Promise<Value> {
    const { ver, ts } = await this.#call<{ ver: number; ts: number }>('state.set', { key, data: data ?? null, if_ver: ifVersion })
    return { data, from: this.hub.me, at: ts, version: ver }
  }
  setLive(name: string, data: unknown): boolean {
    return this.#publish(['live', name, this.hub.me.id], data)
  }
  async join(): Promise<void> {
    await this.#call('room.join')
    this.hub.add(await this.#call<Listed>('room.get'))
  }
  async leave(): Promise<void> {
    await this.#call('room.leave')
    this.hub.put({ room: this.id, removed: true })
  }
  invite(user: string): Promise<void> { return this.#call('room.invite', { user }) }
  async #call<T>(method: string, params?: object): Promise<T> {
    if (this.named) await this.named
    return this.hub.calls.call(method, { room: this.id, ...params })
  }
  /** publish does nothing without a connection, and returns false. MQTT.js would send the value late. */
  #publish(below: Path, value: unknown): boolean {
    const { link, me } = this.hub
    if (!link || !me.id) return false
    const path = ['rooms', this.id, ...below]
    link.publish(path, value === undefined ? '' : JSON.stringify(value), 0, problem => {
      if (problem && problem.code !== 'offline' && below[1] !== 'typing') this.hub.report(problem)
    })
    return !badLevel(path)
  }

  /** received handles a packet of one of the room's topics. */
  received({ kind, value }: Extract<Incoming, { kind: `rooms/${string}` }>): void {
    switch (kind) {
      case 'rooms/msg': this.#entry(value); break
      case 'rooms/head':
        this.headed(value)
        this.#sendDelivered()
        return
      case 'rooms/meta': this.#known = this.#meta = value; break
      case 'rooms/presence': this.#presence.changed(value); break
      case 'rooms/occupancy': this.#presence.counted(value); break
      case 'rooms/receipts': this.readBy(value); break
      case 'rooms/tally': this.#tally(value); break
      case 'rooms/state': this.#values.stateChanged(value); break
      case 'rooms/live':
        if (value.name !== 'typing') this.#values.liveChanged(value.name, value.user, value.payload)
        else if (value.user !== this.hub.me.id) this.#presence.typed(value.user, value.payload !== '')
    }
    this.notify()
  }
  #entry(entry: Entry): void {
    this.arrived(entry)
    this.#presence.typed(entry.from.user, false)
    if (!isMessage(entry)) return
    const text = isObject(entry.data) && entry.data['text'] // the data of other types than text is any JSON
    this.headed({ ...entry, ...typeof text === 'string' && { text: preview(text) } })
  }
  #tally({ reactions = {} }: Tally): void {
    for (const [seq, counts] of Object.entries(reactions)) this.log.tally(Number(seq), counts)
    this.refresh()
  }

  /** headed records the newest message. The number of unread ones is an estimate until the broker's answer to sendDelivered. */
  headed({ seq, ts, from, text = '', n = 0 }: Head): void {
    const { listed } = this
    if (!listed || !from || seq < listed.head) return
    const isNew = n > listed.n
    const others = isNew && from.user !== this.hub.me.id ? n - listed.n : 0
    const last = isNew || !listed.last ? { seq, ts, from, text } : { ...listed.last, from, text } // edited or deleted
    this.listed = { ...listed, head: seq, n: Math.max(n, listed.n), last, unread: (listed.unread ?? 0) + others }
    this.hub.listChanged()
    this.notify()
  }
  /** sendDelivered marks the newest message as delivered. The broker answers with the exact number of unread messages. */
  #sendDelivered(): void {
    const { members = 0, last, unread = 0 } = this.listed ?? {}
    if (!last || !unread || last.seq <= this.#delivered || members > smallRoom) return
    if (this.#publish(['read'], { delivered: last.seq })) this.#delivered = last.seq
  }
  marked({ seq, unread }: Mark): void {
    if (this.listed) this.listed = { ...this.listed, read: seq, unread }
    this.hub.listChanged()
    this.notify()
  }
  /** newest is the time of the newest message, or when the room came into the list. */
  get newest(): number { return Math.max(this.listed?.last?.ts ?? 0, this.#since) }
  list(listed: Listed | undefined, isNew = false): void {
    if (isNew && !this.listed) this.#since = Date.now()
    this.listed = listed
    this.#known = listed ?? this.#known
    this.notify()
  }
  /** lost forgets what is true only while connected. */
  override lost(): void {
    super.lost()
    this.#values.lost()
    this.#presence.lost()
    this.notify()
  }
  async confirmState(): Promise<void> {
    await this.#values.confirm(this.id, this.hub.calls)
    this.notify()
  }
  override renamed(): void {
    this.#presence.renamed()
    super.renamed()
  }
}

/** preview returns the whole characters within the first 80 code points, like the broker. Some runtimes have no Intl.Segmenter. */
function preview(text: string): string {
  const end = Array.from(text.slice(0, 160)).slice(0, 80).join('').length
  if (end === text.length || typeof Intl.Segmenter !== 'function') return text.slice(0, end)
  const start = new Intl.Segmenter().segment(text.slice(0, end + 2)).containing(end)?.index ?? 0
  return text.slice(0, start > 0 ? start : end)
}
