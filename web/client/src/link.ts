import { ChatError, sendError } from './problem.js'
import type { Pulse } from './pulse.js'
import type { Client } from './types/index.js'

/** Path is a topic below the namespace, by its levels. */
export type Path = readonly string[]

export type QoS = 0 | 1

const defaultPacket = 16 << 20 // bytes; limits.packet, for a client that was connected before it was handed in
const headerBytes = 2048       // more than any topic needs
const longestSilence = 15_000  // ms; the broker answers within ten seconds
const pingBytes = 100          // more than the answers to pings add up to in that time

/** isLevel reports whether a text can be one level of a topic. Whether it is a valid name is for the broker to say. */
const isLevel = (level: unknown): boolean => typeof level === 'string' && /^[ -~]{1,256}$/.test(level) && !/[/+#]/.test(level)

/** mostBytesOf returns an upper bound for the size of a text in UTF-8, without encoding it. */
const mostBytesOf = (text: string): number => /[^ -~]/.test(text) ? 3 * text.length : text.length

/** badLevel returns why a path cannot be a topic, if that is so. */
export function badLevel(path: Path): ChatError | undefined {
  const at = path.findIndex(level => !isLevel(level))
  if (at < 0) return undefined
  const level: unknown = path[at]
  const shown = typeof level === 'string' ? JSON.stringify(level.slice(0, 80)) : `A value of type ${typeof level}`
  return new ChatError('bad_payload', `${shown} is not a name. Use letters, digits and . _ : - for rooms, types and keys; user ids may also have @, | and =.`)
}

/**
 * Link is one open connection, and the only way in which the library sends. It refuses what would make the broker end the
 * connection, or would reach another topic than it names.
 */
export class Link {
  /** A client that was handed in has no pulse, since its owner decides when it is dead. */
  constructor(
    readonly client: Client, readonly namespace: () => string, readonly largestPacket = defaultPacket, readonly hasChanges = false,
    readonly pulse?: Pulse,
  ) {}

  topic(path: Path): string {
    return [this.namespace(), ...path].join('/')
  }

  /**
   * publish calls done with the refusal, or without one after the PUBACK. After a lost connection the code is "offline". It returns
   * false if it has refused the packet itself.
   */
  publish(path: Path, payload: string, qos: 0 | 1, done: (problem?: ChatError) => void): boolean {
    const problem = badLevel([this.namespace(), ...path]) ?? this.#tooLarge(payload)
    if (problem) {
      done(problem)
      return false
    }
    const topic = this.topic(path)
    const answered = qos ? this.pulse?.expect(topic.length + mostBytesOf(payload)) : undefined
    this.client.publish(topic, payload, { qos }, (error?: unknown) => {
      answered?.()
      done(error ? sendError(error) : undefined)
    })
    return true
  }

  /** watchSilence calls silent if an awaited packet is lost: for a long time, only pings were answered. It returns a function that stops. */
  watchSilence(silent: () => void): () => void {
    const { pulse } = this
    if (!pulse) return () => {}
    let { received } = pulse
    const timer = setInterval(() => {
      if (pulse.isQuiet && pulse.received - received < pingBytes) silent()
      received = pulse.received
    }, longestSilence)
    return () => { clearInterval(timer) }
  }

  /** subscribe takes filters that the library has written. What is refused, such as a guest's list of rooms, also fails as a call. */
  subscribe(...filters: string[]): void {
    this.subscribeAt(1, filters)
  }

  /** subscribeAt keeps QoS 1 on a client that was handed in, since its owner may share the subscription. */
  subscribeAt(qos: QoS, filters: string[]): void {
    const options = { qos: this.pulse ? qos : 1 } as { qos: 1 }
    if (isLevel(this.namespace())) this.client.subscribe(filters.map(filter => this.topic([filter])), options, () => {})
  }

  /** subscribeChanges also subscribes to the other topics below me, so that me/error reports its refusal. */
  subscribeChanges(token: string | undefined): void {
    const me = this.topic(['me'])
    if (!isLevel(this.namespace())) return
    this.client.subscribe([`$since/${token ?? 0}/${me}/changes`, `${me}/#`], { qos: 1 }, () => {})
  }

  unsubscribe(filter: string): void {
    if (isLevel(this.namespace())) this.client.unsubscribe([this.topic([filter])])
  }

  #tooLarge(payload: string): ChatError | undefined {
    const most = this.largestPacket - headerBytes
    if (payload.length * 3 <= most || new TextEncoder().encode(payload).length <= most) return undefined
    return new ChatError('too_large', `The server takes at most ${most} bytes at once. Send less, or a link to it.`)
  }
}
