import type { Calls } from './calls.js'
import { Emitter } from './events.js'
import type { People } from './people.js'
import { asError, isTemporary, type ChatError } from './problem.js'
import { Alarm } from './time.js'
import type { Problem, Resource } from './types/index.js'

const quietTime = 250 // ms after a load in which changes are collected
const retryTime = 2000 // ms

/** Resources is what the resources of a chat share. */
export class Resources {
  readonly watched = new Set<Loader>() // those with a listener
  readonly deferred = new Set<Loader>() // those that were read without a connection, and reload on the next one
  losses = 0 // of connections; a resource that was loaded before the last one may have missed changes

  constructor(readonly calls: Calls, readonly people: People) {}

  opened(): void {
    for (const resource of [...this.watched, ...this.deferred]) resource.use()
    this.deferred.clear()
  }

  /** revised is called when messages of a room may have been edited or deleted. */
  revised(room: string): void {
    for (const resource of this.watched) resource.revised?.(room)
  }

  /** renamed is called when names or avatars have changed. */
  renamed(): void {
    for (const resource of this.watched) resource.changed()
  }
}

/** Loader decides when a resource asks the broker. Each getter of the content must call use. */
export abstract class Loader extends Emitter implements Resource {
  #status: Resource['status'] = 'loading'
  #problem: ChatError | undefined
  #isInvalid = true
  #losses = 0
  #userChanges = 0
  #notBefore = 0
  #running: Promise<void> | undefined
  readonly #alarm = new Alarm(() => { if (this.hasListeners) this.use() })

  constructor(protected readonly shared: Resources) {
    super()
  }

  /** fetch asks the broker and stores the content. */
  protected abstract fetch(): Promise<void>

  /** revised reloads a resource that shows messages of this room. */
  revised?(room: string): void

  /** clear drops the private content of the last user. */
  protected clear?(): void

  get status(): Resource['status'] {
    this.use()
    return this.#status
  }

  get problem(): Problem | undefined {
    this.use()
    return this.#problem
  }

  override on<K extends 'change'>(event: K, listener: (value: { change: void }[K]) => void): () => void {
    const remove = super.on(event, listener)
    this.shared.watched.add(this)
    this.use()
    return () => {
      remove()
      if (!this.hasListeners) this.shared.watched.delete(this)
    }
  }

  async load(): Promise<void> {
    const { calls } = this.shared
    const { userChanges } = calls
    await this.#running // it may have begun before the last change
    this.#followUser()
    if (this.#isStale || this.#problem) this.#running ??= this.#run()
    await this.#running
    calls.checkUser(userChanges) // The caller may go on to write.
    if (this.#problem) throw this.#problem
  }

  reload(): Promise<void> {
    this.#isInvalid = true
    return this.load()
  }

  /** use begins a load if the content may be out of date. */
  use(): void {
    this.#followUser()
    if (this.#running || !this.#isStale) return
    if (!this.#isInvalid && !this.shared.calls.isOpen) { // A call would count as an action of the user, and shorten the back-off.
      this.shared.deferred.add(this)
      return
    }
    const wait = this.#notBefore - Date.now()
    if (wait > 0 && wait <= retryTime) this.#alarm.set(wait)
    else this.#running = this.#run()
  }

  /** invalidate records that the content has changed on the broker. */
  invalidate(): void {
    this.#isInvalid = true
    if (this.hasListeners) this.use()
  }

  /** write makes a call that changes the content. If that was loaded, it shows the change when write returns. */
  protected async write(method: string, params: object): Promise<void> {
    await this.shared.calls.call(method, params)
    if (this.#status === 'loading' && !this.#running) return
    await this.reload().catch(() => {}) // the call has succeeded, and the resource has the problem
  }

  /** followUser begins anew if another user has taken over the chat. */
  #followUser(): void {
    const { userChanges } = this.shared.calls
    if (userChanges === this.#userChanges) return
    this.#userChanges = userChanges
    this.#status = 'loading'
    this.#problem = undefined
    this.#isInvalid = true
    this.clear?.()
  }

  get #isStale(): boolean {
    return this.#isInvalid || this.#losses !== this.shared.losses
  }

  async #run(): Promise<void> {
    this.#isInvalid = false
    this.#losses = this.shared.losses
    const userChanges = this.#userChanges
    const problem = await this.fetch().then(() => undefined, asError)
    this.#followUser()
    if (userChanges !== this.#userChanges) return this.#run()
    const willRetry = problem !== undefined && isTemporary(problem)
    this.#problem = problem
    this.#status = problem ? 'failed' : 'ready'
    this.#isInvalid ||= willRetry
    this.#notBefore = Date.now() + (willRetry ? retryTime : quietTime)
    this.#running = undefined
    this.changed()
    if (this.hasListeners) this.use()
  }
}
