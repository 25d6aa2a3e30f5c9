// The open room: its header, pinned messages, feed and text field.
import type { Chat, Room } from '@madang/chat'
import { useSignal, type Signal } from '@preact/signals'
import { useEffect, useMemo, useRef } from 'preact/hooks'
import { Announcer } from '../ui/announcer'
import { RoomAvatar } from '../ui/avatar'
import { Composer, type Intent } from '../ui/composer'
import { Feed } from '../ui/feed'
import { Icon, IconButton } from '../ui/icons'
import { useChanges, useValue } from '../ui/live'
import type { Actions } from '../ui/message'
import { explain } from '../ui/texts'
import { AccountButton } from './account'
import { useApp, useTexts } from './context'
import { Members } from './members'
import { Pins } from './pins'

export const canModerate = (room: Room): boolean => room.role === 'owner' || room.role === 'operator'

// useOpen opens the room and keeps the place of the "new messages" line, while the read mark moves on.
// isListed is true when the list of rooms, which has the read marks, is loaded.
function useOpen(room: Room, isListed: boolean): { line: number; ready: boolean; problem: string } {
  const { route: { target }, texts } = useApp()
  const state = useSignal({ line: 0, ready: false, problem: '' })
  useEffect(() => {
    if (!isListed) return undefined
    let left = false
    const wanted = target.peek()?.room === room.id ? target.peek()?.seq : undefined
    const line = room.unread > 0 ? room.readUntil : 0
    const done = (problem = '') => { if (!left) state.value = { line, ready: true, problem } }
    room.timeline.open(wanted ?? (room.unread > 50 ? room.readUntil : undefined)).then(() => { done() }, (err: unknown) => { done(explain(err, texts.value)) })
    return () => {
      left = true
      room.timeline.close()
    }
  }, [room, isListed])
  return state.value
}

export function RoomView({ chat, room }: { chat: Chat; room: Room }) {
  const { route, session: { isGuest, isTrial }, ui } = useApp()
  const { target } = route
  const { attempt } = ui.overlay
  const status = useValue(chat, c => c?.status)
  const me = useValue(chat, c => c?.me.id) ?? ''
  useChanges(room)
  useChanges(room.timeline)
  const t = useTexts()
  const { line, ready, problem } = useOpen(room, status !== 'connecting')
  const intent = useSignal<Intent | null>(null)
  const details = useSignal(false)
  const feed = useRef<Feed>(null)
  const moderator = canModerate(room)

  const jump = (seq: number) => { route.goToMessage(room.id, seq) }
  const actions = useMemo<Actions>(() => ({
    ui, chat, room, me, isGuest: isGuest.value, canModerate: moderator, jump,
    reply: message => { intent.value = { kind: 'reply', message } },
    edit: message => { intent.value = { kind: 'edit', message } },
    pin: (message, on) => { void attempt(() => chat.call('mod.pin', { room: room.id, seq: message.seq, on })) },
  }), [room, me, moderator, isGuest.value])

  const wanted = target.value
  useEffect(() => { // the feed scrolls to the wanted message as soon as it is loaded
    if (!ready || wanted?.room !== room.id || room.timeline.messages.some(m => m.seq === wanted.seq)) return
    void attempt(() => room.timeline.open(wanted.seq)).then(() => {
      if (!room.timeline.messages.some(m => m.seq === wanted.seq)) target.value = null // it is gone
    })
  }, [wanted, ready])

  const messages = room.timeline.messages
  if (problem && !messages.length) {
    return (
      <section class="room room-none">
        <p role="alert">{problem}</p>
        {route.onlyRoom.value
          ? <AccountButton chat={chat} />
          : <button type="button" class="button" onClick={() => { route.go('') }}>{t.back}</button>}
      </section>
    )
  }
  return (
    <>
      <section class="room" aria-label={room.name}>
        <Header chat={chat} room={room} details={details} />
        {room.pinned.length > 0 && <Pins chat={chat} room={room} jump={jump} />}
        {!ready ? <div class="nothing"><p role="status">{t.loading}</p></div>
        : messages.length ? <Feed ref={feed} target={target} actions={actions} view={room.timeline} language={t.code} line={line} />
        : <div class="nothing"><p>{isGuest.value ? t.empty : t.emptyWrite}</p></div>}
        {isTrial.value && room.online < 2 && !room.peer && <Alone />}
        {ready && <Announcer view={room.timeline} me={me} />}
        {me && <Foot room={room} me={me} intent={intent} sent={() => { feed.current?.toNewest() }} />}
      </section>
      {details.value && <Members chat={chat} room={room} close={() => { details.value = false }} />}
    </>
  )
}

function Header({ chat, room, details }: { chat: Chat; room: Room; details: Signal<boolean> }) {
  useChanges(room)
  const t = useTexts()
  const { route, session: { isGuest }, ui } = useApp()
  const direct = room.peer !== undefined
  const others = (room.people ?? []).filter(u => u.id !== chat.me.id).length
  const about = room.typing.length ? t.typing(room.typing.map(u => u.name))
    : direct ? (others ? t.isOnline : '') : room.online ? t.online(room.online) : ''
  return (
    <header class="bar">
      {!route.onlyRoom.value && <IconButton icon="back" class="only-phone" label={t.back} onClick={() => { route.go('') }} />}
      <RoomAvatar room={room} online={direct && others > 0} small />
      <div class="bar-title">
        <h1>{room.name}</h1>
        <p class={room.typing.length ? 'typing' : ''}>{about}</p>
      </div>
      {!room.role && !direct && !isGuest.value && chat.status === 'online' && (
        <button type="button" class="button" onClick={() => { void ui.overlay.attempt(() => room.join()) }}>{t.join}</button>
      )}
      {!isGuest.value && !direct && (
        <IconButton icon="people" label={t.details} expanded={details.value} onClick={() => { details.value = !details.value }} />
      )}
      {route.onlyRoom.value && <AccountButton chat={chat} />}
    </header>
  )
}

// Alone shows developers how to become two people. A tab that is opened without a link to this one has a login of its own.
function Alone() {
  const t = useTexts()
  return (
    <p class="alone">{t.secondTab} <a href={location.href} target="_blank" rel="noopener">{t.openTab}</a></p>
  )
}

function Foot({ room, me, intent, sent }: { room: Room; me: string; intent: Signal<Intent | null>; sent: () => void }) {
  useChanges(room)
  const t = useTexts()
  const { session } = useApp()
  if (session.isGuest.value) {
    return (
      <div class="instead">
        <p>{t.guest}</p>
        {!session.isHosted.value && <button type="button" class="button button-main" onClick={() => { void session.leave() }}>{t.guestLogIn}</button>}
      </div>
    )
  }
  if (room.frozen && !canModerate(room)) return <div class="instead"><p><Icon name="lock" /> {t.frozen}</p></div>
  return (
    <>
      {room.slowMode > 0 && !canModerate(room) && <p class="foot-note">{t.slowMode(room.slowMode)}</p>}
      <Composer key={room.id} room={room} me={me} intent={intent} sent={sent} />
    </>
  )
}
