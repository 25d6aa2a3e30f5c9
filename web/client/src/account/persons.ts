import type { Hub } from '../hub.js'
import { personOf } from '../people.js'
import { hasCode } from '../problem.js'
import { Loader } from '../resource.js'
import type { Person, User } from '../types/index.js'
import type { Profile, UserPresence } from '../wire.js'

const mostIdle = 100 // subscriptions to the presence of users who have no listener

/** ChatPerson has the profile of a user, and follows their presence. */
class ChatPerson extends Loader implements Person {
  #profile: Profile | null | undefined // null: the broker has no profile of this id
  #presence: UserPresence | undefined
  #named: User | undefined // as of the last profile or presence; a list may have brought a newer name since

  constructor(readonly id: string, readonly hub: Hub, readonly follow: (person: ChatPerson) => void) {
    super(hub.resources)
  }

  get user(): User {
    this.use()
    return this.hub.people.of({ user: this.id })
  }

  get exists(): boolean | undefined {
    this.use()
    return this.#profile === undefined ? undefined : this.#profile !== null
  }

  get attributes(): Person['attributes'] {
    this.use()
    return this.#profile?.attributes ?? {}
  }

  get online(): boolean | undefined {
    this.use()
    return this.#presence && this.#presence.status === 'online'
  }

  get lastActiveAt(): number | undefined {
    this.use()
    return this.#presence?.last_active_at
  }

  get keysVersion(): number | undefined {
    this.use()
    return this.#presence?.keys_ver
  }

  get isIdle(): boolean {
    return !this.hasListeners
  }

  received(presence: UserPresence, named: User): void {
    if (this.#named && named !== this.#named) this.invalidate() // other attributes may have changed with the name
    this.#named = named
    this.#presence = presence
    this.changed()
  }

  protected async fetch(): Promise<void> {
    this.follow(this)
    const before = this.#presence
    const [{ users: [profile] }, presence] = await Promise.all([
      this.hub.calls.read<{ users: Profile[] }>('profiles', { users: [this.id] }),
      this.#askPresence(),
    ])
    this.#profile = profile ?? null
    const { people } = this.hub
    this.#named = profile ? people.learn(personOf(profile)) : people.of({ user: this.id })
    if (this.#presence === before) this.#presence = presence // otherwise a packet has come, which is at least as new
  }

  async #askPresence(): Promise<UserPresence | undefined> {
    try {
      return await this.hub.calls.read<UserPresence>('presence.get', { user: this.id })
    } catch (error) {
      if (hasCode(error, 'forbidden', 'not_found', 'guest_read_only')) return undefined
      throw error
    }
  }
}

/** Persons has one object for each user that the app has asked for, and bounds their subscriptions. */
export class Persons {
  readonly #byID = new Map<string, ChatPerson>()
  readonly #followed = new Set<ChatPerson>() // oldest first

  constructor(readonly hub: Hub) {}

  get(id: string): ChatPerson {
    const person = this.#byID.get(id) ?? new ChatPerson(id, this.hub, person => { this.#follow(person) })
    this.#byID.set(id, person)
    return person
  }

  received(id: string, presence: UserPresence): void {
    const named = this.hub.people.learn({ ...presence, user: id })
    this.#byID.get(id)?.received(presence, named)
  }

  invalidate(id: string): void {
    this.#byID.get(id)?.invalidate()
  }

  #follow(person: ChatPerson): void {
    this.hub.topics.follow(['users', person.id], 'presence', person)
    this.#followed.delete(person)
    this.#followed.add(person)
    const idle = [...this.#followed].filter(({ isIdle }) => isIdle)
    for (const oldest of idle.slice(0, -mostIdle)) {
      this.#followed.delete(oldest)
      this.hub.topics.unfollow(oldest)
      oldest.invalidate()
    }
  }
}
