import { Account } from './account/account.js'
import { broadcastOf } from './account/broadcasts.js'
import { Calls } from './calls.js'
import { Connection } from './connection.js'
import { Emitter } from './events.js'
import { browser } from './globals.js'
import type { Handler } from './handler.js'
import type { Hub, Transfers } from './hub.js'
import { Identity } from './identity.js'
import { readPacket, type Incoming } from './incoming.js'
import { keyOf } from './item.js'
import type { Keeper } from './keeper.js'
import type { Link } from './link.js'
import { ListSync } from './list-sync.js'
import { Outbox } from './outbox.js'
import { keepTrying, loadPart } from './parts/load.js'
import { People, personOf } from './people.js'
import { asError, ChatError, hasCode, problemFrom } from './problem.js'
import { Recent } from './recent.js'
import { Resources } from './resource.js'
import { isMessage, type Row } from './room/row.js'
import { Rooms } from './rooms.js'
import { Store } from './store.js'
import { Clock } from './time.js'
import { ownerOf } from './token.js'
import { Topics } from './topics.js'
import type { Broadcast, Chat, Login, Notice, Options, Problem, Signal, User } from './types/index.js'
import type { From, Home, Listed, Refused, Removed, Signalled } from './wire.js'

const allHeads = 'rooms/+/head'
const pageEvents = ['pagehide', 'pageshow'] as const
const markedRooms = 100 // the newest rooms, whose marks are sent after a connect

interface ChatEvents {
  change: void
  notice: Notice
  problem: Problem
  signal: Signal
  broadcast: Broadcast
}

/** Session connects the parts of a chat. It starts them on each connection, and takes each packet to its part. */
export abstract class Session extends Emitter<ChatEvents> implements Hub {
  status: Chat['status'] = 'connecting'
  me: User = { id: '', name: '' }
  keeper: Keeper | undefined
  readonly calls: Calls = new Calls(() => { this.connection.drop() }, () => this.connection, () => { this.connection.hurry() })
  readonly clock = new Clock()
  readonly people = new People(users => this.calls.call('profiles', { users }), () => { this.#renamed() })
  readonly recent = new Recent<Row>()
  readonly resources = new Resources(this.calls, this.people)
  readonly topics = new Topics()
  readonly list: Rooms = new Rooms(this, () => { this.changed() })
  readonly outbox = new Outbox({
    adding: item => {
      if (item.local) this.options.vault?.set(keyOf(item), item.local).catch(() => {}) // the upload repeats it, and reports why
    },
    changed: item => {
      for (const { views } of this.list.known(item.room)) views.refresh()
      if (item.files) this.#updateTransfers()
      if (item.refused) this.changed()
    },
    needsConnection: () => { this.connection.hurry() },
    stored: item => {
      for (const { views } of this.list.known(item.room)) views.storedItem(item)
    },
    refused: ({ room, type }, problem) => { // no message shows a refused reaction, and only an open view a refused change
      const isShown = this.list.known(room).some(({ views }) => views.hasOpen)
      if (type === 'reaction' || (['edit', 'delete'].includes(type) && !isShown)) this.report(problem)
    },
  })
  protected readonly account: Account = new Account(this, {
    device: () => this.connection.device,
    noticed: notice => {
      if (notice.type === 'removed') this.#checkAccess(notice.room)
      this.emit('notice', notice)
    },
  })
  protected readonly connection: Connection
  protected handler: Handler | undefined
  namespace: string
  #transfers: Promise<Transfers> | undefined
  #stopUpdate: (() => void) | undefined
  #loadingHome: Promise<void> | undefined // ends when a new connection has sent the read marks
  #sync: ListSync | undefined // missing if the connection uses me/rooms and head
  readonly #identity: Identity
  #wasOpened = false // since the last loss
  #wasSuspended = false // The node has refused the last attempt to connect with that code.

  /** networkReturned also ends an attempt that has begun without the network. */
  readonly #networkReturned = () => {
    if (!this.paused) this.resume()
  }

  readonly #followTabs = ({ key }: StorageEvent) => {
    if (key?.startsWith(this.store('out').prefix)) this.outbox.storeChanged()
  }

