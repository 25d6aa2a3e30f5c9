// One MQTT.js client, and the race of several to open a connection.

import type { MqttClient } from 'mqtt'
import { httpAddressOf, type Addresses } from './addresses.js'
import { defaultRetryAfter, type Backoff } from './backoff.js'
import { randomID } from './globals.js'
import { HttpSocket } from './http-socket.js'
import { asError, ChatError } from './problem.js'
import { now } from './pulse.js'
import { mayFollow, unreachable } from './request.js'
import { Alarm, pause } from './time.js'

export interface Connack {
  reasonCode?: number | undefined
  properties?:
    | {
        maximumPacketSize?: number | undefined
        reasonString?: string | undefined
        serverReference?: string | undefined
        userProperties?: Record<string, unknown> | undefined
      }
    | undefined
}

/** Route is one way to a node. */
export interface Route {
  url: string
  isHTTP?: boolean
  /** A race skips this HTTP route if the WebSocket before it may have waited in the node's queue. */
  isOptional?: boolean
  mustBeHealthy?: boolean
}

type Mqtt = typeof import('mqtt').default

/** Reason codes of a CONNACK that a new token can cure: bad user name or password, not authorized, banned. */
const refusedLogin: unknown[] = [0x86, 0x87, 0x8a]
/** Reason codes that ask for a wait: server busy, quota exceeded, connection rate exceeded. */
const busyReasons: unknown[] = [0x89, 0x97, 0x9f]
const useAnotherServer = 0x9c
const serverMoved = 0x9d
const partSize = 2048 // bytes in a WebSocket message; a browser shows nothing of one before its end
const handshakes = 3 // round trips until the CONNACK: TCP, WebSocket and MQTT

// A node closes a handshake after 5 s in its queue. A proxy that blocks WebSocket refuses it sooner, or never responds.
const queuedMs = { from: 2500, to: 6500 }

export const refusedToken = new ChatError(
  'unauthenticated',
  'The server has refused the login. Check the token, or whether guests may connect.',
)

const webSocketOf = (url: string) => `${url.replace(/^http/, 'ws')}/mqtt?part=${partSize}`

/** namedWaitOf returns the seconds that the reason string of a refusal names. */
function namedWaitOf(reason = ''): number | undefined {
  return Number(/try again in (\d+)s/.exec(reason)?.[1]) || undefined
}

/** openEarly begins the handshakes of a WebSocket, which need no token. It returns nothing if the browser refuses. */
export function openEarly(url: string): WebSocket | undefined {
  try {
    return Object.assign(new WebSocket(webSocketOf(url), 'mqtt'), { binaryType: 'arraybuffer' as const })
  } catch {
    return undefined // the ordinary attempt reports why
  }
}

/** Socket is one attempt to connect, with a client id of its own, and then that connection. */
export class Socket {
  readonly client: MqttClient
  readonly clientID = randomID()
  /** opened ends with the CONNACK, also if that only names the cluster to which the namespace has moved. */
  readonly opened: Promise<void>
  readonly closed: Promise<void>
  connack: Connack = {}
  movedTo: string | undefined
  roundTrip = 0 // ms
  hasConnack = false
  /** refusal is set if the node has refused or ended the connection because it is busy, or the namespace suspended. */
  refusal: ChatError | undefined

  constructor(
    mqtt: Mqtt,
    readonly route: Route,
    token: string | undefined,
    backoff: Backoff,
    referred: (reference: string) => void,
    early?: WebSocket,
  ) {
    const { url } = route
    const beganAt = now()
    let http: HttpSocket | undefined
    const client = (this.client = mqtt.connect(webSocketOf(url), {
      protocolVersion: 5,
      clean: true,
      clientId: this.clientID,
      reconnectPeriod: 0,
      keepalive: 240,
      timerVariant: 'native', // the default timers need a blob: worker, which strict pages forbid
      ...(route.isHTTP && { createWebsocket: () => (http = new HttpSocket(url)), forceNativeWebSocket: true }),
      properties: { userProperties: { lineage: 'on', time: 'on', ...(token !== undefined && { changes: 'on' }) } },
      ...(early && { createWebsocket: () => early }),
      ...(token !== undefined && { username: '-', password: token }),
    }))
    const noteBusy = (seconds = defaultRetryAfter) => {
      this.refusal = new ChatError('offline', `${url} is busy. The chat tries again by itself.`, seconds)
    }
    client.stream.on('error', ({ message }: Error) => {
      if (/response: (429|503)/.test(message)) noteBusy() // Only Node shows the status of a refused upgrade.
    })
    client.on('packetsend', ({ cmd }) => {
      if (cmd === 'pingreq') http?.expectResponse()
    })
    let close = () => {}
    this.closed = new Promise(resolve => (close = resolve))
    this.opened = new Promise((resolve, reject) => {
      client.on('connect', connack => {
        this.connack = connack
        this.roundTrip = (now() - beganAt) / (early ? 1 : handshakes)
        resolve()
      })
      client.on('packetreceive', packet => {
        const { reasonCode, properties } = packet as Connack
        const isConnack = packet.cmd === 'connack'
        if (!isConnack && packet.cmd !== 'disconnect') return
        this.hasConnack = true
        const areAllFull = isConnack && reasonCode === useAnotherServer && backoff.refersAgain(url)
        if (areAllFull || busyReasons.includes(reasonCode)) noteBusy(namedWaitOf(properties?.reasonString))
        const code = properties?.userProperties?.code
        if (code === 'suspended') this.refusal = new ChatError(code, properties?.reasonString ?? '')
        if (reasonCode === useAnotherServer) referred(properties?.serverReference ?? '')
        if (reasonCode !== serverMoved) return
        const moved = httpAddressOf(properties?.serverReference ?? '')
        if (!mayFollow(url, moved)) return
        this.movedTo = moved
        resolve()
        close()
      })
      const failed = ({ message = '', code }: { message?: string; code?: unknown }) => {
        if (http?.retryAfter) noteBusy(http.retryAfter)
        if (refusedLogin.includes(code)) reject(refusedToken)
        else if (this.refusal) reject(this.refusal)
        else reject(message ? new ChatError('offline', `${url}: ${message}`) : unreachable(url))
        close()
      }
      client.on('error', failed)
      client.on('close', () => {
        failed({})
      })
    })
  }

