import type { MqttClient } from 'mqtt'
import { browser, randomID } from './globals.js'
import { Link } from './link.js'
import { whyRefused } from './login.js'
import { asError, ChatError, endsLogin } from './problem.js'
import { mayFollow, unreachable } from './request.js'
import { isText, maybe, shape } from './shape.js'
import { pause } from './time.js'
import type { Client, Login, Options } from './types/index.js'

/** Handlers are what a connection reports to. */
export interface Handlers {
  loggedIn(login: Login | null): void
  namespace(): string
  opened(link: Link): Promise<void> // subscribes and loads; if that fails, the connection is opened again
  closed(problem?: ChatError): void // with the reason if no connection was opened
  received(topic: string, payload: string): void
  loggedOut(problem: ChatError): void
}

interface Connack {
  reasonCode?: number | undefined
  properties?: {
    maximumPacketSize?: number | undefined
    serverReference?: string | undefined
    userProperties?: Record<string, unknown> | undefined
  } | undefined
}

// React Native without Expo has no TextDecoder. There, the Buffer of MQTT.js decodes itself.
const decoder = typeof TextDecoder === 'function' && new TextDecoder()
const text = (payload: unknown) => decoder && typeof payload !== 'string' ? decoder.decode(payload as Uint8Array) : String(payload)

/** Reason codes of a CONNACK that a new token can cure: bad user name or password, not authorized, banned. */
const refusedLogin: unknown[] = [0x86, 0x87, 0x8a]

const serverMoved = 0x9d

const refusedToken = new ChatError('unauthenticated', 'The server has refused the login. Check the token, or whether guests may connect.')

/** checked refuses what an app's login function has returned by mistake. The broker names the user if the login does not. */
function checked(login: Login | null | undefined): Login | null {
  if (!login) return null
  if (shape({ token: isText, user: maybe(isText) })(login)) return login
  throw new ChatError('unauthenticated', 'The function login must return { user, token, expires_at }, or null for a guest.')
}

/** leave sends DISCONNECT after the last acknowledgement. MQTT.js would wait with a timer, which Android stops in the background. */
async function leave(client: MqttClient): Promise<void> {
  while (Object.keys(client.outgoing).length > 0) await new Promise(go => client.once('packetreceive', go))
  await client.endAsync()
}

/** Connection keeps one MQTT connection open. After a loss it opens a new one, with a client and a client id of its own. */
export class Connection {
  login: Login | null | undefined // null: guest
  isPaused = false // no connection is opened and no token is renewed
  #link: Link | undefined
  #clientID: string | undefined
  #stopped = false
  #ended: Promise<void> | undefined
  #attempt: Promise<void> | undefined // ends with the newest connection
  #failures = 0
  #hurried = false // retry was called since the last attempt began
  #endPause = () => {}
  drop = () => {}  // closes a connection that no longer answers, and opens a new one
  readonly firstURL: string // it names the user's data in the storage
  url: string // of the cluster that serves the namespace

