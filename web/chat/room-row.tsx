// One row in the list of rooms, and its menu.
import type { Chat, Room } from '@madang/chat'
import { countsOf, headingOf, isClosed, isFolded, setFolded } from '@madang/chat/display'
import { useComputed } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useLayoutEffect, useMemo, useReducer, useRef } from 'preact/hooks'
import { Icon, IconButton, type IconName } from '../ui/icons'
import { useChanges } from '../ui/live'
import { onLongPress } from '../ui/long-press'
import { shortTime } from '../ui/time'
import { RoomChoices } from './choices'
import { useApp, useTexts } from './context'
import { lastLine } from './preview'
import { fullTitleOf, RoomPicture, titleOf } from './room-name'

// ParentRows shows a parent above its children. A folded parent still shows the open child.
export function ParentRows({ chat, room, rooms }: { chat: Chat; room: Room; rooms: readonly Room[] }) {
  const t = useTexts()
  const { route } = useApp()
  const [, redraw] = useReducer<number, undefined>(n => n + 1, 0)
  const folded = isFolded(chat, room.id)
  const shown = folded ? rooms.filter(({ id }) => id === route.openRoom.value) : rooms
  const label = t.list.roomsIn(titleOf(chat, room, t))
  // Each row follows its own room, so a message in one of hundreds must not render the others.
  const rows = useMemo(() => shown.map(child => <RoomRow key={child.id} chat={chat} room={child} />), [chat, chat.me.id, shown.map(({ id }) => id).join()])
  const toggle = () => {
    setFolded(chat, room.id, !folded)
    redraw(undefined)
  }
  return (
    <>
      <RoomRow chat={chat} room={room} counted={folded ? [room, ...rooms] : undefined}>
        <button type="button" class="fold" aria-label={label} title={label} aria-expanded={!folded} onClick={toggle}><Icon name="chevron" /></button>
      </RoomRow>
      {rows.length > 0 && <li class="room-children" style={{ '--rows': rows.length }}><ul aria-label={label}>{rows}</ul></li>}
    </>
  )
}

interface Props {
  chat: Chat
  room: Room
  parentName?: string | undefined // set for a child that does not stand below its parent
  counted?: readonly Room[] | undefined // the rooms whose counts the row sums, if it stands for more than its own
  children?: ComponentChildren // the button that folds a parent
}

export function RoomRow({ chat, room, parentName, counted = [room], children }: Props) {
  useChanges(room)
  const t = useTexts()
  const { route, ui } = useApp()
  const item = useRef<HTMLLIElement>(null)
  const isOpen = useComputed(() => route.openRoom.value === room.id).value
  const title = fullTitleOf(chat, room, t)
  const { subject = parentName } = headingOf(room)
  const open = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return // the browser opens another tab
    event.preventDefault()
    route.go(room.id)
  }
  const showMenu = (anchor: Element, isHeld = false) => {
    ui.overlay.showPopup(anchor, t.list.optionsOf(title), () => <div class="menu"><RoomChoices chat={chat} room={room} counted={counted} /></div>, isHeld)
  }
  const replaceBrowserMenu = (event: MouseEvent) => {
    event.preventDefault()
    showMenu(event.currentTarget as Element, true) // Linux and macOS send this event while the button is still down
  }
  useLayoutEffect(() => {
    return item.current ? onLongPress(item.current, '.room-row', row => { showMenu(row, true) }) : undefined
  }, [title, counted.map(({ id }) => id).join()])
  return (
    <li class={children ? 'room-item room-parent' : 'room-item'} ref={item}>
      <a
        class="room-row" href={route.linkTo(room.id)} onClick={open} onContextMenu={replaceBrowserMenu}
        aria-current={isOpen ? 'page' : undefined}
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
          <span class="room-row-last"><Preview room={room} me={chat.me.id} isOpen={isOpen} /></span>
          <Counts room={room} counted={counted} />
        </span>
      </a>
      {children}
      <IconButton icon="more" label={t.list.optionsOf(title)} onClick={event => { showMenu(event.currentTarget as Element) }} />
    </li>
  )
}

// A large room notifies only of mentions by default. It has a grey count, but no sign.
const isMuted = (room: Room) => room.notify === 'none' || room.notifyOwn === 'mentions'

function Sign({ icon, label }: { icon: IconName; label: string }) {
  return <span class="sign" role="img" aria-label={label} title={label}><Icon name={icon} /></span>
}

function Preview({ room, me, isOpen }: { room: Room; me: string; isOpen: boolean }) {
  useChanges(room)
  const t = useTexts()
  const { ui } = useApp()
  if (room.typing.length) return <span class="typing">{t.typing(room.typing.map(user => user.name))}</span>
  const draft = isOpen ? '' : ui.drafts.get(me, room.id)
  return draft ? <><b class="draft">{t.draft}</b> {draft}</> : <>{lastLine(room, me, t)}</>
}

function Counts({ room, counted }: { room: Room; counted: readonly Room[] }) {
  const t = useTexts()
  const { unread, mentions, markedUnread, notifiesUnread, notifiesMentions } = countsOf(counted)
  return (
    <>
      {mentions > 0 && <Badge label={t.list.mentions(mentions)} isQuiet={!notifiesMentions}>@</Badge>}
      {unread > 0 && <Badge label={t.unread(unread)} isQuiet={!notifiesUnread}>{unread > 999 ? '999+' : unread}</Badge>}
      {unread === 0 && markedUnread && <Badge label={t.list.markedUnread} isQuiet={!notifiesMentions} />}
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
