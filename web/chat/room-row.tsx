// One row in the list of rooms, and its menu.
import type { Chat, Room } from '@madang/chat'
import { headingOf, isClosed } from '@madang/chat/display'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { Icon, IconButton, type IconName } from '../ui/icons'
import { useChanges } from '../ui/live'
import { onLongPress } from '../ui/long-press'
import { shortTime } from '../ui/time'
import { RoomChoices } from './choices'
import { useApp, useTexts } from './context'
import { lastLine } from './preview'
import { fullTitleOf, RoomPicture, titleOf } from './room-name'

export function RoomRow({ chat, room }: { chat: Chat; room: Room }) {
  useChanges(room)
  const t = useTexts()
  const { route, ui } = useApp()
  const item = useRef<HTMLLIElement>(null)
  const title = fullTitleOf(chat, room, t)
  const { subject } = headingOf(room)
  const open = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return // the browser opens another tab
    event.preventDefault()
    route.go(room.id)
  }
  const showMenu = (anchor: Element, isHeld = false) => {
    ui.overlay.showPopup(anchor, t.list.optionsOf(title), () => <div class="menu"><RoomChoices chat={chat} room={room} /></div>, isHeld)
  }
  const replaceBrowserMenu = (event: MouseEvent) => {
    event.preventDefault()
    showMenu(event.currentTarget as Element, true) // Linux and macOS send this event while the button is still down
  }
  useLayoutEffect(() => {
    return item.current ? onLongPress(item.current, '.room-row', row => { showMenu(row, true) }) : undefined
  }, [title])
  return (
    <li class="room-item" ref={item}>
      <a
        class="room-row" href={route.linkTo(room.id)} onClick={open} onContextMenu={replaceBrowserMenu}
        aria-current={route.openRoom.value === room.id ? 'page' : undefined}
      >
        <RoomPicture chat={chat} room={room} />
        <span class="room-row-title">
          <span class="room-row-name">{titleOf(chat, room, t)}</span>
          {isClosed(room) && <span class="room-row-closed">{t.list.isClosed}</span>}
          {room.kind === 'private' && !room.managed && <Sign icon="lock" label={t.list.isPrivate} />}
          {room.kind === 'public' && <Sign icon="globe" label={t.list.isPublic} />}
          {isMuted(room) && <Sign icon="bellOff" label={t.list.isMuted} />}
          {room.last && <span class="room-row-time">{shortTime(room.last.at, t)}</span>}
        </span>
        {subject && <span class="room-row-subject">{subject}</span>}
        <span class="room-row-line">
          <span class="room-row-last"><Preview room={room} me={chat.me.id} /></span>
          <Counts room={room} />
        </span>
      </a>
      <IconButton icon="more" label={t.list.optionsOf(title)} onClick={event => { showMenu(event.currentTarget as Element) }} />
    </li>
  )
}

// A large room notifies only of mentions by default. It has a grey count, but no sign.
const isMuted = (room: Room) => room.notify === 'none' || room.notifyOwn === 'mentions'

function Sign({ icon, label }: { icon: IconName; label: string }) {
  return <span class="sign" role="img" aria-label={label} title={label}><Icon name={icon} /></span>
}

function Preview({ room, me }: { room: Room; me: string }) {
  useChanges(room)
  const t = useTexts()
  const { route, ui } = useApp()
  if (room.typing.length) return <span class="typing">{t.typing(room.typing.map(user => user.name))}</span>
  const draft = route.openRoom.value === room.id ? '' : ui.drafts.get(me, room.id)
  return draft ? <><b class="draft">{t.draft}</b> {draft}</> : <>{lastLine(room, me, t)}</>
}

function Counts({ room }: { room: Room }) {
  useChanges(room)
  const t = useTexts()
  const isQuiet = room.notify !== 'all'
  return (
    <>
      {room.mentions > 0 && <Badge label={t.list.mentions(room.mentions)} isQuiet={room.notify === 'none'}>@</Badge>}
      {room.unread > 0 && <Badge label={t.unread(room.unread)} isQuiet={isQuiet}>{room.unread > 999 ? '999+' : room.unread}</Badge>}
      {room.unread === 0 && room.markedUnread && <Badge label={t.list.markedUnread} isQuiet={room.notify === 'none'} />}
      {room.pinnedAt !== undefined && <Sign icon="pin" label={t.list.isPinned} />}
    </>
  )
}

// Badge is a dot if it has no content.
export function Badge({ label, isQuiet = false, children }: { label: string; isQuiet?: boolean; children?: ComponentChildren }) {
  return (
    <span class={`badge${isQuiet ? ' badge-quiet' : ''}${children ? '' : ' badge-dot'}`}>
      <span aria-hidden="true">{children}</span>
      <span class="hidden">{label}</span>
    </span>
  )
}
