// MQTT over HTTP, for browsers behind a proxy that refuses WebSocket. broker/longpoll/doc.go describes the requests.
import { defaultRetryAfter } from './backoff.js'
import { browser } from './globals.js'
import { now, slowestRate } from './pulse.js'
import { retryAfterOf } from './request.js'
import { Alarm, pause } from './time.js'

const maxSend = 32 << 10
const pingBytes = 2
const silenceMs = 35_000 // a node responds within 25 s, so a request without progress for this long is lost
const holdMs = 25_000 // A node holds a read for this long if it has no bytes.
const queueMs = 6000 // A busy node refuses an opening or a CONNECT within this time.
const shortestPatienceMs = 1000
const patienceInRoundTrips = 4
const retryPausesMs = [0, 100, 300, 900, 2000]
const post = { method: 'POST', redirect: 'manual' } as const // A redirect would take the token in CONNECT elsewhere.
const busyStatuses = [429, 503]
const finalStatuses = [400, 403, 409, 410]

// React Native has no EventTarget. It never opens this socket, but must be able to load the module.
const Target = ((globalThis as { EventTarget?: unknown }).EventTarget ?? Object) as typeof EventTarget

/** Refusal is the failure of a request. Its status is 0 if no node has responded. */
class Refusal extends Error {
  constructor(readonly status: number) {
    super(`MQTT over HTTP failed with status ${String(status)}.`)
  }
}

/** Late is the failure of a request whose response has not begun in time. */
class Late extends Error {}

/**
 * HttpSocket has the part of the interface of WebSocket that MQTT.js uses. One request waits for the node's bytes, and
 * another one sends the client's. Both have an offset, so a failed request is repeated without losing or doubling bytes.
 * A late request is repeated too, since the balancer may have given it to a frozen node. The repeat replaces it and waits
 * twice as long, so a slow node never has more requests of this socket at a time.
 */
