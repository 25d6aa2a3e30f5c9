// The list of rooms with search above it.
import type { Chat, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { showAccount } from './account'
import { PersonAvatar, RoomAvatar } from '../ui/avatar'
import { CreateRoom } from './create'
import { Icon, IconButton } from '../ui/icons'
import { useChanges } from '../ui/live'
import { draftKey, kept } from '../ui/memory'
import { linkTo, openRoom } from './route'
import { SearchResults } from './search'
import { isGuest } from './session'
import { texts } from './texts'
import { shortTime } from '../ui/time'

function preview(room: Room, me: string): ComponentChildren {
  const t = texts.value
  if (room.typing.length) return <span class="typing">{t.typing(room.typing.map(u => u.name))}</span>
  const draft = openRoom.value === room.id ? null : kept(draftKey(me, room.id))
  if (draft) return <><b class="draft">{t.draft}</b> {draft}</>
  if (!room.last) return null
  const { from, text } = room.last
  if (from.id === me) return t.said(t.you, text)
  return room.peer ? text : t.said(from.name, text)
}

function RoomRow({ room, me }: { room: Room; me: string }) {
  useChanges(room)
  const t = texts.value
  return (
    <li>
      <a class="room-row" href={linkTo(room.id)} aria-current={openRoom.value === room.id ? 'page' : undefined}>
        <RoomAvatar room={room} />
        <span class="room-row-name">{room.name}</span>
        {room.last && <span class="room-row-time">{shortTime(room.last.at)}</span>}
        <span class="room-row-last">{preview(room, me)}</span>
        {room.unread > 0 && (
          <span class="badge"><span aria-hidden="true">{room.unread > 999 ? '999+' : room.unread}</span><span class="hidden">{t.unread(room.unread)}</span></span>
        )}
      </a>
    </li>
  )
}

export function Rooms({ chat }: { chat: Chat }) {
  useChanges(chat)
  const t = texts.value
  const words = useSignal('')
  const creating = useSignal(false)
  const looked = words.value.trim() || (isGuest.value ? '*' : '') // guests have no rooms of their own, so they see the public ones
  return (
    <section class="rooms" aria-label={t.rooms}>
      <header class="bar">
        <button
          type="button" class="me" aria-label={t.menu} title={t.menu}
          onClick={event => { showAccount(event.currentTarget, chat) }}
        ><PersonAvatar user={chat.me} small /></button>
        <h1>{t.rooms}</h1>
        {!isGuest.value && <IconButton icon="plus" label={t.newRoom} onClick={() => { creating.value = true }} />}
      </header>
      <div class="search-field">
        <Icon name="search" />
        <input
          type="search" aria-label={t.searchFor} placeholder={t.search} value={words.value} autocomplete="off"
          onInput={event => { words.value = event.currentTarget.value }}
          onKeyDown={event => { if (event.key === 'Escape') words.value = '' }}
        />
        {words.value && <IconButton icon="close" label={t.clear} onClick={() => { words.value = '' }} />}
      </div>
      {looked
        ? <SearchResults chat={chat} words={looked} done={() => { words.value = '' }} />
        : <OwnRooms chat={chat} findPublic={() => { words.value = '*' }} />}
      {creating.value && <CreateRoom chat={chat} close={() => { creating.value = false }} />}
    </section>
  )
}

function OwnRooms({ chat, findPublic }: { chat: Chat; findPublic: () => void }) {
  useChanges(chat)
  const t = texts.value
  if (!chat.rooms.length) {
    return (
      <div class="nothing">
        {chat.status === 'connecting' ? <p>{t.connecting}</p> : (
          <>
            <p>{t.noRooms}</p>
            <button type="button" class="button" onClick={findPublic}>{t.findRooms}</button>
          </>
        )}
      </div>
    )
  }
  return (
    <nav class="list" aria-label={t.rooms}>
      <ul>{chat.rooms.map(room => <RoomRow key={room.id} room={room} me={chat.me.id} />)}</ul>
    </nav>
  )
}
