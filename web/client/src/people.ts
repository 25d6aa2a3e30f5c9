import { pause } from './events.js'
import type { User } from './types.js'
import type { From } from './wire.js'

interface Profiles { users: { user: string; name?: string; attributes?: Record<string, unknown> }[] }

/** People knows the present name and avatar of each user that was mentioned. Messages only have the name at their time. */
export class People {
  readonly #known = new Map<string, User>()
  readonly #unasked = new Set<string>()
  #asking = false

  /** ask makes the call profiles. renamed is called when names or avatars have changed. */
  constructor(readonly ask: (users: string[]) => Promise<Profiles>, readonly renamed: () => void) {}

  /** learn records what a list, a profile or a presence event says about a user now. */
  learn({ user, name = user, avatar }: From): User {
    const old = this.#known.get(user)
    if (old?.name === name && old.avatar === avatar) return old
    const now: User = avatar === undefined ? { id: user, name } : { id: user, name, avatar }
    this.#known.set(user, now)
    this.#unasked.delete(user)
    if (old) this.renamed()
    return now
  }

  /** of returns the writer of a message. If they are not known yet, their profile follows soon. */
  readonly of = ({ user, name = user }: From): User => {
    const known = this.#known.get(user)
    if (known) return known
    const guess: User = { id: user, name }
    this.#known.set(user, guess)
    if (!user.includes('~')) { // guests, services and deleted users have no profile
      this.#unasked.add(user)
      void this.#askSoon()
    }
    return guess
  }

  async #askSoon(): Promise<void> {
    if (this.#asking) return
    this.#asking = true
    await pause(20) // one call for all users of a page
    while (this.#unasked.size > 0) {
      const users = [...this.#unasked].slice(0, 100)
      for (const user of users) this.#unasked.delete(user)
      const found = await this.ask(users).catch(() => null) // without profiles, the names of the messages stay
      for (const { user, name, attributes } of found?.users ?? []) this.learn(personOf(user, name, attributes))
    }
    this.#asking = false
  }
}

/** personOf reads a profile. Only avatars that are a text can be shown. */
export function personOf(user: string, name?: string, attributes?: Record<string, unknown>): From {
  const avatar = attributes?.['avatar']
  return { user, ...name && { name }, ...typeof avatar === 'string' && { avatar } }
}
