// The field that finds people by name and collects them as chips. Only a user who was found can be chosen.
import type { Chat, User } from '@madang/chat'
import { useSignal, type Signal } from '@preact/signals'
import { useMemo, useRef } from 'preact/hooks'
import { isComposing } from '../ui/escape'
import { Icon } from '../ui/icons'
import { useChanges } from '../ui/live'
import { explain } from '../ui/texts'
import { useColleagues } from './colleagues'
import { useTexts } from './context'
import { PersonLine } from './person'
import { useSettled } from './settled'

const mostChosen = 100 // the limit of room.create

interface Props {
  chat: Chat
  label: string
  chosen: Signal<readonly User[]>
  except?: readonly string[]    // ids that are not offered, beside the user's own
  pick?: (user: User) => void   // takes a single user at once, instead of a chip
}

// useCandidates returns the user's contacts and direct chats that match the words, and then the results of the node.
// Without words, the members of the user's groups follow instead.
function useCandidates(chat: Chat, words: string) {
  useChanges(chat.rules)
  useChanges(chat.contacts)
  const isSearchOff = chat.rules.values.findUsers === 'none' && !chat.rules.isAdmin
  const settled = useSettled(words)
  const search = useMemo(() => settled && !isSearchOff ? chat.findUsers(settled) : null, [chat, settled, isSearchOff])
  useChanges(search)
  const colleagues = useColleagues(chat, !isSearchOff && chat.rules.status !== 'loading')

  const known = [...chat.contacts.items.map(({ user }) => user), ...chat.rooms.flatMap(room => room.peer ?? [])]
  const matching = known.filter(({ id, name }) => `${id}\n${name}`.toLowerCase().includes(words.toLowerCase()))
  const current = settled === words ? search : null
  const users = [...new Map([...matching, ...words ? current?.items ?? [] : colleagues].map(user => [user.id, user])).values()]
  const isSearching = words !== '' && !isSearchOff && (!current || current.status === 'loading')
  return { users, search: current, isSearching, isSearchOff }
}

export function PeoplePicker({ chat, label, chosen, except = [], pick }: Props) {
  const texts = useTexts()
  const t = texts.peoplePicker
  const field = useRef<HTMLInputElement>(null)
  const typed = useSignal('')
  const words = typed.value.trim()
  const { users, search, isSearching, isSearchOff } = useCandidates(chat, words)
  const taken = new Set([chat.me.id, ...except, ...chosen.value.map(({ id }) => id)])
  const isFull = chosen.value.length >= mostChosen
  const offered = isFull ? [] : users.filter(({ id }) => !taken.has(id))

  const add = (user: User) => {
    typed.value = ''
    field.current?.focus()
    if (pick) pick(user)
    else chosen.value = [...chosen.value, user]
  }
  const remove = (user: User) => {
    chosen.value = chosen.value.filter(other => other !== user)
    field.current?.focus()
  }
  const press = (event: KeyboardEvent) => {
    if (event.key === 'Backspace' && !typed.value && !event.repeat) chosen.value = chosen.value.slice(0, -1)
    if (event.key !== 'Enter' || !words) return
    event.preventDefault() // it would submit the form around the picker
    if (offered[0] && !isComposing(event)) add(offered[0])
  }
  const status = () => {
    if (isFull) return t.isFull(mostChosen)
    if (isSearchOff) return t.searchIsOff
    if (search?.problem) return explain(search.problem, texts)
    if (offered.length) return ''
    if (!words) return t.typeName
    if (isSearching) return t.searching
    if (users.length) return t.nobodyElse
    return chat.rules.values.findUsers === 'registered' ? `${t.nobody(words)} ${t.onlyRegistered}` : t.nobody(words)
  }
  return (
    <div class="people-picker">
      <label class="field">
        <span>{label}</span>
        <input
          ref={field} value={typed.value} placeholder={t.placeholder} autocomplete="off" maxLength={64}
          onInput={event => { typed.value = event.currentTarget.value }} onKeyDown={press}
        />
      </label>
      {chosen.value.length > 0 && (
        <ul class="chips" aria-label={t.chosen}>
          {chosen.value.map(user => (
            <li key={user.id}>
              <button type="button" class="chip" aria-label={t.remove(user.name)} onClick={() => { remove(user) }}>
                <span>{user.name}</span><Icon name="close" />
              </button>
            </li>
          ))}
        </ul>
      )}
      <div class="people-found">
        <ul>
          {offered.map(user => (
            <li key={user.id}><button type="button" class="person" onClick={() => { add(user) }}><PersonLine user={user} /></button></li>
          ))}
        </ul>
        <p class="hint" role="status">{status()}</p>
        {search?.hasMore && <p class="hint">{t.typeMore}</p>}
      </div>
    </div>
  )
}