  constructor(readonly options: Options, readonly handlers: Handlers) {
    this.url = this.firstURL = options.url ?? browser.location?.origin ?? ''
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
    if (this.options.mqtt) this.#watch(this.options.mqtt)
    else this.#ended = this.#keepConnected()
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

  #open(client: Client, connack?: Connack): Promise<void> {
    const { maximumPacketSize, userProperties } = connack?.properties ?? {}
    const hasChanges = !this.options.mqtt && !!userProperties?.['changes'] // it would take me/rooms from the owner of a shared client
    this.#link = new Link(client, () => this.handlers.namespace(), maximumPacketSize, hasChanges)
    return this.handlers.opened(this.#link)
  }

  /** retry ends the pause between two attempts, or leaves it out after the one that is under way. */
  retry(): void {
    this.#hurried = true
    this.#endPause()
  }

  /** disconnect closes the connection or ends the attempt to open one, and returns when that is done. */
  async disconnect(): Promise<void> {
    this.drop()
    await this.#attempt?.catch(() => {})
  }

  /** resume begins a new attempt unless a connection is open. An attempt over the last network could take long to fail. */
  resume(): void {
    this.isPaused = false
    this.#failures = 0
    if (!this.link) this.drop()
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
      this.#hurried = false
      if (this.isPaused) {
        await new Promise<void>(resolve => { this.#endPause = resolve })
        continue
      }
      const fresh = refused || !this.login || this.login.expires_at < Date.now() + 60_000
      try {
        if (fresh) {
          this.login = checked(await this.#logIn())
          this.handlers.loggedIn(this.login)
        }
        refused = false
        await (this.#attempt = this.#connect())
        this.#failures = 0
      } catch (thrown) {
        const error = asError(thrown)
        const wasRefused = endsLogin(error)
        if (wasRefused && fresh) {
          await this.#giveUp(error)
          return
        }
        refused = wasRefused
        if (!refused) {
          this.#failures++
          this.handlers.closed(error)
        }
      }
      if (!this.isStopped() && !refused) await this.#pause(Math.random() * Math.min(30_000, 500 * 2 ** this.#failures))
    }
  }

  /** giveUp ends the attempts after a new login was refused. */
  async #giveUp(error: ChatError): Promise<void> {
    const why = error === refusedToken && this.login && await whyRefused(this.url, this.login.token)
    this.#stopped = true
    this.handlers.loggedOut(why ? Object.assign(why, { code: error.code }) : error)
  }

  /** logIn asks the app for a login. If the last one cannot be renewed, it asks for a new one. */
  async #logIn(): Promise<Login | null> {
    const { login } = this.options
    if (!login) return null
    if (!this.login) return login()
    try {
      return await login(this.login)
    } catch (error) {
      if (!endsLogin(error)) throw error
      return login()
    }
  }

  /** renew passes the next login to the open connection. If that fails, the broker closes it, and the next one logs in again. */
  async renew(pass: (token: string) => Promise<unknown>): Promise<void> {
    const next = !this.isPaused && this.login && await this.options.login?.(this.login)
    if (!next) return
    this.login = next // also if the connection is lost now: its renewal secret may have replaced the last one
    await pass(next.token)
  }

  #pause(ms: number): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(resolve, this.#hurried ? 0 : ms)
      this.#endPause = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  /** connect opens a connection and returns when it has ended. It throws if none was opened. */
  async #connect(): Promise<void> {
    const { default: mqtt } = await import('mqtt')
    if (this.#isLeaving()) return
    this.#clientID = randomID()
    const client = mqtt.connect(`${this.url.replace(/^http/, 'ws').replace(/\/$/, '')}/mqtt`, {
      protocolVersion: 5,
      clean: true,
      clientId: this.#clientID,
      reconnectPeriod: 0,
      keepalive: 240,
      timerVariant: 'native', // the default timers need a blob: worker, which strict pages forbid
      ...this.login && { username: '-', password: this.login.token, properties: { userProperties: { changes: 'on' } } },
    })
    let opened = false
    try {
      await new Promise<void>((resolve, reject) => {
        this.drop = resolve
        client.on('message', (topic, payload) => { this.handlers.received(topic, text(payload)) })
        client.on('connect', connack => {
          opened = true
          this.#open(client, connack).catch(reject)
        })
        client.on('packetreceive', packet => {
          const { reasonCode, properties } = packet as Connack
          const moved = properties?.serverReference?.replace(/^ws(.*)\/mqtt$/, 'http$1')
          if (reasonCode !== serverMoved || !mayFollow(this.url, moved)) return
          this.url = moved
          resolve()
        })
        const failed = ({ message = '', code }: { message?: string; code?: unknown }) => {
          if (opened) resolve()
          else if (refusedLogin.includes(code)) reject(refusedToken)
          else reject(message ? new ChatError('offline', `${this.url}: ${message}`) : unreachable(this.url))
        }
        client.on('error', failed)
        client.on('close', () => { failed({}) })
      })
    } finally {
      const last = this.#link
      this.#link = undefined
      if (last) this.handlers.closed()
      // The DISCONNECT says that the user has left. A dead socket would take long to close.
      if (this.#isLeaving() && client.connected) await Promise.race([leave(client), pause(500)])
      client.end(true)
    }
  }
}
