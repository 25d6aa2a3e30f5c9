import { ChatError, sendError } from './problem.js'
import type { Client } from './types/index.js'

/** Path is a topic below the namespace, by its levels. */
export type Path = readonly string[]

const defaultPacket = 16 << 20 // bytes; limits.packet, for a client that was connected before it was handed in
const headerBytes = 2048       // more than any topic needs

/** isLevel reports whether a text can be one level of a topic. Whether it is a valid name is for the broker to say. */
const isLevel = (level: unknown): boolean => typeof level === 'string' && /^[ -~]{1,256}$/.test(level) && !/[/+#]/.test(level)

/** badLevel returns why a path cannot be a topic, if that is so. */
export function badLevel(path: Path): ChatError | undefined {
  const at = path.findIndex(level => !isLevel(level))
  if (at < 0) return undefined
  const level: unknown = path[at]
  const shown = typeof level === 'string' ? JSON.stringify(level.slice(0, 80)) : `A value of type ${typeof level}`
  return new ChatError('bad_payload', `${shown} is not a name. Use letters, digits and . _ : - for rooms, types and keys; user ids may also have @ and =.`)
}

/**
 * Link is one open connection, and the only way in which the library sends. It refuses what would make the broker end the
 * connection, or would reach another topic than it names.
 */
export class Link {
  constructor(readonly client: Client, readonly namespace: () => string, readonly largestPacket = defaultPacket, readonly hasChanges = false) {}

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
    this.client.publish(this.topic(path), payload, { qos }, (error?: unknown) => {
      done(error ? sendError(error) : undefined)
    })
    return true
  }

  /** subscribe takes filters that the library has written. What is refused, such as a guest's list of rooms, also fails as a call. */
  subscribe(...filters: string[]): void {
    if (isLevel(this.namespace())) this.client.subscribe(filters.map(filter => this.topic([filter])), { qos: 1 }, () => {})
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