  /** wake checks the connection when the page returns. */
  readonly #wake = () => {
    if (!browser.document?.hidden) this.reconnect()
  }

  /** followPage asks for the user again after Back has restored the page, since they may have logged out on another one. */
  readonly #followPage = ({ type, persisted }: PageTransitionEvent) => {
    if (persisted) this.outbox.storeChanged()
    const { login, viewer, mqtt } = this.options
    if (!persisted || !(login || viewer) || mqtt) return // A guest in the cache must not count as a viewer.
    this.#identity.isVerifying = !!login
    this.connection.setCached(type === 'pagehide')
    this.emit('change') // A timer would fire only after the browser has shown the page again.
  }

  constructor(readonly options: Options) {
    super()
    this.namespace = options.namespace ?? 'chat'
    this.#identity = new Identity({ exists: () => this.me.id !== '', is: user => this.#isMe(user) }, options.user)
    this.connection = new Connection(options, {
      clock: this.clock,
      loggedIn: login => { this.#loggedIn(login) },
      loggedOut: problem => { this.#loggedOut(problem) },
      namespace: () => this.namespace,
      isUploading: () => this.outbox.isUploading,
      hasWork: () => !!this.handler || this.calls.isWaiting || this.outbox.items.some(({ refused }) => !refused),
      entered: lineage => { this.#enter(lineage) },
      opened: link => this.#opened(link),
      closed: problem => { this.#closed(problem) },
      received: (topic, payload) => { this.#received(topic, payload) },
    })
    browser.window?.addEventListener?.('online', this.#networkReturned)
    browser.window?.addEventListener?.('storage', this.#followTabs)
    browser.document?.addEventListener('visibilitychange', this.#wake)
    for (const type of pageEvents) browser.window?.addEventListener?.(type, this.#followPage)
    if (options.user) this.#identify(options.user)
    this.connection.start()
  }

  get isViewer(): boolean {
    return !!this.options.viewer
  }

  get verifying(): boolean {
    return this.#identity.isVerifying
  }

  get paused(): boolean {
    return this.connection.isPaused
  }

  get behind(): boolean {
    return this.connection.failover.isBehind
  }

  get busy(): boolean {
    return this.connection.backoff.isBusy && this.status === 'offline' && !this.paused
  }

  get loginFailed(): boolean {
    return this.status === 'offline' && !!this.options.login && this.connection.login === undefined && !this.paused
  }

  get suspended(): boolean {
    return this.#wasSuspended && this.status === 'offline'
  }

  get url(): string {
    return this.connection.url
  }

  /** lineage is the lineage id that the address has shown last. */
  get lineage(): string | undefined {
    return this.connection.addresses.lineage
  }

  get link(): Link | undefined {
    const { link } = this.connection
    return this.#identity.mayUse(link) ? link : undefined
  }

  get userChanges(): number {
    return this.calls.userChanges
  }

  report(problem: Problem): void {
    this.emit('problem', problem)
  }

  /** reconnect finds out whether the connection still answers. Phones keep dead sockets. */
  reconnect(): void {
    if (this.link) this.link.pulse?.check()
    else this.connection.retry()
  }

  async pause(): Promise<void> {
    this.connection.isPaused = true
    this.changed()
    if (this.link) {
      await this.#loadingHome?.catch(() => {})
      await this.#transfers?.catch(() => {}) // the first upload starts when its code has loaded
      await this.outbox.drain()
      if (this.paused) await this.outbox.overtake()
    }
    if (!this.paused) return
    if (this.status === 'connecting') this.status = 'offline'
    await this.connection.disconnect()
  }

  resume(): void {
    this.connection.resume()
    this.reconnect()
    this.changed()
  }

  /** store returns the part of the storage that this user has for one use. */
  store(use: 'out' | 'bot' | 'app'): Store {
    return new Store(this.options.storage, `madang:${this.connection.addresses.name}:${this.namespace}:${this.me.id}:${use}:`, error => {
      this.report(new ChatError('not_saved', `Cannot write to the storage, so a restart loses unsent messages: ${asError(error).title}`))
    })
  }

  transfers(): Promise<Transfers> {
    return this.#transfers ??= loadPart(() => import('./files/index.js'), 'Files').then(({ Files }) => new Files(this, this.connection), (error: unknown) => {
      this.#transfers = undefined
      throw asError(error)
    })
  }

  /** updateTransfers loads the code for files if the outbox needs it. It tries until the chat ends. */
  #updateTransfers(): void {
    const hasFiles = this.options.vault ?? this.outbox.items.some(({ files }) => files) // a vault can have orphans
    if (!this.#transfers && !hasFiles) return
    this.#stopUpdate?.()
    const stopIfEnded = () => { if (this.outbox.ended) this.#stopUpdate?.() }
    this.#stopUpdate = keepTrying(() => this.transfers(), files => { files.update() }, stopIfEnded)
  }

  /** startHandler lets a bot continue in all joined rooms. */
  protected startHandler(): void {
    if (!this.handler || this.status !== 'online') return
    this.link?.subscribe('rooms/+/msg/#')
    this.handler.listed(this.list.joined.flatMap(({ listed }) => listed ?? []))
  }

  protected end(status: Chat['status'], reason: ChatError): void {
    browser.window?.removeEventListener?.('online', this.#networkReturned)
    browser.window?.removeEventListener?.('storage', this.#followTabs)
    browser.document?.removeEventListener('visibilitychange', this.#wake)
    for (const type of pageEvents) browser.window?.removeEventListener?.(type, this.#followPage)
    this.handler?.stop()
    this.keeper?.stop()
    this.calls.end(reason)
    this.outbox.end(reason)
    this.#updateTransfers()
    this.list.end()
    this.recent.clear()
    this.#closed()
    this.status = status
    if (this.verifying) { // Another person may be looking at the restored page.
      this.outbox.items = []
      this.list.reset()
      this.#changeUser()
      this.#endVerifying()
    }
    if (status === 'logged-out') this.report(reason)
  }

  /** erase deletes what the device has saved for the user of an ended chat. */
  protected abstract erase(): Promise<void>

  /** loggedOut deletes the user's data only after a revocation, because a wrong clock or key causes a refusal too. */
  #loggedOut(problem: ChatError): void {
    const { login } = this.connection
    const owner = problem.user ?? (login && ownerOf(login))
    const isOwnRevoked = problem.isRevoked && !this.#identity.mayBeOther(login)
    if (isOwnRevoked && owner && !this.me.id) this.#identify(owner)
    this.end('logged-out', problem)
    if (!isOwnRevoked) return
    void this.erase()
    this.#reset()
  }

  #loggedIn(login: Login | null): void {
    if (this.connection.isStopped() && this.me.id) return // forget must not delete the data of the next user.
    const next = this.#identity.changeFor(login, !!this.options.login)
    if (next !== undefined) this.#identify(next)
    this.#identity.loggedIn(login)
    if (!this.#identity.mayBeOther(login)) this.#endVerifying()
  }

  #endVerifying(): void {
    if (this.verifying) this.changed()
    this.#identity.isVerifying = false
  }

  #isMe(user: string): boolean {
    const [id, namespace = this.namespace] = user.split('/').reverse()
    return this.me.id === id && this.namespace === namespace
  }

  /** confirm takes the user whom the broker names. At first that may only be its id for the name that the app has given. */
  #confirm(user: string): void {
    this.#identify(user, this.#identity.mayCorrect)
    this.#identity.confirmed()
  }

  /** changeUser ends what the last user has begun. Screens learn of it before they can take another key press. */
  #changeUser(): void {
    this.calls.changeUser()
    this.resources.renamed()
    void Promise.resolve().then(() => { this.emit('change') })
  }

  /** identify sets the user, and continues with the messages that they could not send before. */
  #identify(user: string, isCorrection = false): void {
    if (this.#isMe(user)) return
    const [id = '', namespace = this.namespace] = user.split('/').reverse()
    const hadUser = this.me.id !== ''
    this.#identity.changedUser()
    if (hadUser && !isCorrection) this.#changeUser()
    this.namespace = namespace
    this.me = { id, name: id }
    if (hadUser) this.#reset()
    this.list.nameDirectRooms()
    if (!hadUser) this.#attachCache()
    if (hadUser) this.handler = this.handler?.successor()
    const isFirstLogin = isCorrection && !this.options.user
    this.outbox.load(this.store('out'), item => isFirstLogin && this.outbox.isEarly(item))
    for (const { views } of this.list.all) views.refresh()
    this.#updateTransfers()
  }

  /** enter changes to the saved data of a lineage. A message that was written before the first answer goes where the address leads. */
  #enter(lineage: string): void {
    const { addresses } = this.connection
    const { name, lineage: last } = addresses
    const [local, positions] = [this.store('app'), this.store('bot')]
    addresses.enter(lineage)
    const isOther = (last ?? lineage) !== lineage
    if (isOther || this.keeper?.belongsTo(lineage) === false) {
      void this.keeper?.forget()
      this.#reset()
      this.#attachCache()
    }
    if (addresses.name === name || !this.me.id) return
    if (!isOther) { // the address is new, or 0.4.0 has used it
      local.moveTo(this.store('app'))
      positions.moveTo(this.store('bot'))
    }
    this.handler = this.handler?.successor()
    this.outbox.load(this.store('out'), item => !isOther || this.outbox.isEarly(item))
    for (const { views } of this.list.all) views.refresh()
    this.#updateTransfers()
  }

  #attachCache(): void {
    if (!this.me.id) return
    this.keeper = this.options.cache?.attach(this) as Keeper | undefined
  }

  /** reset drops what the last user has loaded and read. */
  #reset(): void {
    this.keeper?.stop()
    this.keeper = undefined
    this.topics.unfollow(this)
    this.account.reset()
    this.list.reset()
  }

  #renamed(): void {
    if (this.me.id) this.me = this.people.of({ user: this.me.id })
    for (const room of this.list.all) room.renamed()
    this.resources.renamed()
    this.list.sort()
  }

  async #askForUser(link: Link): Promise<void> {
    this.#identity.asking(link)
    link.subscribe('me/reply')
    const { user } = await this.calls.callOn<From>(link, 'whoami')
    link.unsubscribe('me/reply')
    this.#confirm(user)
    this.#identity.answered()
    this.#endVerifying()
  }

  async #opened(link: Link): Promise<void> {
    this.#wasOpened = true
    const { login } = this.connection
    if (this.#identity.mayBeOther(login)) await this.#askForUser(link)
    if (this.isViewer) return this.#startViewer(link)
    if (link.hasChanges) this.#sync = new ListSync(link, this.list, { listed: change => { this.#listed(change) }, silent: this.calls.silent })
    else link.subscribe('me/#')
    this.topics.opened(link)
    link.subscribe(...this.#sync ? [] : [allHeads], 'users/+/inbox', 'broadcast/#')
    if (login && (login.user || this.#identity.isKnown(login))) this.outbox.opened(link) // else home names the sender first
    this.calls.opened(link)
    this.resources.opened()
    await (this.#loadingHome = this.#loadHome())
    this.#identity.started(login?.token)
    this.outbox.opened(link)
    this.#updateTransfers()
    this.startHandler()
    await this.list.catchUp()
    this.keeper?.opened()
  }

  /** startViewer needs one round trip, which it shares with the first pages of the rooms. */
  async #startViewer(link: Link): Promise<void> {
    const { login } = this.connection
    link.subscribeAt(0, ['me/#'])
    this.topics.opened(link)
    this.calls.opened(link)
    this.resources.opened()
    const me = await this.calls.call<From>('whoami')
    if (!me.user.startsWith('guest~')) this.#confirm(me.user)
    this.me = this.people.learn(me)
    this.#identity.started(login?.token)
    this.list.nameDirectRooms()
    this.#goOnline()
    this.outbox.opened(link)
    this.#updateTransfers()
    await this.list.catchUp()
  }

  async #loadHome(): Promise<void> {
    const sync = this.#sync
    this.list.expectList()
    const params = sync && (this.list.token ? { no_rooms: true } : { limit: 1 }) // the totals stand in until a whole list has come
    const home = await this.calls.call<Home>('home', params).catch((error: unknown) => {
      if (!hasCode(error, 'guest_read_only')) throw error
    })
    if (!home) { // a guest, who has no rooms, and without a token another name on each connection
      this.me = this.people.learn(await this.calls.call<From>('whoami'))
      if (this.list.joined.length > 0) this.#reset()
      this.list.nameDirectRooms()
      this.#goOnline()
      return
    }
    this.#confirm(home.user.user)
    this.me = this.people.learn(personOf(home.user))
    this.topics.follow(['users', this.me.id], 'presence', this) // it has the user's own name and avatar
    this.list.totals = home
    if (!sync) {
      this.#goOnline()
      await this.list.load(home)
    } else if (!await sync.load(() => { this.#goOnline() })) {
      this.#sync = undefined
      sync.link.subscribe(allHeads)
      return this.#loadHome()
    }
    for (const room of this.list.joined.slice(0, markedRooms)) room.listing.sendMarks()
    await this.account.catchUp(home.inbox.seq)
  }

  #goOnline(): void {
    this.status = 'online'
    this.list.sort()
  }

  #closed(problem?: ChatError): void {
    const isSuspended = problem?.code === 'suspended'
    const isNews = this.status === 'connecting' || (isSuspended && !this.#wasSuspended) // later losses are ordinary
    this.#wasSuspended = isSuspended
    if (problem && isNews) this.report(problem)
    if (this.#wasOpened) this.resources.losses++
    this.#wasOpened = false
    this.#sync?.end('closed')
    this.#sync = undefined
    this.connection.failover.setBehind(false)
    this.calls.closed()
    this.outbox.closed()
    this.topics.closed()
    for (const room of this.list.all) room.lost()
    this.status = 'offline'
    this.changed()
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
    const { account, list } = this
    switch (packet.kind) {
      case 'me/reply':
        this.calls.replied(packet.value)
        break
      case 'me/ack':
        this.outbox.acknowledged(packet.value)
        break
      case 'me/error':
        this.#refused(packet.value)
        break
      case 'me/read':
        for (const room of list.known(packet.value.room)) room.listing.marked(packet.value)
        account.inbox.marked()
        break
      case 'me/threads':
        for (const room of list.known(packet.value.room)) room.threadMarked(packet.value)
        break
      case 'me/rooms':
        if (!this.isViewer) this.#listed(packet.value)
        else for (const room of list.known(packet.value.room)) room.ownRoleChanged()
        break
      case 'me/changes':
        this.#sync?.received(packet.value)
        break
      case 'me/sync':
        for (const room of packet.value.gap ? list.known(packet.value.room) : []) room.reload()
        break
      case 'me/settings':
        account.settings.received(packet.value.ver)
        break
      case 'me/node':
        if (this.link) this.connection.failover.setBehind(packet.value.behind)
        this.changed()
        break
      case 'me/signal':
        this.#signalled(packet.value)
        break
      case 'users/inbox':
        if (packet.owner === this.me.id || !this.me.id) account.received(packet.value)
        break
      case 'users/presence':
        account.persons.received(packet.owner, packet.value)
        break
      case 'broadcast':
        account.broadcasts.invalidate()
        if (isMessage(packet.value)) this.emit('broadcast', broadcastOf(packet.value, this.people))
        break
      default:
        if (packet.kind === 'rooms/msg') this.clock.set(packet.value.ts)
        for (const room of list.known(packet.owner)) room.received(packet)
        this.keeper?.received(packet)
        if (packet.kind === 'rooms/msg') this.handler?.arrived(packet.value)
    }
  }

  #listed(change: Listed | Removed): void {
    const old = this.list.known(change.room)[0]?.listed
    this.list.put(change, true)
    for (const room of this.#sync ? this.list.known(change.room) : []) room.advanced(old)
    if (!old || 'removed' in change) this.account.invitations.invalidate()
    if (old?.mentions) this.account.inbox.marked()
  }

  #checkAccess(room = ''): void {
    for (const state of this.list.known(room)) state.checkAccess()
  }

  #signalled({ from, ts, data }: Signalled): void {
    this.emit('signal', { from: this.people.of(from), device: from.device, at: ts, data })
  }

  #refused(error: Refused): void {
    if (error.code === 'banned') this.#checkAccess(error.topic?.split('/')[2])
    if (error.code === 'token_expiring') this.connection.renew(token => this.calls.call('auth.renew', { token })).catch(() => {})
    else if (error.op === 'publish') this.outbox.refused(error)
    else if (error.topic?.endsWith('/me/changes')) this.#sync?.end('refused')
    else if (error.op === 'subscribe' && error.code === 'limit') this.report(problemFrom(error)) // a room or user stays without changes
    if (/\/(live\/(?!typing\/)|cheer\/)/.test(error.topic ?? '')) this.report(problemFrom(error)) // there is no message to show it at
  }
}
