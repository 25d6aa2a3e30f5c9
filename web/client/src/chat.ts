import { Calls } from './calls.js'
import { Connection } from './connection.js'
import { pause } from './events.js'
import { browser } from './globals.js'
import type { Handler, Work } from './handler.js'
import { readPacket, type Incoming } from './incoming.js'
import { badLevel, type Link } from './link.js'
import { List } from './list.js'
import { rowOf } from './log.js'
import { messageOf } from './messages.js'
import { Outbox } from './outbox.js'
import { listAll } from './pages.js'
import { People, personOf } from './people.js'
import { asError, ChatError, problemFrom } from './problem.js'
import { ChatRoom, type Hub } from './room.js'
import { Store } from './store.js'
import type { Chat, Message, Notice, Options, Problem, Room, User } from './types.js'
import type { Entry, From, Home, Listed, Notified, Refused, Synced } from './wire.js'

const closingTime = 5000 // ms for messages that are still being sent
const silence = 5000 // ms without an answer after which a connection counts as dead

/** MadangChat connects the parts: it takes what the connection receives to the rooms, the calls and the outbox. */
export class MadangChat extends List implements Chat, Hub {
  status: Chat['status'] = 'connecting'
  me: User = { id: '', name: '' }
  readonly calls = new Calls(() => { this.#connection.drop() })
  readonly people = new People(users => this.calls.call('profiles', { users }), () => { this.#renamed() })
  readonly outbox = new Outbox({
    changed: item => { this.known.get(item.room)?.refresh() },
    stored: item => { this.known.get(item.room)?.storedItem(item) },
    dropped: problem => { this.report(problem) },
    silent: () => { this.#wake() },
  })
  namespace: string
  #handler: Handler | undefined
  #notices: number | undefined // seq of the newest notice
  readonly #unnamed: { room: ChatRoom; user: string; named: () => void }[] = []
  readonly #connection: Connection
  readonly #wake = () => { if (!browser.document?.hidden) this.#check() } // when the page or the network returns

  constructor(readonly options: Options) {
    super()
    this.namespace = options.namespace ?? 'chat'
    this.#connection = new Connection(options, {
      loggedIn: login => { if (login?.user) this.#identify(login.user) },
      loggedOut: problem => { this.#end('logged-out', problem) },
      namespace: () => this.namespace,
      opened: link => this.#opened(link),
      closed: problem => { this.#closed(problem) },
      received: (topic, payload) => { this.#received(topic, payload) },
    })
    browser.window?.addEventListener('online', this.#wake)
    browser.document?.addEventListener('visibilitychange', this.#wake)
    this.#connection.start()
  }

  get link(): Link | undefined { return this.#connection.link }
  newRoom(id: string): ChatRoom { return new ChatRoom(id, this) }
  direct(user: string): Room {
    const room = this.room(this.#directID(user))
    if (!this.me.id) room.named ??= new Promise(named => { this.#unnamed.push({ room, user, named }) })
    return room
  }
  #directID(user: string): string { return `dm~${[this.me.id, user].sort().join('~')}` }
  /** nameDirectRooms gives the direct rooms their ids that were asked for before the user was known. */
  #nameDirectRooms(): void {
    for (const { room, user, named } of this.#unnamed.splice(0)) {
      const id = this.#directID(user)
      this.known.delete(room.id)
      this.outbox.move(room.id, id)
      if (room.isOpen) this.follow(room.id, false)
      room.list(this.known.get(id)?.listed)
      this.known.set(room.id = id, room)
      if (room.isOpen) this.follow(id, true)
      room.named = undefined
      room.renamed()
      named()
    }
  }
  async create(id: string, settings: { kind: 'public' | 'private'; name?: string }): Promise<Room> {
    this.add(await this.calls.call('room.create', { room: id, ...settings })) // its event comes within a second
    return this.room(id)
  }
  find(q: string): AsyncIterable<{ id: string; name: string; members: number }> {
    return listAll(this.calls, 'room.search', { q }, 'rooms', 'after', (rooms: Listed[]) => rooms.map(({ room: id, name, members }) => ({ id, name: name || id, members })))
  }
  search(q: string, where?: { room?: string; from?: string }): AsyncIterable<Message> {
    return listAll(this.calls, 'search', { q, ...where }, 'messages', 'cursor', (found: Entry[]) => found.map(entry => this.message(entry)))
  }
  notices(): AsyncIterable<Notice> {
    return listAll(this.calls, 'inbox', {}, 'entries', 'before', (found: Notified[]) => found.reverse().map(entry => this.#notice(entry)))
  }
  #notice({ type, ts: at, data }: Notified): Notice {
    return { type, at, data, room: data.room, by: data.by && this.people.of(data.by) }
  }
  message(entry: Entry): Message { return messageOf(rowOf(entry), [], { me: this.me, people: this.people, readers: [] }) }
  handle(work: Work): () => void {
    let wanted = true
    void import('./handler.js').then(({ Handler }) => { // pages do without it
      if (!wanted) return
      this.#handler?.stop()
      this.#handler = new Handler(this, work)
      this.#followAll()
    })
    return () => {
      wanted = false
      this.#handler?.stop()
    }
  }
  call<T = any>(method: string, params?: object): Promise<T> { return this.calls.call<T>(method, params) }
  reconnect(): void { this.#check() }
  async close(): Promise<void> {
    const end = Date.now() + closingTime
    while ((this.link || this.status === 'connecting') && this.outbox.items.some(item => !item.refused) && Date.now() < end) await pause(20)
    this.#end('offline', new ChatError('closed', 'This chat was closed.'))
    await this.#connection.stop()
  }

  report(problem: Problem): void { this.emit('problem', problem) }

  follow(room: string, on: boolean): void {
    if (badLevel([room])) return // there is no such room, as its history says
    if (on) this.link?.subscribe(`rooms/${room}/#`)
    else this.link?.unsubscribe(`rooms/${room}/#`)
  }
  #renamed(): void {
    if (this.me.id) this.me = this.people.of({ user: this.me.id })
    for (const room of this.known.values()) room.renamed()
    this.listChanged()
  }

  #followAll(): void {
    if (!this.#handler || this.status !== 'online') return
    this.link?.subscribe('rooms/+/msg/#')
    this.#handler.listed(this.rooms)
  }

  /** identify sets the user, and continues with the messages that they could not send before. */
  #identify(user: string): void {
    const [id = '', namespace = this.namespace] = user.split('/').reverse()
    this.namespace = namespace
    if (this.me.id === id) return
    this.me = { id, name: id }
    this.#nameDirectRooms()
    this.outbox.load(this.store('out'))
  }
  store(use: string): Store {
    return new Store(this.options.storage, `madang:${this.#connection.url}:${this.namespace}:${this.me.id}:${use}:`)
  }

  async #opened(link: Link): Promise<void> {
    const open = [...this.known.values()].filter(room => room.isOpen && !badLevel([room.id]))
    link.subscribe('me/#', ...open.map(room => `rooms/${room.id}/#`))
    link.subscribe('rooms/+/head', 'users/+/inbox')
    this.calls.opened(link)
    await this.#loadList()
    this.outbox.opened(link)
    this.#followAll()
    await this.#catchUp(open)
  }

  async #loadList(): Promise<void> {
    const online = () => {
      this.status = 'online'
      this.listChanged()
    }
    this.found.clear()
    const home = await this.calls.call<Home>('home').catch((error: unknown) => {
      if (asError(error).code === 'guest_read_only') return null
      throw error
    })
    if (!home) { // a guest, who has no rooms, and without a token another name on each connection
      this.me = this.people.learn(await this.calls.call<From>('whoami'))
      this.#nameDirectRooms()
      online()
      return
    }
    const { user, name, attributes } = home.user
    this.#identify(user)
    this.me = this.people.learn(personOf(user, name, attributes))
    this.link?.subscribe(`users/${user}/presence`) // it has the user's own name and avatar
    online()
    await this.loadRooms(home, this.calls)
    for (const room of this.rooms.slice(0, 100)) room.sendMarks()
    const { seq } = home.inbox
    if (seq > (this.#notices ?? seq)) {
      const { entries } = await this.calls.call<{ entries: Notified[] }>('inbox', { after: this.#notices, limit: 1000 })
      for (const entry of entries) this.#noticed(entry)
    }
    this.#notices ??= seq
  }
  #noticed(entry: Notified): void {
    if (entry.seq <= (this.#notices ?? 0)) return
    this.#notices = entry.seq
    this.emit('notice', this.#notice(entry))
  }

  /** catchUp loads what the open rooms missed since the last connection. */
  async #catchUp(open: readonly ChatRoom[]): Promise<void> {
    const behind = new Map(open.filter(room => room.isLoaded).map(room => [room.id, room]))
    while (behind.size > 0) {
      const rooms = Object.fromEntries([...behind.values()].slice(0, 100).map(room => [room.id, room.log.seen]))
      const synced = await this.calls.call<Synced>('sync', { rooms, limit: 1000 })
      for (const part of synced.rooms) if (await behind.get(part.room)?.synced(part)) behind.delete(part.room)
    }
    for (const room of open) void room.confirmState()
  }

  /** received must not throw: that would stop the MQTT client for good. */
  #received(topic: string, payload: string): void {
    try {
      const packet = readPacket(this.namespace, topic, payload)
      if (packet) this.#route(packet)
    } catch (error) {
      this.report(new ChatError('bad_payload', `A packet on ${topic} was left out: ${asError(error).title}`))
    }
  }

  #route(packet: Incoming): void {
    switch (packet.kind) {
      case 'users/inbox': if (packet.owner === this.me.id || !this.me.id) this.#noticed(packet.value); break
      case 'users/presence': this.people.learn({ ...packet.value, user: packet.owner }); break
      case 'me/reply': this.calls.replied(packet.value); break
      case 'me/ack': this.outbox.acknowledged(packet.value); break
      case 'me/error': this.#refused(packet.value); break
      case 'me/read': this.known.get(packet.value.room)?.marked(packet.value); break
      case 'me/rooms': this.put(packet.value, true); break
      case 'me/sync': if (packet.value.gap) this.known.get(packet.value.room)?.reload().catch(() => {}); break // it fails only without access
      default:
        this.known.get(packet.owner)?.received(packet)
        if (packet.kind === 'rooms/msg') this.#handler?.arrived(packet.value)
    }
  }

  #refused(error: Refused): void {
    if (error.code === 'token_expiring') this.#connection.renew(token => this.calls.call('auth.renew', { token })).catch(() => {})
    else if (error.op === 'publish') this.outbox.refused(error)
    if (/\/live\/(?!typing\/)/.test(error.topic ?? '')) this.report(problemFrom(error)) // there is no message to show it at
  }

  /** check finds out whether the connection still answers. Phones keep dead sockets. */
  #check(): void {
    if (this.link) void this.calls.call('whoami', {}, silence).catch(() => {}) // without an answer, the connection is dropped
    else this.#connection.retry()
  }

  #closed(problem?: ChatError): void {
    if (problem && this.status === 'connecting') this.report(problem) // later losses are ordinary
    this.calls.closed()
    this.outbox.closed()
    for (const room of this.known.values()) room.lost()
    this.status = 'offline'
    this.notify()
  }

  #end(status: Chat['status'], reason: ChatError): void {
    browser.window?.removeEventListener('online', this.#wake)
    browser.document?.removeEventListener('visibilitychange', this.#wake)
    this.#handler?.stop()
    this.calls.end(reason)
    this.outbox.end(reason)
    for (const { named } of this.#unnamed) named() // their calls fail with the reason
    this.#closed()
    this.status = status
    if (status === 'logged-out') this.report(reason)
  }
}
