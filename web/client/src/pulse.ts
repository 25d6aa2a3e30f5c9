import { Alarm } from './time.js'

// All times are in ms.
const idleTime = 15_000 // also below the 60 s after which many balancers cut an idle connection
const shortestWait = 1000 // for an answer, before a ping
const lastWait = 10_000 // for any sign of life, after the doubt
const lastWaitInUpload = 60_000 // a ping can queue behind an upload in the device or its router
const longestSample = 4000 // of a round trip; a longer one was a tunnel
const longestLateSample = 3000
const longestAfterLatePings = 1400 // With this round trip, a writer still replaces a dead link within 8 s.
const smallPacket = 1000 // bytes; the answer to a larger one measures the bandwidth too

/** slowestRate is the bandwidth, in bytes per ms, above which a link counts as alive: 16 kbit/s. */
export const slowestRate = 2

/** now does not follow changes of the device's clock, where the platform has such a timer. */
export const now = (): number => (globalThis.performance as Performance | undefined)?.now() ?? Date.now()

export interface PulseOwner {
  ping(): void
  /** doubt is called when a ping stays unanswered, and trust when a byte arrives after that. */
  doubt(): void
  trust(): void
  dead(): void
  isHidden(): boolean
  isUploading(): boolean
}

/**
 * Pulse tells a slow connection from a dead one. Each arriving byte proves life. A silence leads to a ping, then to
 * doubt, and then to the end. Each step waits for a timer of its own, so a blocked or sleeping app skips none.
 */
export class Pulse {
  /** The number of bytes that have arrived. */
  received = 0
  #stage: 'quiet' | 'pinged' | 'doubted' | 'ended' = 'quiet'
  #stageAt = now() // when the stage began, or a byte arrived
  #owedBytes = 0 // of packets without an answer
  #owedSince = 0
  #pingedAt = 0
  #startWait = 0
  readonly #alarm = new Alarm(() => {
    this.#advance()
  })

  /** roundTrip is the first estimate. patience is the shortest wait for the answer to a ping. */
  constructor(
    readonly owner: PulseOwner,
    public roundTrip: number,
    readonly patience: number,
  ) {
    this.#plan()
  }

  /** isIdle is true if the connection is neither in use nor in doubt. */
  get isIdle(): boolean {
    return this.isQuiet && this.#stage !== 'doubted'
  }

  /** isPinging is true while a ping has no answer. */
  get isPinging(): boolean {
    return this.#stage === 'pinged' || this.#stage === 'doubted'
  }

  /** isQuiet is true while nothing waits for an answer. */
  get isQuiet(): boolean {
    return this.#owedBytes === 0
  }

  /** setStartWait sets the shortest wait for a response while the start may be in the node's queue. */
  setStartWait(ms: number): void {
    this.#startWait = ms
    this.#plan()
  }

  heard(bytes: number): void {
    const was = this.#stage
    if (was === 'ended') return
    if (was === 'pinged' && this.isQuiet) this.#measure(this.#pingedAt)
    // A false doubt raises the round trip, and so delays the next doubt. Prompt responses lower it again.
    const wasPingLate = was === 'doubted' && this.isQuiet && !this.owner.isUploading()
    if (wasPingLate) this.#measureLatePing()
    this.received += bytes
    this.#stage = 'quiet'
    this.#stageAt = now()
    if (was === 'doubted') this.owner.trust()
    if (was !== 'quiet') this.#plan() // otherwise the alarm finds its later time when it rings
  }

  /** expect is called when a packet leaves that the broker must answer. Call its result at that answer. */
  expect(bytes: number): () => void {
    const sentAt = now()
    const isAlone = this.isQuiet
    this.#owedBytes += bytes
    if (isAlone) {
      this.#owedSince = sentAt
      this.#plan()
    }
    return () => {
      this.#owedBytes -= bytes
      if (isAlone && bytes < smallPacket) this.#measure(sentAt)
      if (bytes >= smallPacket) this.#plan() // the remaining packets need less time
    }
  }

  /** check pings now. Phones keep dead sockets after a change of their network. */
  check(): void {
    if (this.#stage !== 'quiet') return
    this.#enter('pinged')
    this.#pingedAt = now()
    this.owner.ping()
  }

  stop(): void {
    this.#enter('ended')
  }

  #measure(since: number, longest = longestSample): void {
    this.roundTrip += (Math.min(now() - since, longest) - this.roundTrip) / 4
  }

  #measureLatePing(): void {
    const limit = Math.max(this.roundTrip, longestAfterLatePings)
    this.#measure(this.#pingedAt, longestLateSample)
    this.roundTrip = Math.min(this.roundTrip, limit)
  }

  #enter(stage: 'pinged' | 'doubted' | 'ended'): void {
    this.#stage = stage
    this.#stageAt = now()
    this.#plan()
  }

  #plan(): void {
    this.#alarm.set(this.#due() - now())
  }

  /** due returns when the present stage ends. Nothing can answer before the client's own packets have gone up. */
  #due(): number {
    const { owner, roundTrip } = this
    const upAt = this.isQuiet ? 0 : this.#owedSince + this.#owedBytes / slowestRate
    const since = Math.max(this.#stageAt, upAt)
    switch (this.#stage) {
      case 'quiet':
        if (this.isQuiet) return owner.isHidden() ? Infinity : since + idleTime
        return since + Math.max(shortestWait, this.#startWait, 2 * roundTrip)
      case 'pinged':
        return since + Math.max(this.patience, 3 * roundTrip)
      case 'doubted':
        return this.#stageAt + (owner.isUploading() ? lastWaitInUpload : lastWait) + 4 * roundTrip
      case 'ended':
        return Infinity
    }
  }

  #advance(): void {
    if (this.#due() > now()) {
      this.#plan()
    } else if (this.#stage === 'quiet') {
      this.check()
    } else if (this.#stage === 'pinged') {
      this.#enter('doubted')
      this.owner.doubt()
    } else {
      this.stop()
      this.owner.dead()
    }
  }
}
