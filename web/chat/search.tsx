// Results of the search above the list of rooms: own rooms, public rooms, people and messages.
import type { Chat, FoundRoom, List, Message, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import { Avatar, PersonAvatar, pictureOf } from '../ui/avatar'
import { nameOf } from '../ui/content'
import { useChanges } from '../ui/live'
import { shortTime } from '../ui/time'
import { useApp, useTexts } from './context'
import { Action } from './entry'
import { Excerpt } from './excerpt'
import { isEmpty, LoadState } from './loading'
import { fold, Marked } from './marked'
import { handleOf } from './person'
import { useOffers } from './rights'
import { fullTitleOf, RoomPicture } from './room-name'
import { useSettled } from './settled'

interface Props { chat: Chat; words: string; done: () => void }

const few = 5 // rooms or people that are shown at first
const many = 20 // results that "Show more" adds

export function SearchResults({ chat, words: typed, done }: Props) {
  useChanges(chat)
  const t = useTexts()
  const { host, route } = useApp()
  const words = useSettled(typed)
  const mayFindPeople = useOffers(chat).canFindUsers
  const mayFindRooms = host.shows('new-rooms')
  const rooms = useMemo(() => mayFindRooms ? chat.findRooms(words) : null, [chat, words, mayFindRooms])
  const people = useMemo(() => mayFindPeople ? chat.findUsers(words) : null, [chat, words, mayFindPeople])
  const messages = useMemo(() => chat.findMessages(words), [chat, words])
  useChanges(rooms)
  useChanges(people)
  useChanges(messages)

  const open = (room: string) => () => {
    done()
    route.go(room)
  }
  const own = chat.rooms.filter(room => fold(fullTitleOf(chat, room, t)).includes(fold(typed)))
  const isListed = (id: string) => own.some(room => room.id === id)
  const lists = [rooms, people, messages].filter(list => list !== null)
  const unready = lists.find(list => list.status === 'loading') ?? lists.find(list => list.problem)
  return (
    <>
      {own.length > 0 && (
        <section aria-label={t.rooms}>
          <h2>{t.rooms}</h2>
          <ul>{own.map(room => <OwnRoom key={room.id} chat={chat} room={room} words={typed} open={open(room.id)} />)}</ul>
        </section>
      )}
      {rooms && (
        <Section key={`rooms ${words}`} title={t.publicRooms} list={rooms} first={few} isShown={room => !isListed(room.id)}>
          {room => <PublicRoom key={room.id} room={room} words={words} open={open(room.id)} />}
        </Section>
      )}
      {people && (
        <Section key={`people ${words}`} title={t.people} list={people} first={few} isShown={user => !isListed(chat.direct(user.id).id)}>
          {user => (
            <Result
              key={user.id} open={open(chat.direct(user.id).id)} picture={<PersonAvatar user={user} />}
              title={<Marked text={user.name} words={words} isName />} text={handleOf(user) && <Marked text={user.id} words={words} isName />}
            />
          )}
        </Section>
      )}
      <Section key={`messages ${words}`} title={t.messages} list={messages} first={many}>
        {message => <FoundMessage key={`${message.room} ${message.seq ?? 0}`} chat={chat} message={message} words={words} done={done} />}
      </Section>
      {unready && <LoadState resource={unready} />}
      {!own.length && lists.every(isEmpty) && <p class="hint" role="status">{t.nothingFound(words)}</p>}
    </>
  )
}

// PublicRooms lists all public rooms if the words are empty.
export function PublicRooms({ chat, words: typed, done }: Props) {
  const t = useTexts()
  const { route } = useApp()
  const words = useSettled(typed)
  const rooms = useMemo(() => chat.findRooms(words), [chat, words])
  useChanges(rooms)
  const open = (room: string) => () => {
    done()
    route.go(room)
  }
  return (
    <>
      <Section key={words} title={t.publicRooms} list={rooms} first={many}>
        {room => <PublicRoom key={room.id} room={room} words={words} open={open(room.id)} />}
      </Section>
      <LoadState resource={rooms} />
      {isEmpty(rooms) && <p class="hint" role="status">{words ? t.nothingFound(words) : t.list.noPublicRooms}</p>}
    </>
  )
}

function Section<T>({ title, list, first, isShown = () => true, children }: {
  title: string; list: List<T>; first: number; isShown?: (item: T) => boolean; children: (item: T) => ComponentChildren
}) {
  useChanges(list)
  const t = useTexts()
  const { attempt } = useApp().ui.overlay
  const most = useSignal(first)
  const items = list.items.filter(isShown)
  const showMore = async () => {
    most.value += many
    if (items.length < most.value && list.hasMore) await list.more()
  }
  if (!items.length && !list.hasMore) return null
  return (
    <section aria-label={title}>
      <h2>{title}</h2>
      <ul>{items.slice(0, most.value).map(children)}</ul>
      {(items.length > most.value || list.hasMore) && (
        <button type="button" class="link show-more" onClick={() => { void attempt(showMore) }}>{t.more}</button>
      )}
    </section>
  )
}

function OwnRoom({ chat, room, words, open }: { chat: Chat; room: Room; words: string; open: () => void }) {
  useChanges(room)
  const t = useTexts()
  return (
    <Result
      open={open} picture={<RoomPicture chat={chat} room={room} />} title={<Marked text={fullTitleOf(chat, room, t)} words={words} isName />}
      text={room.hidden ? t.list.isHidden : room.archived ? t.list.archived : !room.peer && t.members(room.members ?? 0)}
      action={room.hidden && <Action label={t.list.unhide} run={() => room.arrange({ hidden: false })} />}
    />
  )
}

function PublicRoom({ room, words, open }: { room: FoundRoom; words: string; open: () => void }) {
  const t = useTexts()
  const topic: unknown = room.attributes.topic
  return (
    <Result
      open={open} picture={<Avatar id={room.id} name={room.name} picture={pictureOf(room)} room />} title={<Marked text={room.name} words={words} isName />}
      text={t.members(room.members) + (typeof topic === 'string' && topic ? ` · ${topic}` : '')}
    />
  )
}

function FoundMessage({ chat, message, words, done }: Props & { message: Message }) {
  const t = useTexts()
  const { route } = useApp()
  const room = chat.room(message.room)
  const writer = message.from.id === chat.me.id ? t.you : nameOf(message.from, t)
  const open = () => {
    done()
    if (message.seq !== undefined) route.goToMessage(message.room, message.seq)
  }
  return (
    <Result
      open={open} picture={<RoomPicture chat={chat} room={room} />} title={fullTitleOf(chat, room, t)} at={message.at}
      text={<Excerpt message={message} words={words}><b>{writer}:</b> </Excerpt>}
    />
  )
}

function Result({ open, picture, title, text, at, action }: {
  open: () => void; picture: ComponentChildren; title: ComponentChildren; text: ComponentChildren; at?: number; action?: ComponentChildren
}) {
  const t = useTexts()
  return (
    <li class="result">
      <button type="button" class="room-row" onClick={open}>
        {picture}
        <span class="room-row-title">
          <span class="room-row-name">{title}</span>
          {at && <span class="room-row-time">{shortTime(at, t)}</span>}
        </span>
        <span class="room-row-line"><span class="room-row-last">{text}</span></span>
      </button>
      {action}
    </li>
  )
}
