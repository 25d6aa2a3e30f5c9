// Finds out which users a text mentions. A mention is "@" with a user's name or id.
import type { Room, User } from '@madang/chat'
import { mentionOf, mentionsIn, startsWithName, wholeRoom } from '@madang/chat/display'

const mostMentions = 50 // the broker's limit
const typedId = /^@([\w.:@=|-]{0,59}\w)(?![\w.:@=|/-]*[\w/])/

// Mentions knows the users whom the writer of one composer may mean.
export class Mentions {
  private readonly found = new Map<string, User>()  // by id, from searches
  private readonly picked = new Map<string, User>() // by the name in the text, from the suggestions

  // nearby returns the users whom the page knows without a search, and wholeRoom while the writer may mention it.
  constructor(private readonly room: Room, private readonly nearby: () => readonly User[]) {}

  // suggest returns the known users with this text in their name, or at the start of their id.
  suggest(text: string): User[] {
    const wanted = text.toLowerCase()
    return this.known().filter(({ id, name }) => name.toLowerCase().includes(wanted) || id.toLowerCase().startsWith(wanted))
  }

  // search asks the node for the members with this text in their name or id.
  async search(text: string): Promise<User[]> {
    const list = this.room.findMembers(text)
    await list.load()
    const users = list.items.map(({ user }) => user)
    for (const user of users) this.found.set(user.id, user)
    return users
  }

  // learn looks up the users of a stored draft, or those with the given ids. Without a connection, the known users must do.
  learn(draft: string, ids: readonly string[] = []): void {
    const names = mentionsIn(draft).flatMap(typed => /[\p{L}\p{N}]+?(?=[님씨]|[^\p{L}\p{N}]|$)/u.exec(typed) ?? [])
    for (const text of [...new Set([...ids, ...names])].slice(0, mostMentions)) this.search(text).catch(() => undefined)
  }

  // pick returns the text that mentions a user. That user wins over others with the same name.
  pick(user: User): string {
    const name = mentionOf(user.name)
    this.picked.set(name, user)
    return name
  }

  // idsIn returns the users whom a text mentions. An unknown id is passed on as typed, and the broker notifies it only if it is a member.
  idsIn(text: string): string[] {
    const ids = mentionsIn(text).flatMap(typed => this.userOf(typed)?.id ?? typedId.exec(typed)?.[1] ?? [])
    return [...new Set(ids)].slice(0, mostMentions)
  }

  // idsAfterEdit also keeps an old mention whose name the page cannot find in the old text, as after a change of that name.
  // It stays while the text has all of its old words with "@" that name no known user.
  idsAfterEdit(oldText: string, oldIds: readonly string[], text: string): string[] {
    const explained = this.idsIn(oldText)
    const words = mentionsIn(text)
    const isUnchanged = mentionsIn(oldText).every(typed => this.userOf(typed) ?? words.includes(typed))
    const kept = isUnchanged ? oldIds.filter(id => !explained.includes(id)) : []
    return [...new Set([...kept, ...this.idsIn(text)])].slice(0, mostMentions)
  }

  private known(): User[] {
    return [...new Map([...this.nearby(), ...this.found.values()].map(user => [user.id, user])).values()]
  }

  private userOf(typed: string): User | undefined {
    const known = this.known()
    const picked = [...this.picked]
      .filter(([name, user]) => startsWithName(typed, name) && (user !== wholeRoom || known.includes(user)))
      .sort(([a], [b]) => b.length - a.length)
    if (picked[0]) return picked[0][1]
    const fitting = known.filter(({ name }) => startsWithName(typed, mentionOf(name)))
    const named = fitting.filter(({ name }) => fitting.every(other => other.name.length <= name.length)) // a name can end like a particle
    return named.length === 1 ? named[0] : known.find(({ id }) => startsWithName(typed, `@${id}`))
  }
}
