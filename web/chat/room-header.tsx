// The header of the open room: name, topic, presence and menu.
import type { Chat, Room } from '@madang/chat'
import { canJoin, headingOf, parentNameOf, partnerOf } from '@madang/chat/display'
import type { Signal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { useFileLimits } from '../ui/files/hooks'
import { Icon, IconButton } from '../ui/icons'
import { useChanges, useValue } from '../ui/live'
import { AccountButton } from './account'
import { RoomChoices } from './choices'
import { useApp, useTexts } from './context'
import { MenuItem } from '../ui/menu-item'
import type { Panel } from './panel-frame'
import { usePresence } from './person'
import { PersonChoices, showProfile } from './profile-card'
import { RoomPicture, titleOf, topicOf } from './room-name'
import type { Texts } from './texts'

interface Props { chat: Chat; room: Room; panel: Signal<Panel | null> }

function describeGroup(chat: Chat, room: Room, t: Texts): string {
  const members = room.members === undefined ? '' : t.members(room.members)
  const online = room.online > 1 ? t.online(room.online) : ''
  const parent = parentNameOf(chat, room) // It is isolated, or a Latin name would take the number out of an Arabic text.
  return [parent && `\u2068${parent}\u2069`, [members, online].filter(Boolean).join(', '), topicOf(room)].filter(Boolean).join(' · ')
}

// usePeer returns the other user of a direct room. A stranger's presence becomes known when the first message creates the room.
function usePeer(chat: Chat, room: Room) {
  const isGuest = useApp().session.isGuest.value
  const partner = partnerOf(room, chat.me.id)
  const peer = partner && !isGuest ? chat.user(partner.id) : null
  const isMember = room.role !== undefined
  const wasMember = useRef(isMember)
  useEffect(() => {
    if (isMember && !wasMember.current) peer?.reload().catch(() => undefined) // the header then shows no presence
  }, [isMember])
  return peer
}

export function Header({ chat, room, panel }: Props) {
  const t = useTexts()
  const { route, session, ui: { overlay } } = useApp()
  useChanges(room)
  const isOnline = useValue(chat, c => c?.status === 'online')
  const isGuest = session.isGuest.value
  const shown = panel.value?.kind
  const toggle = (kind: 'details' | 'threads') => () => { panel.value = shown === kind ? null : { kind } }
  const showMenu = (event: MouseEvent) => {
    const anchor = event.currentTarget as Element
    overlay.showPopup(anchor, t.roomMenu, () => <Menu chat={chat} room={room} panel={panel} anchor={anchor} />)
  }
  return (
    <header class="bar">
      {!route.onlyRoom.value && <IconButton icon="back" class="only-phone" label={t.back} onClick={() => { route.go('') }} />}
      <Title chat={chat} room={room} />
      {canJoin(room) && !isGuest && isOnline && (
        <button type="button" class="button button-main" onClick={() => { void overlay.attempt(() => room.join()) }}>{t.join}</button>
      )}
      <IconButton icon="thread" class="only-wide" label={t.threads} expanded={shown === 'threads'} onClick={toggle('threads')} />
      {!isGuest && !room.peer && <IconButton icon="people" label={t.details} expanded={shown === 'details'} onClick={toggle('details')} />}
      <IconButton icon="more" label={t.roomMenu} onClick={showMenu} />
      {route.onlyRoom.value && <AccountButton chat={chat} />}
    </header>
  )
}

function Title({ chat, room }: { chat: Chat; room: Room }) {
  useChanges(room)
  const t = useTexts()
  const peer = usePeer(chat, room)
  const presence = usePresence(peer)
  const { kind, typing } = room
  const about = room.peer ? [headingOf(room).subject, presence].filter(Boolean).join(' · ') : describeGroup(chat, room, t)
  return (
    <>
      <RoomPicture chat={chat} room={room} online={peer?.online ?? false} small />
      <div class="bar-title">
        <div class="bar-name">
          <h1>{titleOf(chat, room, t)}</h1>
          {kind && kind !== 'direct' && !room.managed && (
            <span role="img" aria-label={t.roomKind[kind]} title={t.roomKind[kind]}><Icon name={kind === 'public' ? 'globe' : 'lock'} /></span>
          )}
          {room.notify === 'none' && <span role="img" aria-label={t.isSilent} title={t.isSilent}><Icon name="bellOff" /></span>}
        </div>
        {typing.length ? <p class="typing">{t.typing(typing.map(user => user.name))}</p> : <p title={about}>{about}</p>}
      </div>
    </>
  )
}

function Menu({ chat, room, panel, anchor }: Props & { anchor: Element }) {
  const app = useApp()
  const t = useTexts()
  useChanges(room)
  const hasFiles = useFileLimits(chat) !== undefined
  const canSearch = !app.session.isGuest.value
  const peer = partnerOf(room, chat.me.id)
  return (
    <div class="menu">
      {peer && <MenuItem icon="person" label={t.viewProfile} run={() => { showProfile(app, chat, peer, anchor) }} />}
      <MenuItem icon="thread" label={t.threads} run={() => { panel.value = { kind: 'threads' } }} />
      {canSearch && <MenuItem icon="search" label={t.searchInRoom} run={() => { panel.value = { kind: 'search' } }} />}
      {hasFiles && <MenuItem icon="file" label={t.files.shared} run={() => { panel.value = { kind: 'files' } }} />}
      <RoomChoices chat={chat} room={room} />
      {peer && <><hr /><PersonChoices chat={chat} user={peer} /></>}
    </div>
  )
}
