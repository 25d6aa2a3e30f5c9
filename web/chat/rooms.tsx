// The list of rooms with search above it.
import type { Chat, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { RoomAvatar } from '../ui/avatar'
import { Icon, IconButton } from '../ui/icons'
import { useChanges } from '../ui/live'
import { shortTime } from '../ui/time'
import { AccountButton } from './account'
import { useApp, useTexts, type AppState } from './context'
import { CreateRoom } from './create'
import { SearchResults } from './search'

function preview({ route, texts, ui }: AppState, room: Room, me: string): ComponentChildren {
  const t = texts.value
  if (room.typing.length) return <span class="typing">{t.typing(room.typing.map(u => u.name))}</span>
  const draft = route.openRoom.value === room.id ? '' : ui.drafts.get(me, room.id)
  if (draft) return <><b class="draft">{t.draft}</b> {draft}</>
  if (!room.last) return null
  const { from, text } = room.last
  if (from.id === me) return t.said(t.you, text)
  return room.peer ? text : t.said(from.name, text)
}

function RoomRow({ room, me }: { room: Room; me: string }) {
  useChanges(room)
  const t = useTexts()
  const app = useApp()
  const { route } = app
  const open = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return // the browser opens another tab
    event.preventDefault()
    route.go(room.id)
  }
  return (
    <li>
      <a class="room-row" href={route.linkTo(room.id)} onClick={open} aria-current={route.openRoom.value === room.id ? 'page' : undefined}>
        <RoomAvatar room={room} />
        <span class="room-row-name">{room.name}</span>
        {room.last && <span class="room-row-time">{shortTime(room.last.at, t)}</span>}
        <span class="room-row-last">{preview(app, room, me)}</span>
        {room.unread > 0 && (
          <span class="badge"><span aria-hidden="true">{room.unread > 999 ? '999+' : room.unread}</span><span class="hidden">{t.unread(room.unread)}</span></span>
        )}
      </a>
    </li>
  )
}

export function Rooms({ chat }: { chat: Chat }) {
  useChanges(chat)
  const t = useTexts()
  const words = useSignal('')
  const { session: { isGuest }, ui } = useApp()
  const create = () => { void ui.overlay.showDialog(t.newRoom, close => <CreateRoom chat={chat} close={close} />) }
  const looked = words.value.trim() || (isGuest.value ? '*' : '') // guests have no rooms of their own, so they see the public ones
  return (
    <section class="rooms" aria-label={t.rooms}>
      <header class="bar">
        <AccountButton chat={chat} />
        <h1>{t.rooms}</h1>
        {!isGuest.value && <IconButton icon="plus" label={t.newRoom} onClick={create} />}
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
    </section>
  )
}

function OwnRooms({ chat, findPublic }: { chat: Chat; findPublic: () => void }) {
  useChanges(chat)
  const t = useTexts()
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
