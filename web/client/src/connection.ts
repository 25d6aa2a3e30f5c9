import { Addresses, fetchLineage } from './addresses.js'
import { Backoff, defaultRetryAfter, idleJitterOf } from './backoff.js'
import { Failover } from './failover.js'
import { browser } from './globals.js'
import { Link } from './link.js'
import { whyRefused } from './login.js'
import { loadPart } from './parts/load.js'
import { asError, ChatError, endsLogin, hasCode, isTemporary } from './problem.js'
import { now, Pulse } from './pulse.js'
import { RetriedCall } from './retried-call.js'
import { isText, maybe, shape } from './shape.js'
import { openEarly, Race, refusedToken, Socket, type Connack, type Route } from './socket.js'
import { Alarm, pause, type Clock } from './time.js'
import { ownerOf } from './token.js'
import type { Client, Login, Options } from './types/index.js'

/** Handlers are what a connection reports to. */
export interface Handlers {
  readonly clock: Clock
  loggedIn(login: Login | null): void
  namespace(): string
  isUploading(): boolean
  hasWork(): boolean // a message or call waits, or the chat is a bot
  entered(lineage: string): void // before opened
  opened(link: Link): Promise<void> // subscribes and loads; if that fails, the connection is opened again
  closed(problem?: ChatError): void // with the reason if no connection was opened
  received(topic: string, payload: string): void
  loggedOut(problem: ChatError): void
}

// Times in ms.
const patience = 2000 // for the answer to a ping
const startWait = 4000 // With the wait for a ping, it outlasts the 5 s of a node's queue.
const openingHeadStart = 7000 // The next route waits this long, since a busy node refuses only after 6 s.
const spareHeadStart = 3000 // It applies beside a connection in doubt, where a writer may wait.
const shortestLearningDelay = 60_000 // GET /connect costs a handshake, so it waits until a crowd is in.
const learningJitter = 240_000
const hurriedPause = 2000 // It bounds the attempts of a program that sends all the time.
const shortestLoginWait = 5000 // A younger login outlasts a change of the network, since it has probably begun on the new one.
const webSocketPause = 60_000 // between two tries of WebSocket, while HTTP carries the connection

// React Native without Expo has no TextDecoder. There, the Buffer of MQTT.js decodes itself.
const decoder = typeof TextDecoder === 'function' && new TextDecoder()
const text = (payload: unknown) => decoder && typeof payload !== 'string' ? decoder.decode(payload as Uint8Array) : String(payload)

/** checked refuses what an app's login function has returned by mistake. The broker names the user if the login does not. */
function checked(login: Login | null | undefined): Login | null {
  if (!login) return null
  if (shape({ token: isText, user: maybe(isText) })(login)) return login
  throw new ChatError('unauthenticated', 'The function login must return { user, token, expires_at }, or null for a guest.')
}

/** Connection keeps one MQTT connection open. After a loss it opens a new one, with a client and a client id of its own. */
export class Connection {
  login: Login | null | undefined // null: guest
  isPaused = false // no connection is opened and no token is renewed
  readonly addresses: Addresses
  readonly failover = new Failover()
  readonly backoff = new Backoff()
  #link: Link | undefined
  #early: { url: string; socket: WebSocket | undefined } | undefined // until the first connection takes it
  #clientID: string | undefined
  #renewed: Login | undefined // The broker has not accepted this login for the present user, so no request may use it.
  #asking: { since: number; stop: AbortController } | undefined // This is the newest call of the app's function login.
  readonly #loginCall = new RetriedCall<Login | null | undefined>('The function login', () => { this.#endPause() })
  #isCached = false // The page is in the browser's back-forward cache.
  #isInDoubt = false // The app's user may have changed since the last login.
  #stopped = false
  #ended: Promise<void> | undefined
  #attempt: Promise<void> | undefined // ends with the newest connection
  #usedHTTP = false // HTTP has carried the last connection.
  #hurried = false // retry was called since the last attempt began
  #isNeeded = false // The user has acted since the last attempt began.
  #hasRested = false // The present pause has lasted for hurriedPause.
  #idleJitter = 0 // range of the pause in ms after an idle chat has lost its connection; otherwise 0
  #roundTrip = 0 // ms, of the last connection
  #endPause = () => {}
  drop = () => {}  // closes a connection that no longer answers, and opens a new one

