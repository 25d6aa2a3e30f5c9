import { loadPart } from '../parts/load.js'
import { Loader } from '../resource.js'
import type { Push, PushChoices, PushOptions, PushResult, PushState } from '../types/index.js'
import type { PushClient } from './client.js'
import type { PushHost } from './host.js'

/** LazyPush is chat.push. It loads the code of push at the first use, or at once if this browser has a subscription. */
export class LazyPush extends Loader implements Push {
  #client: PushClient | undefined

  constructor(readonly host: PushHost) {
    super(host.resources)
    if (host.store.get('push')) this.use()
  }

  get state(): PushState { return this.#used?.state ?? 'unavailable' }
  get providers(): readonly string[] { return this.#used?.providers ?? [] }
  get choices(): PushChoices { return this.#used?.choices ?? {} }

  async enable(options?: PushOptions): Promise<void> {
    // Safari asks only during the click, which is over when the code has loaded.
    const permission = (globalThis.Notification as typeof Notification | undefined)?.requestPermission()
    await (await this.#load()).enable(permission, options)
  }

  async disable(): Promise<void> {
    await (await this.#load()).disable()
  }

  async choose(change: Parameters<Push['choose']>[0]): Promise<void> {
    await (await this.#load()).choose(change)
  }

  async test(note: Parameters<Push['test']>[0]): Promise<PushResult[]> {
    return (await this.#load()).test(note)
  }

  async setToken(provider: string, token: string): Promise<void> {
    await (await this.#load()).setToken(provider, token)
  }

  /** forget ends the browser's subscription if it is the user's. It needs no connection. */
  async forget(): Promise<void> {
    if (this.host.store.get('push')) await (await this.#load()).forget()
  }

  protected async fetch(): Promise<void> {
    await (await this.#load()).fetch()
  }

  get #used(): PushClient | undefined {
    this.use()
    return this.#client
  }

  async #load(): Promise<PushClient> {
    const { calls } = this.host.resources
    const { userChanges } = calls
    const { PushClient } = await loadPart(() => import('./client.js'), 'PushClient')
    calls.checkUser(userChanges)
    return this.#client ??= new PushClient(this.host, this)
  }
}
