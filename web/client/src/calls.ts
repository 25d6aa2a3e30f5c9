import { readResult } from './incoming.js'
import type { Link } from './link.js'
import { loadOmitted, type Call } from './omitted.js'
import { asError, ChatError, hasCode, isTemporary, problemFrom, sendError } from './problem.js'
import type { Node } from './request.js'
import { pause } from './time.js'
import type { Reply } from './wire.js'

interface Pending extends Call {
  resolve: (result: any) => void
  reject: (error: Error) => void
  stopWatching?: () => void
  isAnswered?: boolean
}

/** Calls makes the calls of docs/reference/calls.md. A call that is made without a connection waits for one. */
export class Calls {
  /** userChanges counts how often another user has taken over the chat. */
  userChanges = 0
  #link: Link | undefined
  #ended: ChatError | undefined
  #next = Math.floor(Math.random() * 2 ** 48) // an app that shares the MQTT client has ids of its own
  readonly #pending = new Map<number, Pending>()
  #waiting: (() => void)[] = []

  /** silent is called when an answer is lost, so that the connection must end. node has the address for HTTP. */
  constructor(readonly silent: () => void, readonly node: () => Node, readonly needsConnection?: () => void) {}

  get isOpen(): boolean {
    return !!this.#link
  }

  /** isWaiting is true while a call waits for its reply or for a connection. */
  get isWaiting(): boolean {
    return this.#pending.size > 0 || this.#waiting.length > 0
  }

  opened(link: Link): void {
    this.#link = link
    for (const go of this.#waiting.splice(0)) go()
  }

  closed(): void {
    this.#link = undefined
    for (const id of this.#pending.keys()) this.#take(id)?.reject(sendError({}))
  }

  /** end refuses all calls from now on. */
  end(reason: ChatError): void {
    this.#ended = reason
    this.closed()
    for (const go of this.#waiting.splice(0)) go()
  }

  /** changeUser refuses the calls that wait for a connection, so that the next user does not make them. */
  changeUser(): void {
    this.userChanges++
    for (const go of this.#waiting.splice(0)) go()
  }

  /** checkUser throws if the user has changed since userChanges had this value. */
  checkUser(userChanges: number): void {
    if (userChanges !== this.userChanges) throw new ChatError('closed', 'The call was not made, because another user has logged in.')
  }

  #take(id: number): Pending | undefined {
    const pending = this.#pending.get(id)
    this.#pending.delete(id)
    pending?.stopWatching?.()
    return pending
  }

  replied(reply: Reply): void {
    const pending = this.#pending.get(reply.id)
    if (!reply.ok) this.#take(reply.id)?.reject(problemFrom(reply.error))
    if (!reply.ok || !pending) return
    pending.stopWatching?.()
    pending.isAnswered = true
    const resolve = (result: unknown) => this.#take(reply.id)?.resolve(readResult(pending, result)) // unless the connection has ended meanwhile
    const loading = loadOmitted(this.node(), pending, reply.result)
    if (loading) void loading.then(resolve)
    else resolve(reply.result)
  }

  call<T>(method: string, params?: object): Promise<T> {
    if (!this.#link) this.needsConnection?.()
    return this.#callWhenOpen(method, params)
  }

  async #callWhenOpen<T>(method: string, params?: object): Promise<T> {
    const { userChanges } = this
    while (!this.#link?.client.connected && !this.#ended) {
      await new Promise<void>(go => { this.#waiting.push(go) })
      this.checkUser(userChanges)
    }
    if (!this.#link) throw this.#ended ?? sendError({})
    return this.callOn(this.#link, method, params)
  }

  /** callOn also works on a connection that is not yet open to other calls. */
  callOn<T>(link: Link, method: string, params: object = {}): Promise<T> {
    return new Promise<T>((resolve, reject) => {
      const id = ++this.#next
      const payload = JSON.stringify({ id, params }) // it may throw, so it comes first
      const pending: Pending = { method, params, resolve, reject }
      this.#pending.set(id, pending)
      link.publish(['me', 'rpc', method], payload, 1, problem => {
        if (problem) this.#take(id)?.reject(problem)
        else if (this.#pending.has(id) && !pending.isAnswered) pending.stopWatching = link.watchSilence(this.silent)
      })
    })
  }

  /** read repeats a call that changes nothing until the connection lasts long enough for its answer. */
  async read<T>(method: string, params?: object): Promise<T> {
    const { userChanges } = this
    if (!this.#link) this.needsConnection?.()
    for (;;) {
      try {
        return await this.#callWhenOpen<T>(method, params)
      } catch (error) {
        if (this.#ended || !hasCode(error, 'offline')) throw error
        await pause(20) // the end of a connection may be reported late
        this.checkUser(userChanges)
      }
    }
  }
}

/** repeat makes a call that is safe to repeat, until it has a final answer. */
export async function repeat<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call()
    } catch (thrown) {
      const error = asError(thrown)
      if (!isTemporary(error)) throw error
      await pause((error.retryAfter ?? 1) * 1000)
    }
  }
}
