import { defaultDevice } from '../device.js'
import { ChatError, hasCode } from '../problem.js'
import type { Loader } from '../resource.js'
import { pause } from '../time.js'
import type { Push, PushChoices, PushOptions, PushResult, PushState } from '../types/index.js'
import { errorOf, findObstacle, hasWebPush } from './browser.js'
import { readChoices, writeChoices, type ChoiceChange } from './choices.js'
import type { PushHost } from './host.js'
import { Subscription } from './subscription.js'

const forgettingTime = 2000 // ms

interface Offered {
  providers: string[]
  vapid_key?: string
}

interface Answered {
  devices: { device: string; provider: string; status: string; reason?: string }[]
}

/** PushClient does the work of chat.push. It keeps the node's token equal to the browser's subscription while the chat runs. */
export class PushClient {
  choices: PushChoices = {}
  #offered: Offered | undefined
  #isBroken = false // the browser has refused to subscribe again
  #defaultDevice: string | undefined
  #choosing: Promise<unknown> = Promise.resolve()
  #marks = '' // the read marks for which notifications were last closed
  readonly #subscription: Subscription
  readonly #listeners = new AbortController()

  constructor(readonly host: PushHost, readonly resource: Loader) {
    this.#subscription = new Subscription(host)
    resource.on('change', () => {}) // a resource with a listener loads again after each reconnect
    host.chat.settings.on('change', () => { this.#readChoices() })
    this.#readChoices()
    if (!hasWebPush()) return
    this.#listenToBrowser()
    host.chat.on('change', () => { this.#followChat() })
    this.#followChat()
  }

  get providers(): readonly string[] {
    return this.#offered?.providers ?? []
  }

  get state(): PushState {
    const isOn = this.#subscription.isOwn && Notification.permission === 'granted' && !this.#isBroken
    if (!this.#offered) return isOn ? 'on' : 'unavailable'
    if (!this.#vapidKey) return 'unavailable'
    return findObstacle() ?? (isOn ? 'on' : 'off')
  }

  async fetch(): Promise<void> {
    this.#offered = await this.host.resources.calls.read<Offered>('push.get')
    await this.host.chat.settings.load()
    this.#readChoices()
    const key = this.#vapidKey
    if (!key) return
    try {
      const token = await this.#subscription.renew(key)
      if (token) await this.setToken('webpush', token)
      this.#isBroken = false
    } catch (error) {
      this.#isBroken = hasCode(error, 'refused', 'bad_payload')
      throw error
    }
  }

  async enable(permission: Promise<NotificationPermission> | undefined, options: PushOptions = {}): Promise<void> {
    try {
      const isAllowed = await permission === 'granted'
      const obstacle = findObstacle() ?? (isAllowed ? undefined : 'denied')
      if (obstacle) throw errorOf(obstacle)
      await this.#subscribe(options)
    } finally {
      this.resource.changed()
    }
  }

  async disable(): Promise<void> {
    const wasOwn = this.#subscription.isOwn
    await this.#subscription.end()
    this.resource.changed()
    if (wasOwn) await this.setToken('webpush', '')
  }

  /** forget must not hold up the logout, which deletes the token on the node. A browser can wait long for its push service. */
  async forget(): Promise<void> {
    await Promise.race([this.#subscription.end(), pause(forgettingTime)])
  }

  /** choose makes one change after the other, because all choices are one setting. */
  async choose(change: ChoiceChange): Promise<void> {
    const written = this.#choosing.then(() => writeChoices(this.host.chat.settings, change))
    this.#choosing = written.catch(() => {})
    await written
    this.#readChoices()
  }

  async test(note: Parameters<Push['test']>[0]): Promise<PushResult[]> {
    const { calls } = this.host.resources
    const { user } = await calls.read<{ user: string }>('whoami') // the app may call this before the login
    const { devices } = await calls.call<Answered>('push.send', { ...note, user })
    return devices.map(({ device, provider, status, reason }) => ({ device, current: device === this.#device, provider, status, reason }))
  }

  async setToken(provider: string, token: string): Promise<void> {
    const { calls } = this.host.resources
    if (this.host.chat.status !== 'online') await calls.read('whoami') // the login names the device
    await calls.read('devices.push', { device: this.#device, provider, token })
  }

  async #subscribe(options: PushOptions): Promise<void> {
    this.#offered = await this.host.resources.calls.read<Offered>('push.get')
    const key = this.#vapidKey
    if (!key) throw new ChatError('unsupported', 'The node sends no Web Push. Set push.contact in its configuration.')
    const token = await this.#subscription.begin(key, options)
    try {
      await this.setToken('webpush', token)
    } catch (error) {
      await this.#subscription.end()
      throw error
    }
    this.#isBroken = false
  }

  get #vapidKey(): string | undefined {
    return this.providers.includes('webpush') ? this.#offered?.vapid_key : undefined
  }

  /** device is that of the login. A token of another issuer has none, and the client id changes with each connection. */
  get #device(): string {
    return this.host.connection.login?.device ?? (this.#defaultDevice ??= defaultDevice(this.host.storage))
  }

  #readChoices(): void {
    this.choices = readChoices(this.host.chat.settings)
    this.resource.changed()
  }

  #listenToBrowser(): void {
    const options = { signal: this.#listeners.signal }
    const { store } = this.host
    navigator.serviceWorker.addEventListener('message', ({ data }) => { this.#obeyWorker(data) }, options)
    window.addEventListener('storage', ({ key }) => { if (key === `${store.prefix}push`) this.resource.changed() }, options)
    navigator.permissions.query({ name: 'notifications' }).then(permission => {
      permission.addEventListener('change', () => { this.resource.invalidate() }, options)
    }, () => {}) // some browsers do not report this permission
  }

  /** obeyWorker takes a message of worker.ts. */
  #obeyWorker(message: unknown): void {
    const { madang, link } = (message ?? {}) as { madang?: string; link?: string }
    if (madang === 'shown') this.#closeRead() // the push may have been slower than the user
    if (madang === 'resubscribe') this.resource.invalidate()
    if (madang === 'open' && link) location.hash = new URL(link).hash
  }

  #followChat(): void {
    const { chat, connection } = this.host
    if (this.#listeners.signal.aborted) return
    if (connection.isStopped()) {
      this.#listeners.abort()
      if (chat.status === 'logged-out') this.#subscription.suspend().catch(() => {})
      return
    }
    const marks = `${chat.rooms.length} ${chat.rooms.reduce((sum, room) => sum + room.readUntil, 0)}`
    if (marks !== this.#marks) this.#closeRead()
    this.#marks = marks
  }

  #closeRead(): void {
    this.#subscription.closeRead().catch(() => {}) // the user can still dismiss them
  }
}