  get lineage(): string | undefined {
    const lineage = this.connack.properties?.userProperties?.['lineage']
    return typeof lineage === 'string' && lineage ? lineage : undefined
  }

  /** leave sends DISCONNECT after the last acknowledgement, and waits briefly. A dead socket would take long to close. */
  async leave(): Promise<void> {
    const { client } = this
    const send = async () => {
      // MQTT.js would wait with a timer, which Android stops in the background.
      while (Object.keys(client.outgoing).length > 0) await new Promise(go => client.once('packetreceive', go))
      await client.endAsync()
    }
    if (client.connected) await Promise.race([send(), pause(500)])
  }

  end(): void {
    this.client.end(true)
  }
}

/**
 * Race tries routes until one has a connection. The next route starts when the last has failed or is late. A late one
 * goes on, since it may only be slow.
 */
export class Race {
  /** result has no socket after stop. It fails at a refused token, at a suspension, or if all routes have failed. */
  readonly result: Promise<Socket | undefined>
  readonly #sockets = new Set<Socket>()
  readonly #late = new Alarm(() => {
    this.#startNext()
  })
  #running = 0
  #newest: Route | undefined
  #startedAt = 0 // The newest route began then.
  #error: ChatError | undefined // It is the first error, unless a later one asks for a longer wait.
  #isOver = false
  #settle: (winner?: Socket, error?: unknown) => void = () => {}

  /** headStart is the time in ms after which a route is late. */
  constructor(
    readonly addresses: Addresses,
    readonly routes: Route[],
    readonly open: (route: Route) => Socket,
    readonly headStart: number,
  ) {
    this.result = new Promise((resolve, reject) => {
      this.#settle = (winner, error) => {
        if (error) reject(asError(error))
        else resolve(winner)
      }
    })
    this.#startNext()
  }

  stop(): void {
    this.#end()
  }

  #startNext(): void {
    const route = this.routes.shift()
    if (!route) {
      if (this.#running === 0) this.#end(undefined, this.#error)
      return
    }
    if (route.isHTTP && this.#isNeedless(route)) {
      this.#startNext()
      return
    }
    this.#newest = route
    this.#startedAt = now()
    this.#running++
    this.#late.set(this.headStart)
    this.#try(route).catch((error: unknown) => {
      if (this.#isOver) return
      this.#running--
      const failure = asError(error)
      if (failure.code === 'suspended') {
        this.#end(undefined, failure) // The node works, and the others would refuse too.
        return
      }
      if (!this.#error || (failure.retryAfter ?? 0) > (this.#error.retryAfter ?? 0)) this.#error = failure
      this.addresses.failed(route.url)
      if (error === refusedToken) this.#end(undefined, error)
      else if (route === this.#newest || this.#running === 0) this.#startNext()
    })
    if (route.isHTTP) this.#startNext() // WebSocket may have failed because the node is down
  }

  /** isNeedless reports whether an HTTP route would only add to the load of a node that WebSocket reaches. */
  #isNeedless({ url, isOptional }: Route): boolean {
    const waited = now() - this.#startedAt
    if (isOptional && waited >= queuedMs.from && waited < queuedMs.to) return true
    return [...this.#sockets].some(({ route, hasConnack }) => route.url === url && hasConnack)
  }

  async #try(route: Route): Promise<void> {
    const { addresses } = this
    if (route.mustBeHealthy) await addresses.verifyHealth(route.url)
    else if (!addresses.isTrusted(route.url)) await addresses.verify(route.url)
    if (this.#isOver) return
    const socket = this.open(route)
    this.#sockets.add(socket)
    await socket.opened
    const isForeign = !!socket.lineage && socket.lineage !== addresses.lineage && !addresses.isGiven(route.url)
    if (isForeign) throw new ChatError('offline', `${route.url} belongs to another cluster.`)
    this.#end(socket)
  }

  #end(winner?: Socket, error?: unknown): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#late.set(Infinity)
    for (const socket of this.#sockets) if (socket !== winner) socket.end()
    this.#settle(winner, error)
  }
}