  constructor(readonly options: Options, readonly handlers: Handlers) {
    this.addresses = new Addresses(options)
  }

  /** url is the address of a node of the cluster that serves the namespace. */
  get url(): string {
    return this.addresses.current
  }

  /** link is the open connection, if there is one. */
  get link(): Link | undefined {
    return this.#link?.client.connected ? this.#link : undefined
  }

  /** device is the name of this chat in the list of devices, if it is known. */
  get device(): string | undefined {
    return this.login?.device ?? this.#clientID
  }

  start(): void {
    if (this.options.mqtt) {
      this.#watch(this.options.mqtt)
      return
    }
    loadPart(() => import('mqtt'), 'default').catch(() => {}) // it loads during the login; connect reports a failure
    // A page that starts from its cache renews its token first. The handshakes of the WebSocket pass meanwhile.
    const [url = ''] = this.addresses.all
    if (browser.document && this.options.user && this.options.cache) this.#early = { url, socket: openEarly(url) }
    this.#ended = this.#keepConnected().finally(() => { this.#takeEarly() })
  }

  /** takeEarly returns the early WebSocket if it leads to url and is still usable. Otherwise it closes it. */
  #takeEarly(url?: string): WebSocket | undefined {
    const { socket, url: leadsTo } = this.#early ?? {}
    this.#early = undefined
    if (socket && leadsTo === url && socket.readyState <= socket.OPEN) return socket
    socket?.close()
    return undefined
  }

  /** watch follows a client that was handed in. Its reconnects and its login belong to its owner. */
  #watch(given: Client): void {
    const opened = (connack?: Connack) => {
      if (this.isStopped() || !given.connected) return
      this.#open(given, connack).catch((error: unknown) => {
        if (asError(error).code !== 'offline') setTimeout(opened, 2000, connack)
      })
    }
    given.on('message', (topic: string, payload: unknown) => {
      if (!this.isStopped()) this.handlers.received(topic, text(payload))
    })
    given.on('connect', opened)
    given.on('close', () => {
      if (!this.isStopped()) this.handlers.closed()
    })
    opened()
  }

  #open(client: Client, connack?: Connack, pulse?: Pulse): Promise<void> {
    const { maximumPacketSize, userProperties } = connack?.properties ?? {}
    const hasChanges = !this.options.mqtt && !!userProperties?.['changes'] // it would take me/rooms from the owner of a shared client
    this.#link = new Link(client, () => this.handlers.namespace(), maximumPacketSize, hasChanges, pulse)
    return this.handlers.opened(this.#link)
  }

  /** retry ends the pause between two attempts, or leaves it out after the one that is under way. The wait for a busy node stays. */
  retry(): void {
    this.#hurried = true
    this.#endPause()
  }

  /** hurry shortens the present or next pause, because an action of the user waits. The wait for a busy node stays. */
  hurry(): void {
    if (this.link) return
    this.#isNeeded = true
    if (this.#hasRested || this.#idleJitter > 0) this.#endPause()
  }

  /** disconnect closes the connection or ends the attempt to open one, and returns when that is done. */
  async disconnect(): Promise<void> {
    this.drop()
    await this.#attempt?.catch(() => {})
  }

  /** resume begins a new attempt unless a connection is open. An attempt over the last network could take long to fail. */
  resume(): void {
    this.isPaused = false
    if (this.backoff.isBusy) return // A new attempt would lose its place in the node's queue.
    this.backoff.failures = 0
    if (this.link) return
    if (this.#asking && now() - this.#asking.since >= shortestLoginWait) this.#asking.stop.abort()
    this.drop()
  }

  /** setCached ends the connection of a page that enters or leaves the back-forward cache. The next one needs a new login. */
  setCached(isCached: boolean): void {
    this.#isCached = isCached
    this.#isInDoubt = true
    this.#loginCall.discard()
    this.#asking?.stop.abort()
    this.drop()
    this.retry()
  }

  /** stop closes the connection and returns when that is done. */
  async stop(): Promise<void> {
    this.#stopped = true
    this.retry()
    this.drop()
    await this.#ended
  }

  isStopped(): boolean {
    return this.#stopped
  }

  #isLeaving(): boolean {
    return this.#stopped || this.isPaused
  }

  async #keepConnected(): Promise<void> {
    let refused = false
    while (!this.isStopped()) {
      this.#hurried = this.#isNeeded = this.#hasRested = false
      this.#idleJitter = 0
      if (this.isPaused || this.#isCached) {
        await new Promise<void>(resolve => { this.#endPause = resolve })
        continue
      }
      if (this.backoff.heldFor > 0) {
        await this.#pause(this.backoff.heldFor)
        continue
      }
      const last = this.#renewed ?? this.login
      const fresh = refused || this.#isInDoubt || !last || last.expires_at < this.handlers.clock.now() + 60_000
      const isFirst = !last || this.#isInDoubt
      try {
        if (fresh) this.#use(await this.#logInAnywhere())
        else if (this.#renewed) this.#use(this.#renewed)
        refused = false
        await (this.#attempt = this.#connect())
      } catch (thrown) {
        const error = asError(thrown)
        const wasRefused = endsLogin(error)
        // With a clock that is behind, an app takes its stored token for valid. The next call of login renews it.
        const mayRenew = isFirst && error === refusedToken && this.login?.renewal
        if (wasRefused && fresh && !mayRenew) {
          await this.#giveUp(error, refused)
          return
        }
        refused = wasRefused
        if (!refused) {
          this.backoff.fail(error.retryAfter)
          this.handlers.closed(error)
        }
      }
      if (!this.isStopped() && !refused) await this.#pause(this.backoff.heldFor || this.backoff.drawPause(this.#idleJitter))
    }
  }

  #use(login: Login | null): void {
    this.login = login
    this.#renewed = undefined
    this.#isInDoubt = false
    this.handlers.loggedIn(login)
  }

  /** giveUp ends the attempts after a new login was refused. */
  async #giveUp(error: ChatError, wasLastRefused: boolean): Promise<void> {
    const { login } = this
    // If the app's issuer has no new token, only the refusal of the last one shows whether the login was revoked.
    const mustAsk = error === refusedToken || (wasLastRefused && !login?.renewal)
    const why = mustAsk && login && await whyRefused(this.url, login.token)
    this.#stopped = true
    this.handlers.loggedOut(why && (error === refusedToken || why.isRevoked) ? Object.assign(why, { code: error.code }) : error)
  }

  /** otherURL is missing at the first address, since the app may have an address of its own for logins. */
  get #otherURL(): string | undefined {
    return this.addresses.isAtFirst ? undefined : this.url
  }

  /** logInAnywhere repeats a login that has got no answer or no quorum with the address of another node. */
  async #logInAnywhere(): Promise<Login | null> {
    try {
      return await this.#logIn()
    } catch (error) {
      const { code } = asError(error)
      const lacksQuorum = code === 'no_quorum' || code === 'outcome_unknown'
      const mayWorkElsewhere = (code === 'offline' || lacksQuorum) && !this.#isLeaving() && !this.#asking?.stop.signal.aborted
      if (!mayWorkElsewhere || !await this.addresses.findOther(lacksQuorum) || this.#isLeaving()) throw error
      return this.#logIn()
    }
  }

  /** logIn asks the app for a login. If the last one cannot be renewed, it asks for a new one. */
  async #logIn(): Promise<Login | null> {
    const last = this.#renewed ?? this.login
    if (!last) return this.#ask()
    if (this.#isInDoubt) { // With the last login, the app would renew it without a look at its present user.
      const next = await this.#ask()
      const isOlderCopy = next?.renewal && ownerOf(next) === ownerOf(last) && next.expires_at < last.expires_at
      if (!isOlderCopy) return next
    }
    try {
      return await this.#ask(last)
    } catch (error) {
      if (!endsLogin(error)) throw error
      return this.#ask().catch((next: unknown) => { throw endsLogin(next) && asError(error).isRevoked ? error : next })
    }
  }

  async #ask(last?: Login): Promise<Login | null> {
    const stop = new AbortController()
    this.#asking = { since: now(), stop }
    return checked(await this.#loginCall.run(() => this.options.login?.(last, this.#otherURL), stop.signal))
  }

  /**
   * renew passes the next login to the open connection. If that fails, the next connection uses it, since its renewal secret
   * may have replaced the last one. The broker refuses the token of another user, which then gets a new connection at once.
   */
  async renew(pass: (token: string) => Promise<unknown>): Promise<void> {
    const { login } = this
    // This wait needs no timeout: when the token expires, the connection closes and the next attempt asks again.
    const next = !this.isPaused && login && checked(await this.options.login?.(this.#renewed ?? login, this.#otherURL))
    if (!next || this.login !== login || this.#isInDoubt) return
    this.#renewed = next
    const { link } = this
    while (link && link === this.link && this.#renewed === next) {
      try {
        await pass(next.token)
        if (this.#renewed === next) this.#use(next)
      } catch (thrown) {
        const error = asError(thrown)
        if (hasCode(thrown, 'forbidden')) this.drop()
        if (!isTemporary(error)) return
        await pause((error.retryAfter ?? defaultRetryAfter) * 1000)
      }
    }
  }

  #pause(ms: number): Promise<void> {
    return new Promise(resolve => {
      const end = this.#endPause = () => {
        clearTimeout(timer)
        clearTimeout(rest)
        resolve()
      }
      const timer = setTimeout(end, this.#hurried ? 0 : ms)
      const rest = setTimeout(() => {
        this.#hasRested = true
        if (this.#isNeeded) end()
      }, hurriedPause)
    })
  }

  /** connect opens a connection and returns when it has ended without a successor. It throws after a failure or a refusal. */
  async #connect(): Promise<void> {
    const { default: mqtt } = await loadPart(() => import('mqtt'), 'default')
    if (this.#isLeaving() || this.#isInDoubt) return
    const startRace = (routes = this.#routes(), headStart = spareHeadStart) => {
      const open = (route: Route) => {
        const referred = (reference: string) => { this.#follow(route.url, reference).catch(() => {}) }
        return new Socket(mqtt, route, this.login?.token, this.backoff, referred, this.#takeEarly(route.url))
      }
      return new Race(this.addresses, routes, open, Math.max(headStart, 5 * this.#roundTrip))
    }
    const race = startRace(undefined, openingHeadStart)
    this.drop = () => { race.stop() }
    let socket = await race.result
    while (socket) {
      const next = await this.#serve(socket, startRace)
      if (!next && socket.refusal) throw socket.refusal
      socket = next
    }
  }

  /** follow takes a server reference. A chat that was never connected also needs the lineage id to verify its addresses. */
  async #follow(from: string, reference: string): Promise<void> {
    const { addresses } = this
    const needsLineage = () => !addresses.lineage && addresses.isGiven(from) && !this.isStopped()
    addresses.refer(reference)
    const lineage = needsLineage() && await fetchLineage(from)
    if (lineage && needsLineage()) this.handlers.entered(lineage)
  }

  /** routes has HTTP only in browsers, whose users cannot choose their proxy. */
  #routes(): Route[] {
    const isBrowser = !!browser.location && !!browser.document
    const isThirdAttempt = this.backoff.failures % 3 === 2 // A proxy that refuses slowly looks like a node's queue.
    const isOptional = !this.#usedHTTP && !isThirdAttempt
    return this.addresses.all.flatMap(url => isBrowser ? [{ url }, { url, isHTTP: true, isOptional }] : { url })
  }

  /**
   * serve uses a connection until it ends. While the connection is in doubt, a second one is opened beside it. If that
   * one answers first, the network works and the old connection is dead; serve then returns the successor.
   * A connection to a node that is behind also stays until its successor is open.
   */
  async #serve(socket: Socket, startRace: (routes?: Route[]) => Race): Promise<Socket | undefined> {
    const { client, lineage } = socket
    let spare: Race | undefined
    let pulse: Pulse | undefined
    let upgrades: ReturnType<typeof setInterval> | undefined
    const learn = () => { this.addresses.learn().catch(() => {}) }
    const learning = new Alarm(learn)
    try {
      if (socket.movedTo ?? this.#isLeaving()) return undefined
      return await new Promise<Socket | undefined>((resolve, reject) => {
        const end = this.drop = () => { resolve(undefined) }
        const raceForSuccessor = (routes?: Route[], mayChange = () => true) => {
          const race = startRace(routes)
          race.result.then(next => {
            if (next && this.#link?.client === client && mayChange()) resolve(next)
            else next?.end()
          }, () => {}) // the old one may still answer
          return race
        }
        const replace = (routes?: Route[], mayChange?: () => boolean) => {
          spare?.stop()
          spare = raceForSuccessor(routes, mayChange)
        }
        const own = pulse = new Pulse({
          ping: () => { client.sendPing() },
          doubt: replace,
          trust: () => { spare?.stop() },
          dead: end,
          isHidden: () => !!browser.document?.hidden,
          isUploading: () => this.handlers.isUploading(),
        }, socket.roundTrip, patience)
        this.backoff.beginStart()
        own.setStartWait(startWait)
        client.stream.on('data', ({ length }: Uint8Array) => { own.heard(length) })
        client.on('message', (topic, payload) => { this.handlers.received(topic, text(payload)) })
        let idleJitter = 0 // until the connection is ready
        void socket.closed.then(() => {
          const wasIdle = this.#link?.client === client && !own.isPinging && !this.handlers.hasWork()
          if (wasIdle) this.#idleJitter = idleJitter
          end()
        })
        const { url, isHTTP = false } = socket.route
        if (isHTTP) upgrades = setInterval(() => { if (own.isIdle) replace([{ url }], () => own.isQuiet) }, webSocketPause)
        this.#clientID = socket.clientID
        this.#usedHTTP = isHTTP
        // The search includes this address, which may be that of a balancer.
        this.failover.search = () => raceForSuccessor(this.addresses.all.map(to => ({ url: to, isHTTP, mustBeHealthy: true })))
        this.addresses.use(url)
        const time = Number(socket.connack.properties?.userProperties?.['time'])
        if (time) this.handlers.clock.connected(time)
        if (lineage) this.handlers.entered(lineage)
        this.#open(client, socket.connack, own).then(() => {
          if (this.#link?.client !== client) return
          if (this.addresses.isNew && this.backoff.failures === 0) learn()
          else learning.set(shortestLearningDelay + Math.random() * learningJitter)
          own.setStartWait(0)
          this.backoff.completeStart()
          this.#hurried = this.#isNeeded = false
          idleJitter = idleJitterOf(socket.connack.properties?.userProperties?.['reconnect_jitter'])
        }, reject)
      })
    } finally {
      this.addresses.inUse = undefined
      clearInterval(upgrades)
      learning.set(Infinity)
      spare?.stop()
      pulse?.stop()
      this.#roundTrip = pulse?.roundTrip ?? this.#roundTrip
      if (socket.movedTo) this.addresses.moveTo(socket.movedTo)
      const last = this.#link
      this.#link = undefined
      if (last) this.handlers.closed()
      if (this.#isLeaving()) await socket.leave() // the DISCONNECT says that the user has left
      socket.end()
    }
  }
}
