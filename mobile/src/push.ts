// Keeps a phone's push token, notifications and badge in step with a chat.

import { ChatError, type Chat, type Problem } from '@madang/chat'
import type { Notifications, PushList, PushTarget, PushToken } from './phone'

export interface PushApp {
  readonly user: string
  shownRoom(): string | undefined
  open(room: string): void
  openList(list: PushList): void
  /** onProblem learns why the phone gets no pushes. */
  onProblem?: ((problem: Problem) => void) | undefined
}

export interface FollowedPush {
  /** refresh gives the node the token now, or at the next connect. Call it after the permission, and after a resume. */
  refresh(): Promise<void>
  stop(): void
}

/** followPush runs while a user is logged in. */
export function followPush(notifications: Notifications, chat: Chat, app: PushApp): FollowedPush {
  return new Follower(notifications, chat, app)
}

/** providerFor returns the name under which the node takes a token. services has the service of each of its providers. */
export function providerFor({ provider, service }: PushToken, services: Readonly<Record<string, string>> = {}): string {
  if (!service || services[provider] === service) return provider
  const [only, ...others] = Object.keys(services).filter(name => services[name] === service)
  if (others.length > 0) throw new ChatError('unsupported', `The node has several providers for ${service}. Name the one of this app.`)
  if (only) return only
  if (provider in services) throw new ChatError('unsupported', `The node has no provider for ${service}. Add one to push.providers.`)
  return provider // the webhook message.offline gets this token
}

class Follower implements FollowedPush {
  readonly #stops: (() => void)[]
  readonly #user: string
  #isStopped = false
  #wasOnline = false
  #stored = '' // the token that the node has got in this run
  #storing = Promise.resolve()
  #shown = '' // the counts and read marks that the phone shows

  constructor(readonly notifications: Notifications, readonly chat: Chat, readonly app: PushApp) {
    this.#user = app.user.replace(/.*\//, '') // a push has the namespace apart
    this.#stops = [
      chat.on('change', () => { this.#followChat() }),
      notifications.onToken(token => { void this.#store(token) }),
      notifications.filterBanners(target => !this.#isOver(target) && target.room !== app.shownRoom()),
      notifications.onTap(target => { this.#open(target) }),
    ]
    this.#followChat()
  }

  async refresh(): Promise<void> {
    this.#wasOnline &&= this.#isOnline // the chat emits one change for a frame, which can hide a short pause
    if (!this.#isOnline) return
    try {
      const token = await this.notifications.token()
      if (token) await this.#store(token)
    } catch (error) {
      this.#report(error)
    }
  }

  stop(): void {
    this.#isStopped = true
    for (const stop of this.#stops.splice(0)) stop()
  }

  get #isOnline(): boolean {
    return !this.#isStopped && this.chat.status === 'online'
  }

  #open({ user, room, list }: PushTarget): void {
    if (user !== this.#user) return
    if (list) this.app.openList(list)
    else if (room) this.app.open(room)
  }

  /** store sends one token after the other, so the newest stays. The next connect repeats a failed attempt. */
  #store(token: PushToken): Promise<void> {
    return this.#storing = this.#storing.then(async () => {
      if (!this.#isOnline || token.token === this.#stored) return
      const { services } = await this.chat.call<{ services?: Record<string, string> }>('push.get')
      await this.chat.push.setToken(providerFor(token, services), token.token)
      this.#stored = token.token
    }).catch((error: unknown) => { this.#report(error) })
  }

  #report(error: unknown): void {
    if (!this.#isOnline) return
    const reason = error instanceof Error ? error.message : String(error)
    this.app.onProblem?.(error instanceof ChatError ? error : { code: 'refused', title: `The phone has no push token: ${reason}` })
  }

  /** followChat changes nothing while offline: pushes are newer than the saved rooms then. */
  #followChat(): void {
    const { chat } = this
    const hasConnected = this.#isOnline && !this.#wasOnline
    this.#wasOnline = this.#isOnline
    if (!this.#isOnline) return
    if (hasConnected) void this.refresh() // the user may have given the permission in the system's settings
    const shown = [chat.badge, chat.unread, chat.rooms.length, chat.rooms.reduce((sum, room) => sum + room.readUntil, 0)].join()
    if (shown === this.#shown && !hasConnected) return
    this.#shown = shown
    this.#show().catch(() => {}) // the user can still dismiss them
  }

  async #show(): Promise<void> {
    await this.notifications.dismiss(target => this.#isOver(target) || this.#isGone(target))
    if (!this.#isStopped) await this.notifications.setBadge(this.chat.badge)
  }

  /** isOver reports whether a notification is for another user, or for a message that this user has read on any device. */
  #isOver({ user, room, seq = Infinity }: PushTarget): boolean {
    return user !== this.#user || this.chat.rooms.some(({ id, readUntil }) => id === room && readUntil >= seq)
  }

  /** isGone reports whether a notification's room has no unread message: it was deleted or has expired, or the user is no member. */
  #isGone({ room }: PushTarget): boolean {
    return this.#isOnline && room !== '' && !this.chat.rooms.some(({ id, unread }) => id === room && unread > 0)
  }
}