export class HttpSocket extends Target {
  readonly CONNECTING = 0
  readonly OPEN = 1
  readonly CLOSING = 2
  readonly CLOSED = 3
  readyState = 0
  binaryType = 'arraybuffer'
  bufferedAmount = 0 // bytes that the node has not taken yet
  readonly url: string
  /** retryAfter has the seconds to wait, if a busy node has refused the opening. */
  retryAfter: number | undefined
  #id = ''
  #unsent: Uint8Array[] = []
  #sent = 0
  #received = 0
  #isSending = false
  #roundTrip = 0 // It is in ms, and includes the time in a busy node.
  #pingEnd = Infinity // It is the offset after a ping, until any bytes arrive.
  #hurryRead: (() => void) | undefined
  readonly #requests = new Set<AbortController>()
  readonly #leavePage = () => {
    this.close()
  }

  /** The url is the http or https address of a node or its balancer. */
  constructor(url: string) {
    super()
    this.url = `${url.replace(/\/$/, '')}/mqtt/http`
    browser.window?.addEventListener?.('pagehide', this.#leavePage) // the node would notice only after 30 s
    this.#receive().catch((error: unknown) => {
      this.#end(error)
    })
  }

  send(data: ArrayBuffer | ArrayBufferView): void {
    if (this.readyState === this.CONNECTING) throw new Error('The socket must be open before it sends.')
    if (this.readyState !== this.OPEN) return
    const bytes = ArrayBuffer.isView(data)
      ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
      : new Uint8Array(data)
    this.#unsent.push(new Uint8Array(bytes))
    this.bufferedAmount += bytes.length
    this.#startSending()
  }

  /** expectResponse is called before a ping. Once the node has taken that, a silent read is late. */
  expectResponse(): void {
    this.#pingEnd = Math.min(this.#pingEnd, this.#sent + this.bufferedAmount + pingBytes)
  }

  /** close sends the remaining bytes, and then closes the connection. */
  close(): void {
    if (this.readyState === this.OPEN && this.bufferedAmount > maxSend) this.readyState = this.CLOSING
    else if (this.readyState !== this.CLOSING) this.#end()
  }

  async #receive(): Promise<void> {
    this.#id = await this.#ask(() => bodyOf('open'), queueMs)
    if (this.readyState !== this.CONNECTING) return
    this.readyState = this.OPEN
    this.dispatchEvent(new Event('open'))
    while (this.readyState === this.OPEN) {
      await this.#repeat(patience => this.#read(patience))
    }
  }

  #read(patience: number): Promise<void> {
    const onBytes = (bytes: Uint8Array) => {
      this.#received += bytes.length
      this.#pingEnd = Infinity
      if (this.readyState === this.OPEN)
        this.dispatchEvent(Object.assign(new Event('message'), { data: new Uint8Array(bytes).buffer }))
    }
    return this.#post(bodyOf(`read ${this.#id} ${String(this.#received)}`), onBytes, late => {
      late.set((this.#received > 0 ? holdMs : queueMs) + patience)
      this.#hurryRead = () => {
        if (this.#sent < this.#pingEnd) return
        late.set(patience)
        this.#hurryRead = undefined
      }
      this.#hurryRead()
    })
  }

  #startSending(): void {
    if (this.#isSending) return
    this.#isSending = true
    this.#sendAll().catch((error: unknown) => {
      this.#end(error)
    })
  }

  async #sendAll(): Promise<void> {
    await Promise.resolve() // MQTT.js writes a packet in several pieces
    while (this.bufferedAmount > 0 && this.readyState !== this.CLOSED) {
      const taken = Number(await this.#ask(() => this.#nextBytes('send'))) - this.#sent
      if (!(taken >= 0 && taken <= this.bufferedAmount)) throw new Refusal(409)
      this.#unsent = cut(this.#unsent, taken, Infinity)
      this.#sent += taken
      this.bufferedAmount -= taken
      this.#hurryRead?.()
    }
    this.#isSending = false
    if (this.readyState === this.CLOSING) this.#end()
  }

  #nextBytes(verb: 'send' | 'close'): BufferSource {
    return bodyOf(`${verb} ${this.#id} ${String(this.#sent)}`, cut(this.#unsent, 0, maxSend))
  }

  #end(error?: unknown): void {
    if (this.readyState === this.CLOSED) return
    this.readyState = this.CLOSED
    browser.window?.removeEventListener?.('pagehide', this.#leavePage)
    for (const request of this.#requests) request.abort()
    const hasNodeClosed = error instanceof Refusal && error.status === 410
    if (this.#id && !hasNodeClosed) void this.#sendClose(this.#nextBytes('close'))
    queueMicrotask(() => {
      if (error && !hasNodeClosed) this.dispatchEvent(Object.assign(new Event('error'), { error }))
      this.dispatchEvent(new Event('close'))
    })
  }

  /** sendClose also works while the page unloads. If it fails, the node drops the connection after 30 s. */
  async #sendClose(body: BufferSource): Promise<void> {
    const response = await fetch(this.url, { ...post, body, keepalive: true }).catch(() => undefined)
    await response?.text().catch(() => '')
  }

  /** ask returns the text of the response to a request, which a node may hold for heldMs. */
  #ask(nextBody: () => BufferSource, heldMs = 0): Promise<string> {
    return this.#repeat(async patience => {
      const body = nextBody()
      const sentAt = now()
      let text = ''
      const onBytes = (bytes: Uint8Array) => {
        text += String.fromCharCode(...bytes)
      }
      await this.#post(body, onBytes, late => {
        late.set(heldMs + patience + body.byteLength / slowestRate)
      })
      const sample = now() - sentAt
      this.#roundTrip = Math.max(sample, (this.#roundTrip + sample) / 2)
      return text
    })
  }

  /** repeat calls request until it succeeds. It gives up after some failures in a row without arriving bytes. */
  async #repeat<T>(request: (patience: number) => Promise<T>): Promise<T> {
    for (let failures = 0, lates = 0; ;) {
      const before = this.#received
      try {
        return await request(Math.max(shortestPatienceMs, patienceInRoundTrips * this.#roundTrip) * 2 ** lates)
      } catch (error) {
        if (error instanceof Late) {
          lates++
          continue // The doubling ends at silenceMs, where the request fails.
        }
        const status = error instanceof Refusal ? error.status : 0
        if (this.#received > before) failures = 0
        const ms = retryPausesMs[failures++]
        // The caller repeats a failed opening, and tries WebSocket first. Otherwise HTTP would win after each restart.
        const isFinal = finalStatuses.includes(status) || !this.#id
        if (ms === undefined || isFinal || this.readyState === this.CLOSED) throw error
        if (ms > 0) await pause(ms)
      }
    }
  }

  /** post makes one request, and passes on the bytes of its response as they arrive. It needs no CORS preflight. */
  async #post(body: BufferSource, onBytes: (bytes: Uint8Array) => void, plan: (late: Alarm) => void): Promise<void> {
    if (this.readyState === this.CLOSED) throw new Refusal(410)
    const request = new AbortController()
    const watch = () =>
      setTimeout(() => {
        request.abort()
      }, silenceMs)
    let timer = watch()
    let isWaiting = true
    const late = new Alarm(() => {
      if (isWaiting) request.abort(new Late())
    })
    plan(late)
    this.#requests.add(request)
    try {
      const response = await fetch(this.url, { ...post, body, signal: request.signal })
      isWaiting = false
      if (!response.ok || response.headers.get('Content-Type') !== 'application/mqtt' || !response.body) {
        await response.text() // an unread response would cost its TCP connection
        const isTurnedAway = !this.#id && busyStatuses.includes(response.status)
        if (isTurnedAway) this.retryAfter = retryAfterOf(response) ?? defaultRetryAfter
        throw new Refusal(response.status)
      }
      const reader = response.body.getReader()
      for (let part = await reader.read(); !part.done; part = await reader.read()) {
        clearTimeout(timer)
        timer = watch()
        onBytes(part.value)
      }
    } catch (error) {
      throw request.signal.reason instanceof Late ? request.signal.reason : error
    } finally {
      late.set(Infinity)
      clearTimeout(timer)
      this.#requests.delete(request)
    }
  }
}

function bodyOf(line: string, pieces: Uint8Array[] = []): BufferSource {
  const all = [new TextEncoder().encode(`${line}\n`), ...pieces]
  const body = new Uint8Array(all.reduce((sum, piece) => sum + piece.length, 0))
  let offset = 0
  for (const piece of all) {
    body.set(piece, offset)
    offset += piece.length
  }
  return body
}

/** cut returns the bytes between two offsets of a list of pieces, without a copy. */
function cut(pieces: Uint8Array[], from: number, to: number): Uint8Array[] {
  const found = []
  let offset = 0
  for (const piece of pieces) {
    if (offset >= to) break
    if (offset + piece.length > from)
      found.push(piece.subarray(Math.max(from - offset, 0), Math.min(to - offset, piece.length)))
    offset += piece.length
  }
  return found
}
