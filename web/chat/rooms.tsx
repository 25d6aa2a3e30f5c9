// The list of rooms with search above it.
import type { Chat, Room } from '@madang/chat'
import { countsOf, parentNameOf, sectionsOf } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import { Icon } from '../ui/icons'
import { useChanges } from '../ui/live'
import { usePart } from '../ui/part'
import { AccountButton } from './account'
import { InviteLink } from './admin'
import { BroadcastRow } from './broadcasts'
import { useApp, useTexts } from './context'
import { useDialogs } from './dialog'
import { NewButton } from './new-menu'
import { NotifyOffer } from './notify-offer'
import { ContactRequests, Invitations } from './requests'
import { RoomPicture, titleOf } from './room-name'
import { Badge, ParentRows, RoomRow } from './room-row'
import { SearchField } from '../ui/search-field'
import { useOffers } from './rights'
import { Slot } from './slot'

export function Rooms({ chat }: { chat: Chat }) {
  const t = useTexts()
  const words = useSignal('')
  const isGuest = useApp().session.isGuest.value
  const { canFindUsers } = useOffers(chat)
  const clear = () => { words.value = '' }
  return (
    <section class="rooms" aria-label={t.rooms}>
      <header class="bar">
        <AccountButton chat={chat} />
        <h1>{t.rooms}</h1>
        {!isGuest && <NewButton chat={chat} />}
      </header>
      <SearchField label={isGuest ? t.list.searchRooms : canFindUsers ? t.searchFor : t.list.searchOwn} words={words} t={t} />
      {isGuest || words.value.trim() ? <Found chat={chat} words={words.value.trim()} done={clear} /> : <OwnRooms chat={chat} />}
      <InviteLink chat={chat} />
    </section>
  )
}

// Found loads the code of the search at its first use. A guest has no rooms, and sees the public ones.
function Found(props: { chat: Chat; words: string; done: () => void }) {
  const t = useTexts()
  const isGuest = useApp().session.isGuest.value
  const search = usePart(() => import('./search'), 'SearchResults')
  return (
    <div class="list results">
      {!search ? <p class="hint" role="status">{t.loadingPart}</p>
      : search === 'failed' ? <p class="problem" role="alert">{t.list.loadFailed}</p>
      : isGuest ? <search.PublicRooms {...props} /> : <search.SearchResults {...props} />}
    </div>
  )
}

function OwnRooms({ chat }: { chat: Chat }) {
  useChanges(chat)
  const t = useTexts()
  const { host } = useApp()
  const isArchiveOpen = useSignal(false)
  const { active, archived } = sectionsOf(chat.rooms)
  const { unread } = countsOf(archived.flatMap(({ room, children }) => [room, ...children]))
  const rows = (groups: typeof active) => groups.map(({ room, children }) => children.length > 0
    ? <ParentRows key={room.id} chat={chat} room={room} rooms={children} />
    : <RoomRow key={room.id} chat={chat} room={room} parentName={parentNameOf(chat, room)} />)
  if (chat.status !== 'online' && chat.rooms.length === 0) {
    return <div class="nothing"><p role="status">{chat.status === 'offline' ? t.roomsLoadWhenOnline : t.loadingPart}</p></div>
  }
  return (
    <nav class="list own-rooms" aria-label={t.rooms}>
      <NotifyOffer chat={chat} />
      <Invitations chat={chat} />
      {host.shows('contacts') && <ContactRequests chat={chat} />}
      <BroadcastRow chat={chat} />
      {chat.status === 'online' && chat.refusedRooms.filter(({ role }) => !role).map(room => <LostRoom key={room.id} chat={chat} room={room} />)}
      {active.length > 0 ? <ul>{rows(active)}</ul> : archived.length === 0 && <NoRooms chat={chat} />}
      {archived.length > 0 && (
        <section aria-label={t.list.archived}>
          <button type="button" class="archive" aria-expanded={isArchiveOpen.value} onClick={() => { isArchiveOpen.value = !isArchiveOpen.value }}>
            <Icon name="archive" />
            <span>{t.list.archived}</span>
            {unread > 0 && <Badge label={t.unread(unread)} isQuiet>{unread > 999 ? '999+' : unread}</Badge>}
            <Icon name="chevron" />
          </button>
          {isArchiveOpen.value && <ul>{rows(archived)}</ul>}
        </section>
      )}
    </nav>
  )
}

// LostRoom leads to the user's refused messages in a room that is not in their list.
function LostRoom({ chat, room }: { chat: Chat; room: Room }) {
  const t = useTexts()
  const { route } = useApp()
  return (
    <button type="button" class="room-row" onClick={() => { route.go(room.id) }}>
      <RoomPicture chat={chat} room={room} />
      <span class="room-row-title"><span class="room-row-name">{titleOf(chat, room, t)}</span></span>
      <span class="room-row-line"><b class="room-row-last draft">{t.notSent}</b></span>
    </button>
  )
}

function NoRooms({ chat }: { chat: Chat }) {
  const t = useTexts()
  const show = useDialogs(chat)
  const { canStartDirect } = useOffers(chat)
  return (
    <div class="nothing">
      <Slot name="no-rooms">
        <p>{t.noRooms}</p>
        {canStartDirect && <>
          <button type="button" class="button button-main" onClick={() => { void show('NewDirect', t.list.newDirect) }}>{t.list.newDirect}</button>
          <button type="button" class="button" onClick={() => { void show('Browse', t.findRooms) }}>{t.findRooms}</button>
        </>}
      </Slot>
    </div>
  )
}
