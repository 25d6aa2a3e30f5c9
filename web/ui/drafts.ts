// Texts that a user has typed and not yet sent, by room.
import { forget, keep, kept } from './memory'

export class Drafts {
  constructor(private readonly scope: string) {}

  get(user: string, room: string): string { return kept(this.prefix(user) + room) ?? '' }

  // set stores a draft. An empty text deletes it.
  set(user: string, room: string, text: string): void { keep(this.prefix(user) + room, text || null) }

  clear(user: string): void { forget(this.prefix(user)) }

  private prefix(user: string): string { return `${this.scope}draft:${user}:` }
}
