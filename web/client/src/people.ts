import { pause } from './time.js'
import type { User } from './types/index.js'
import type { From, Profile } from './wire.js'

const usersPerCall = 100

/** People knows the present name and avatar of each user that was mentioned. Messages only have the name at their time. */
export class People {
  renames = 0 // rises with each change of a name or avatar
  readonly #known = new Map<string, User>()
  readonly #unasked = new Set<string>()
  #isAsking = false

  /** ask makes the call profiles. renamed is called when names or avatars have changed. */
  constructor(readonly ask: (users: string[]) => Promise<{ users: Profile[] }>, readonly renamed: () => void) {}

  /** learn records what a list, a profile or a presence event says about a user now. */
  learn({ user, name = user, avatar }: From): User {
    const old = this.#known.get(user)
    this.#unasked.delete(user)
    if (old?.name === name && old.avatar === avatar) return old
    const now: User = avatar === undefined ? { id: user, name } : { id: user, name, avatar }
    this.#known.set(user, now)
    if (old) {
      this.renames++
      this.renamed()
    }
    return now
  }

  /** learning wraps a function that loads a page of users, so that their names are recorded. */
  learning<Page extends { items: From[] }>(load: (cursor: unknown) => Promise<Page>): (cursor: unknown) => Promise<Page> {
    return async cursor => {
      const page = await load(cursor)
      for (const user of page.items) this.learn(user)
      return page
    }
  }

  /** of returns the writer of a message. If they are not known yet, their profile follows soon. */
  readonly of = ({ user, name = user, avatar }: From): User => {
    const known = this.#known.get(user)
    if (known) return known
    const guess: User = { id: user, name, ...avatar && { avatar } }
    this.#known.set(user, guess)
    if (/^[\w.:@=|-]{1,60}$/.test(user)) { // guests, services and deleted users have no profile, and a wrong id would fail the call
      this.#unasked.add(user)
      void this.#askSoon()
    }
    return guess
  }

  async #askSoon(): Promise<void> {
    if (this.#isAsking) return
    this.#isAsking = true
    await pause(20) // one call for all users of a page
    while (this.#unasked.size > 0) {
      const users = [...this.#unasked].slice(0, usersPerCall)
      for (const user of users) this.#unasked.delete(user)
      const found = await this.ask(users).catch(() => null) // without profiles, the names of the messages stay
      for (const profile of found?.users ?? []) this.learn(personOf(profile))
    }
    this.#isAsking = false
  }
}

/** personOf reads a profile. Only avatars that are a text can be shown. */
export function personOf({ user, name, attributes }: Profile): From {
  const avatar = attributes?.['avatar']
  return { user, ...name && { name }, ...typeof avatar === 'string' && { avatar } }
}
