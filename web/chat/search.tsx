// Results of the search above the list of rooms: own rooms, public rooms, people and messages.
import type { Chat, Message } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { Avatar, PersonAvatar, RoomAvatar } from '../ui/avatar'
import { previewOf } from '../ui/content'
import { userFor } from '../ui/names'
import { explain } from '../ui/texts'
import { shortTime } from '../ui/time'
import { useApp, useTexts } from './context'

interface Found {
  rooms: { id: string; name: string; members: number }[]
  people: { user: string; name?: string }[]
  messages: Message[]
}

const most = 8 // results of each kind

async function take<T>(from: AsyncIterable<T>, n: number): Promise<T[]> {
  const taken: T[] = []
  for await (const one of from) {
    taken.push(one)
    if (taken.length >= n) break
  }
  return taken
}

// SearchResults shows what was found. The words * mean all public rooms.
export function SearchResults({ chat, words, done }: { chat: Chat; words: string; done: () => void }) {
  const t = useTexts()
  const { route, session } = useApp()
  const found = useSignal<Found | null>(null)
  const problem = useSignal('')
  const all = words === '*'

  useEffect(() => {
    let left = false
    const look = async () => {
      const [rooms, people, messages] = await Promise.all([
        take(chat.find(all ? '' : words), all ? 50 : most),
        all || session.isGuest.value ? [] : chat.call<{ users: Found['people'] }>('user.search', { q: words, limit: most }).then(r => r.users),
        all ? [] : take(chat.search(words), 20),
      ])
      if (!left) found.value = { rooms, people, messages }
    }
    const timer = setTimeout(() => {
      problem.value = ''
      look().catch((err: unknown) => { if (!left) problem.value = explain(err, t) })
    }, all ? 0 : 250)
    return () => {
      left = true
      clearTimeout(timer)
    }
  }, [chat, words])

  const open = (room: string) => () => {
    done()
    route.go(room)
  }
  const own = all ? [] : chat.rooms.filter(room => room.name.toLowerCase().includes(words.toLowerCase()))
  const known = new Set(own.map(room => room.id))
  const { rooms = [], people = [], messages = [] } = found.value ?? {}
  const others = rooms.filter(room => !known.has(room.id))
  const persons = people.filter(p => p.user !== chat.me.id)
  const empty = found.value && !own.length && !others.length && !persons.length && !messages.length
  return (
    <div class="list results">
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
      {!found.value && !problem.value && <p class="hint">{t.loading}</p>}
      {empty && <p class="hint" role="status">{t.nothingFound(words)}</p>}
      {own.length > 0 && <Section title={t.rooms}>
        {own.map(room => <Result key={room.id} open={open(room.id)} picture={<RoomAvatar room={room} />} title={room.name} />)}
      </Section>}
      {others.length > 0 && <Section title={t.publicRooms}>
        {others.map(room => (
          <Result
            key={room.id} open={open(room.id)} picture={<Avatar id={room.id} name={room.name || room.id} room />}
            title={room.name || room.id} text={t.members(room.members)}
          />
        ))}
      </Section>}
      {persons.length > 0 && <Section title={t.people}>
        {persons.map(({ user, name = user }) => (
          <Result
            key={user} open={open(chat.direct(user).id)} picture={<PersonAvatar user={{ id: user, name }} />}
            title={name} text={userFor(name) === user ? '' : user}
          />
        ))}
      </Section>}
      {messages.length > 0 && <Section title={t.messages}>
        {messages.map(message => <MessageResult key={`${message.key}${message.at}`} message={message} done={done} />)}
      </Section>}
    </div>
  )
}

function MessageResult({ message, done }: { message: Message; done: () => void }) {
  const t = useTexts()
  const { route } = useApp()
  const open = () => {
    done()
    if (message.seq !== undefined) route.goToMessage(message.room, message.seq)
  }
  return (
    <Result
      open={open} picture={<PersonAvatar user={message.from} />} title={message.from.name} text={previewOf(message, t)}
      at={message.at}
    />
  )
}

function Section({ title, children }: { title: string; children: preact.ComponentChildren }) {
  return <section aria-label={title}><h2>{title}</h2><ul>{children}</ul></section>
}

function Result({ open, picture, title, text, at }: {
  open: () => void; picture: preact.ComponentChildren; title: string; text?: string; at?: number
}) {
  const t = useTexts()
  return (
    <li>
      <button type="button" class="room-row" onClick={open}>
        {picture}
        <span class="room-row-name">{title}</span>
        {at && <span class="room-row-time">{shortTime(at, t)}</span>}
        <span class="room-row-last">{text}</span>
      </button>
    </li>
  )
}
