import type { People } from '../people.js'
import type { User } from '../types/index.js'
import type { PresenceEvent } from '../wire.js'

/** Presence knows who is online in a room, and who types there. */
export class Presence {
  people: readonly User[] | undefined // undefined: too many for a list
  typing: readonly User[] = []
  #count = 0 // It includes guests.
  #version = 0

  constructor(readonly known: People) {}

  get online(): number {
    return this.people?.length ?? this.#count
  }

  get viewers(): number {
    return Math.max(this.#count, this.people?.length ?? 0)
  }

  counted({ users }: { users: number }): void {
    this.#count = users
  }

  changed(event: PresenceEvent): void {
    if (event.mode === 'count') this.people = undefined
    else if (event.mode === 'full') {
      this.people = event.online.map(user => this.known.learn(user))
      this.#version = event.v
    } else if (this.people && event.v > this.#version) { // otherwise the list includes the change
      this.#version = event.v
      const others = this.people.filter(user => user.id !== event.user)
      this.people = event.event === 'leave' ? others : [...others, this.known.learn(event)]
    }
  }

  typed(user: string, on: boolean): void {
    const others = this.typing.filter(({ id }) => id !== user)
    this.typing = on ? [...others, this.known.of({ user })] : others
  }

  /** renamed takes over new names and avatars. */
  renamed(): void {
    const now = (user: User) => this.known.of({ user: user.id, name: user.name })
    this.people = this.people?.map(now)
    this.typing = this.typing.map(now)
  }

  /** lost forgets what is true only while connected. */
  lost(): void {
    this.typing = []
  }
}
