import { personOf } from '../people.js'
import type { Session } from '../session.js'
import type { Profile } from '../wire.js'
import type { Archive, SavedPerson } from './archive.js'
import type { Ranges } from './ranges.js'

const usersPerCall = 100
const mostChecked = 300 // people after each connect
const mostProbed = 10
const probePause = 24 * 3_600_000 // ms

const isUser = (id: string) => /^[\w.:@=|-]{1,60}$/.test(id) // guests, services and deleted users have no profile

/** SavedPeople saves the names that the saved rooms show, and finds the users who were deleted. */
export class SavedPeople {
  #next = Math.floor(Math.random() * 2 ** 30) // with too many people, each connect checks another part

  constructor(readonly session: Session, readonly archive: Archive, readonly ranges: Ranges) {}

  restore(): void {
    const { session } = this
    for (const person of this.archive.people.values()) session.people.learn(person)
    if (this.archive.people.has(session.me.id)) session.me = session.people.of({ user: session.me.id })
  }

  /** collect takes over the present names, and removes the people whom no saved room names. */
  collect(): void {
    const { archive: { people, rooms }, session } = this
    const named = new Set([session.me.id])
    for (const { listed: { peer, last }, range } of rooms.values()) {
      for (const from of [peer, last?.from]) if (from) named.add(session.people.of(from).id)
      for (const [user, seq] of range?.bounds.writers ?? []) {
        named.add(user)
        const from = people.has(user) ? undefined : range?.rows.find(({ entry }) => entry.seq === seq)?.entry.from
        if (from) session.people.of(from) // it has a name until the profile comes
      }
    }
    for (const user of people.keys()) if (!named.has(user)) people.delete(user)
    for (const user of named) {
      const { name, avatar } = session.people.of({ user })
      const { hasProfile, probedAt } = people.get(user) ?? {}
      people.set(user, { user, name, ...avatar && { avatar }, ...hasProfile && { hasProfile }, ...probedAt && { probedAt } })
    }
  }

  /** check loads the profiles again. A deleted user has none, but neither has a user who only comes with tokens of another issuer. */
  async check(): Promise<void> {
    const { archive: { people }, session } = this
    const all = [...people.keys()].filter(isUser)
    const start = this.#next % Math.max(1, all.length)
    const users = [...all.slice(start), ...all.slice(0, start)].slice(0, mostChecked)
    this.#next += mostChecked
    let probes = 0
    while (users.length > 0) {
      const answer = await session.calls.call<{ users: Profile[]; missing: string[] }>('profiles', { users: users.splice(0, usersPerCall) })
      for (const profile of answer.users) {
        session.people.learn(personOf(profile))
        this.#note(profile.user, { hasProfile: true })
      }
      for (const user of answer.missing) {
        const { hasProfile, probedAt = 0 } = people.get(user) ?? {}
        const peer = [...this.archive.rooms.values()].find(({ listed }) => listed.peer?.user === user)?.listed.peer
        if (hasProfile ?? peer) session.people.learn(peer ?? { user })
        if (hasProfile) {
          this.#note(user, { hasProfile: false, probedAt: 0 }) // the deletion may be under way, so the next check probes
          this.ranges.dropWriter(user)
        } else if (Date.now() - probedAt > probePause && probes++ < mostProbed) await this.#probe(user)
      }
    }
  }

  /** probe loads one message of a user. Ranges notices if it has another writer now. */
  async #probe(user: string): Promise<void> {
    for (const [id, { range }] of this.archive.rooms) {
      const seq = range?.bounds.writers.find(([writer]) => writer === user)?.[1]
      if (seq === undefined) continue
      await this.ranges.probe(id, seq)
      break
    }
    this.#note(user, { probedAt: Date.now() })
  }

  #note(user: string, facts: Partial<SavedPerson>): void {
    Object.assign(this.archive.people.get(user) ?? {}, facts)
  }
}
