import { pause } from './events.js'
import { ChatError, problemFrom, sendError } from './problem.js'
import type { Client } from './types.js'
import type { Failure } from './wire.js'

interface Pending { resolve: (result: any) => void; reject: (error: Error) => void; timer: ReturnType<typeof setTimeout> }
export interface Reply { id: number; ok: boolean; result?: unknown; error: Failure }

const longest = 15_000 // ms; the broker answers within ten seconds

/** Calls makes the calls of docs/reference.md. A call that is made without a connection waits for one. */
export class Calls {
  #client: Client | undefined
  #namespace = ''
  #ended: ChatError | undefined
  #next = 0
  readonly #pending = new Map<number, Pending>()
  #waiting: (() => void)[] = []

  opened(client: Client, namespace: string): void {
    this.#client = client
    this.#namespace = namespace
    for (const go of this.#waiting.splice(0)) go()
  }

  closed(): void {
    this.#client = undefined
    for (const id of this.#pending.keys()) this.#take(id)?.reject(sendError({}))
  }

  /** end refuses all calls from now on. */
  end(reason: ChatError): void {
    this.#ended = reason
    this.closed()
    for (const go of this.#waiting.splice(0)) go()
  }

  #take(id: number): Pending | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    clearTimeout(pending?.timer)
    return pending
  }

  replied(reply: Reply): void {
    const pending = this.#take(reply.id)
    if (reply.ok) pending?.resolve(reply.result)
    else pending?.reject(problemFrom(reply.error))
  }

  /** silent is called when an answer does not come in time: the connection is dead. */
  constructor(readonly silent: () => void) {}

  async call<T>(method: string, params: object = {}, limit = longest): Promise<T> {
    while (!this.#client?.connected && !this.#ended) await new Promise<void>(go => { this.#waiting.push(go) })
    return new Promise<T>((resolve, reject) => {
      if (!this.#client) {
        reject(this.#ended ?? sendError({}))
        return
      }
      const id = ++this.#next
      this.#pending.set(id, { resolve, reject, timer: setTimeout(this.silent, limit) })
      this.#client.publish(`${this.#namespace}/me/rpc/${method}`, JSON.stringify({ id, params }), { qos: 1 }, error => {
        if (error) this.#take(id)?.reject(sendError(error))
      })
    })
  }

  /** read repeats a call that changes nothing until the connection lasts long enough for its answer. */
  async read<T>(method: string, params?: object): Promise<T> {
    for (;;) {
      try {
        return await this.call<T>(method, params)
      } catch (error) {
        if (this.#ended || !(error instanceof ChatError) || error.code !== 'offline') throw error
        await pause(20) // the end of a connection may be reported late
      }
    }
  }
}
