// The members whom the composer offers after "@", and the emoji after ":".
import type { User } from '@madang/chat'
import { wholeRoom } from '@madang/chat/display'
import { signal } from '@preact/signals'
import { PersonAvatar } from './avatar'
import { useTexts } from './context'
import type { Mentions } from './mentions'
import { userFor } from './names'

const mostShown = 6
const searchDelay = 150 // ms without a key press

// An emoji has its code as id and name.
export type Suggestion = User & { emoji?: string }

export class Suggestions {
  readonly users = signal<readonly Suggestion[]>([])
  readonly index = signal(0)
  private word: string | undefined
  private timer = 0

  constructor(private readonly mentions: Mentions, private readonly me: string) {}

  get chosen(): Suggestion | undefined { return this.users.value[this.index.value] }

  // show offers the known users at once, and the node's answer when it comes. It closes the list if word is undefined.
  show(word?: string): void {
    if (word !== undefined && word === this.word) return
    clearTimeout(this.timer)
    this.word = word
    this.offer(word === undefined ? [] : this.mentions.suggest(word))
    if (word === undefined) return
    this.timer = window.setTimeout(() => {
      this.mentions.search(word).then(users => {
        if (this.word === word) this.offer([...users, ...this.mentions.suggest(word).filter(user => user === wholeRoom)], this.index.value ? this.chosen : undefined)
      }, () => undefined) // the known users stay
    }, searchDelay)
  }

  showEmoji(codes: readonly [code: string, emoji: string][]): void {
    this.show()
    this.offer(codes.map(([code, emoji]) => ({ id: code, name: code, emoji })))
  }

  move(by: 1 | -1): void {
    const count = this.users.value.length
    this.index.value = (this.index.value + by + count) % count
  }

  // offer puts a user first whose id or name was typed in full, because Enter takes the first one. The whole room follows its equals.
  private offer(users: readonly User[], chosen?: User): void {
    const isExact = ({ id, name }: User) => Number([id, name].some(text => text.toLowerCase() === this.word?.toLowerCase()))
    const shown = users.filter(user => user.id !== this.me && user !== wholeRoom).sort((a, b) => isExact(b) - isExact(a)).slice(0, mostShown)
    if (users.includes(wholeRoom)) shown.splice(isExact(wholeRoom) ? shown.filter(isExact).length : mostShown, 0, wholeRoom)
    if (shown.length + this.users.value.length > 0) this.users.value = shown
    this.index.value = Math.max(0, shown.findIndex(({ id }) => id === chosen?.id))
  }
}

export function SuggestionList({ id, suggestions, pick }: { id: string; suggestions: Suggestions; pick: (user: Suggestion) => void }) {
  const t = useTexts()
  const users = suggestions.users.value
  const hasTwin = (user: User) => users.some(other => other !== user && other.name === user.name)
  return (
    <ul class="mentions" id={id} role="listbox" aria-label={users[0]?.emoji ? t.emoji : t.mention} onMouseDown={event => { event.preventDefault() }}>
      {users.map((user, i) => (
        <li key={user.id} id={`${id}-${i}`} role="option" aria-selected={i === suggestions.index.value} onClick={() => { pick(user) }}>
          {user.emoji ? <span>{user.emoji}</span> : <PersonAvatar user={user === wholeRoom ? { ...user, name: '@' } : user} small />}
          {user.name}
          <span>{user === wholeRoom ? t.mentionAll : user.emoji || (userFor(user.name) === user.id && !hasTwin(user)) ? '' : user.id}</span>
        </li>
      ))}
    </ul>
  )
}
