import { ChatError } from '../problem.js'
import { isText, shape } from '../shape.js'
import type { PushOptions } from '../types/index.js'
import { changeSubscription, clearBadge, closeNotifications, findWorker, hasWebPush, startWorker, subscribe, unsubscribe } from './browser.js'
import type { PushHost } from './host.js'

/** Saved is what the storage has about the browser's subscription. It belongs to one user at a time. */
interface Saved {
  owner: string // namespace/user
  scope: string // of the service worker
  link: string
}

const isSaved = shape({ owner: isText, scope: isText, link: isText })

/** Subscription is the browser's Web Push subscription, as the user of one chat sees it. Its tokens are those of devices.push. */
export class Subscription {
  constructor(readonly host: PushHost) {}

  /** isOwn reads the storage each time, because other tabs change it. */
  get isOwn(): boolean {
    return this.#own !== undefined
  }

  /** begin subscribes and returns the token. The subscription of another user ends, so that the node cannot reach it for them. */
  begin(vapidKey: string, { worker, link = `${location.href.replace(/#.*/, '')}#{room}` }: PushOptions): Promise<string> {
    return changeSubscription(async () => {
      const registration = await startWorker(worker)
      const { scope } = registration
      const former = this.#saved
      if (former && (!this.isOwn || former.scope !== scope)) await this.#remove(former)
      const subscription = await subscribe(registration, vapidKey)
      const saved: Saved = { owner: this.#owner, scope, link }
      this.host.store.set('push', saved)
      if (this.isOwn) return tokenOf(subscription, link)
      await subscription.unsubscribe() // a logout would not find it
      throw new ChatError('unsupported', 'Push needs a storage, and the browser has refused it.')
    })
  }

  /** renew returns the current token, if the subscription is the user's. It subscribes again if that is needed. */
  async renew(vapidKey: string): Promise<string | undefined> {
    if (!this.isOwn || Notification.permission !== 'granted') return undefined
    return changeSubscription(async () => {
      const own = this.#own
      if (!own || this.host.connection.isStopped()) return undefined
      const registration = await findWorker(own.scope)
      if (registration) return tokenOf(await subscribe(registration, vapidKey), own.link)
      this.host.store.remove('push')
      return undefined
    })
  }

  /** end unsubscribes, if the subscription is the user's. */
  async end(): Promise<void> {
    if (!hasWebPush()) return
    await changeSubscription(async () => {
      const own = this.#own
      if (own) await this.#remove(own)
    })
  }

  /** suspend unsubscribes until the owner's next login. A chat whose first login was refused has no user, and may be the owner's. */
  async suspend(): Promise<void> {
    const saved = this.host.chat.me.id ? this.#own : this.#saved
    if (saved) await changeSubscription(() => unsubscribe(saved.scope))
  }

  /** closeRead closes the notifications of messages that the user has read, on any device. */
  async closeRead(): Promise<void> {
    const own = this.#own
    const { chat } = this.host
    if (!own) return
    await closeNotifications(own.scope, ({ namespace, user, room, seq = Infinity }) => {
      return `${namespace}/${user}` === own.owner && chat.rooms.some(({ id, readUntil }) => id === room && readUntil >= seq)
    })
    if (chat.status === 'online' && chat.badge === 0) clearBadge()
  }

  async #remove({ scope }: Saved): Promise<void> {
    this.host.store.remove('push')
    await unsubscribe(scope)
  }

  get #owner(): string {
    return `${this.host.namespace()}/${this.host.chat.me.id}`
  }

  get #saved(): Saved | undefined {
    const saved = this.host.store.get('push')
    return hasWebPush() && isSaved(saved) ? saved as Saved : undefined
  }

  get #own(): Saved | undefined {
    const saved = this.#saved
    return saved?.owner === this.#owner ? saved : undefined
  }
}

function tokenOf(subscription: PushSubscription, link: string): string {
  const { endpoint, keys } = subscription.toJSON()
  return JSON.stringify({ endpoint, keys, link })
}
