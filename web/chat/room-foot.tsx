// The text field below a timeline or a thread, or the reason why the user cannot write there.
import type { Chat, Room, Thread, User } from '@madang/chat'
import { canChange, canMentionAll, isClosed } from '@madang/chat/display'
import type { Signal } from '@preact/signals'
import { Composer, type Intent } from '../ui/composer'
import { useFileLimits } from '../ui/files/hooks'
import { Icon } from '../ui/icons'
import { useChanges } from '../ui/live'
import { durationOf } from '../ui/time'
import { useApp, useTexts } from './context'
import { useRights } from './rights'
import { useRecorder } from './voice/loading'

interface Props { chat: Chat; room: Room; thread?: Thread; intent: Signal<Intent | null>; sent: Signal<number> }

export function Foot({ chat, room, thread, intent, sent }: Props) {
  const t = useTexts()
  const { session } = useApp()
  const { canModerate, isFrozen } = useRights(chat, room)
  const limits = useFileLimits(chat, session.isGuest.value || session.isHosted.value ? undefined : chat.local)
  const recorder = useRecorder(chat, `${room.id}/${thread?.seq ?? ''}`, limits)
  const blocks = room.peer && !session.isGuest.value ? chat.blocks : null
  useChanges(blocks)
  const blocked = blocks?.items.find(({ id }) => id === room.peer?.id)
  if (session.isGuest.value) return <GuestNote />
  if (room.peerDeleted) return <div class="instead"><p>{t.peerDeleted}</p></div>
  if (blocked) return <BlockedNote chat={chat} user={blocked} />
  const frozen = isClosed(room) ? t.closed : t.frozen
  if (isFrozen) return <div class="instead"><p><Icon name="lock" /> {frozen}</p></div>
  return (
    <>
      {room.frozen && <p class="foot-note">{frozen}</p>}
      {room.slowMode > 0 && !canModerate && <p class="foot-note">{t.slowMode(durationOf(room.slowMode, t))}</p>}
      <Composer
        key={room.id} room={room} me={chat.me.id} thread={thread} limits={limits} recorder={recorder} intent={intent} sent={sent}
        canEdit={message => canChange(chat, room, message)} canMentionAll={() => canMentionAll(room, chat.rules)}
      />
    </>
  )
}

function GuestNote() {
  const t = useTexts()
  const { session } = useApp()
  return (
    <div class="instead">
      <p>{t.guest}</p>
      {!session.isHosted.value && <button type="button" class="button button-main" onClick={() => { void session.leave() }}>{t.guestLogIn}</button>}
    </div>
  )
}

function BlockedNote({ chat, user }: { chat: Chat; user: User }) {
  const t = useTexts().card
  const { attempt } = useApp().ui.overlay
  return (
    <div class="instead">
      <p>{t.isBlocked(user.name)}</p>
      <button type="button" class="button" onClick={() => { void attempt(() => chat.blocks.remove(user.id)) }}>{t.unblock}</button>
    </div>
  )
}
