// The open room: its header, bars, feed and text field, and the panel beside them.
import type { Chat, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect, useRef } from 'preact/hooks'
import { Announcer } from '../ui/announcer'
import type { Intent } from '../ui/composer'
import { summaryOf } from '../ui/content'
import { Feed } from '../ui/feed'
import { useChanges, useValue } from '../ui/live'
import { explain } from '../ui/texts'
import { AccountButton } from './account'
import { AnnouncementBar } from './announcement'
import { useApp, useTexts } from './context'
import type { Panel } from './panel-frame'
import { Pins } from './pins'
import { useActions } from './room-actions'
import { Foot } from './room-foot'
import { Header } from './room-header'
import { fullTitleOf, isSavedMessages } from './room-name'
import { useOpening, useTarget, type Opening } from './room-opening'
import { SidePanel } from './side-panel'
import { Slot } from './slot'

export function RoomView({ chat, room }: { chat: Chat; room: Room }) {
  const { host, route, session } = useApp()
  const me = useValue(chat, c => c?.me.id) ?? ''
  const isOffline = useValue(chat, c => c?.status === 'offline')
  useChanges(room)
  useChanges(room.timeline)
  const t = useTexts()
  const intent = useSignal<Intent | null>(null)
  const panel = useSignal<Panel | null>(null)
  const sent = useSignal(0)
  const section = useRef<HTMLElement>(null)
  const isDeleted = useSignal(false)
  useEffect(() => chat.on('notice', ({ room: id, data }) => {
    if (id === room.id) isDeleted.value = (data as { event?: string } | undefined)?.event === 'deleted'
  }), [room])
  const opening = useOpening(chat, room)
  const actions = useActions(chat, room, intent, panel)
  useTarget(room, opening.isLoaded, panel)
  useEffect(() => route.target.subscribe(wanted => {
    const isCovered = section.current?.offsetWidth === 0
    if (wanted?.room === room.id && isCovered) panel.value = null
  }), [room])
  // A room that was opened offline loads at its first unread message, which can be far above a message sent meanwhile.
  useEffect(() => { if (sent.peek() > 0 && room.timeline.hasNewer) sent.value++ }, [opening.isLoaded])

  if (opening.problem) return <Unavailable chat={chat} room={room} opening={opening} isDeleted={isDeleted.value} />
  const { messages, hasOlder, hasNewer } = room.timeline
  const hasOnlyEvents = !hasOlder && !hasNewer && messages.every(({ event }) => event && event.type !== 'announced')
  const isEmpty = messages.length === 0 || (hasOnlyEvents && host.fills('empty'))
  const hasFeed = !isEmpty && (opening.isLoaded || isOffline || opening.hasPreview)
  return (
    <>
      <section ref={section} class="room" aria-label={fullTitleOf(chat, room, t)}>
        <Header chat={chat} room={room} panel={panel} />
        {host.fills('header') && <div class="host-header"><Slot name="header" room={room.id} /></div>}
        {me && <AnnouncementBar chat={chat} room={room} />}
        <Pins chat={chat} room={room} jump={seq => { actions.jump(seq) }} />
        {hasFeed
          ? <Feed sent={sent} target={route.target} actions={actions} view={room.timeline} language={t.code} line={opening.line} isLoading={!opening.isLoaded} />
          : <Empty chat={chat} room={room} isLoaded={opening.isLoaded} />}
        {session.isTrial.value && room.online < 2 && !room.peer && <Alone />}
        {opening.isLoaded && <Announcer view={room.timeline} me={me} />}
        {me && <Foot chat={chat} room={room} intent={intent} sent={sent} />}
      </section>
      {panel.value && <SidePanel chat={chat} room={room} panel={panel} />}
    </>
  )
}

function Empty({ chat, room, isLoaded }: { chat: Chat; room: Room; isLoaded: boolean }) {
  const t = useTexts()
  const { session } = useApp()
  const isOffline = useValue(chat, c => c?.status === 'offline')
  if (!isLoaded) return <div class="nothing"><p role="status">{isOffline ? t.loadsWhenOnline : t.loading}</p></div>
  const invitation = isSavedMessages(chat, room) ? t.emptySaved : t.emptyWrite
  return <div class="nothing"><Slot name="empty" room={room.id}><p>{session.isGuest.value ? t.empty : invitation}</p></Slot></div>
}

function Unavailable({ chat, room, opening, isDeleted }: { chat: Chat; room: Room; opening: Opening; isDeleted: boolean }) {
  const t = useTexts()
  const { route } = useApp()
  return (
    <section class="room room-none">
      <h1>{fullTitleOf(chat, room, t)}</h1>
      <p role="alert">{isDeleted ? t.roomDeleted(room.name) : explain(opening.problem, t)}</p>
      {room.messages.filter(({ seq }) => seq === undefined).map(message => (
        <div key={message.key} class="unsent" role="group" aria-label={t.notSent}>
          <p class="quoted" dir="auto">{summaryOf(message, t)}</p>
          <span class="hint">{t.notSent}</span> <button type="button" class="link" onClick={() => { room.discard(message) }}>{t.discard}</button>
        </div>
      ))}
      <div class="buttons">
        <button type="button" class="button" onClick={opening.retry}>{t.retry}</button>
        {route.onlyRoom.value
          ? <AccountButton chat={chat} />
          : <button type="button" class="button" onClick={() => { route.go('') }}>{t.back}</button>}
      </div>
    </section>
  )
}

// Alone shows developers how to become two people. A tab that is opened without a link to this one has a login of its own.
function Alone() {
  const t = useTexts()
  return (
    <p class="alone">{t.secondTab} <a href={location.href} target="_blank" rel="noopener">{t.openTab}</a></p>
  )
}
