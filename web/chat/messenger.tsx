// What a user sees after the login: the list of rooms and the open room side by side, or one of them where it is narrow.
import type { Broadcast, Chat, Notice, Room } from '@madang/chat'
import { cut, isService } from '@madang/chat/display'
import { useEffect } from 'preact/hooks'
import { useValue } from '../ui/live'
import { Mark } from '../ui/mark'
import { explain } from '../ui/texts'
import { useApp, useTexts, type AppState } from './context'
import { listenToKeys } from './keys'
import { lastLine, plainLine, textOfBroadcast } from './preview'
import { RoomView } from './room'
import { Rooms } from './rooms'
import { Slot } from './slot'

export function Messenger({ chat }: { chat: Chat }) {
  const app = useApp()
  const t = useTexts()
  const status = useValue(chat, c => (c?.behind ? 'behind' : c?.busy ? 'busy' : c?.status))
  const isSuspended = useValue(chat, c => c?.suspended)
  const id = app.route.openRoom.value
  const hasList = !app.route.onlyRoom.value
  useEffect(() => {
    const stops = [
      app.notifier.watch(chat, room => lastLine(room, chat.me.id, app.texts.value)),
      listenToKeys(app, chat),
      chat.on('notice', notice => {
        showNotice(app, chat, notice)
      }),
      chat.on('broadcast', broadcast => {
        showBroadcast(app, broadcast)
      }),
      chat.on('problem', problem => {
        // The log-in screen says that a login has expired or was revoked, and the banner that there is no connection.
        const isShown =
          chat.status === 'logged-out' || (['offline', 'suspended'].includes(problem.code) && chat.status !== 'online')
        if (!isShown) app.ui.overlay.toast(() => explain(problem, app.texts.value))
      }),
    ]
    return () => {
      for (const stop of stops) stop()
    }
  }, [chat])
  return (
    <div class={`page ${id ? 'page-room' : 'page-rooms'}${hasList ? '' : ' page-one-room'}`}>
      {(status === 'offline' || status === 'behind' || status === 'busy') && (
        <div class="banner" role="status">
          {isSuspended ? t.problem.suspended : t[status]}
        </div>
      )}
      {status === 'connecting' && (
        <div class="connecting" role="status">
          {t.connecting}
        </div>
      )}
      {hasList && <Rooms chat={chat} />}
      {id ? (
        <RoomView key={id} chat={chat} room={chat.room(id)} />
      ) : (
        <section class="room room-none">
          <Slot name="placeholder">
            <Mark />
            <p>{t.chooseRoom}</p>
          </Slot>
        </section>
      )}
    </div>
  )
}

function showBroadcast({ texts, ui }: AppState, broadcast: Broadcast): void {
  const line = plainLine(cut(textOfBroadcast(broadcast), 300))
  if (line) ui.overlay.toast(() => texts.value.said(texts.value.list.broadcast, line))
}

// isOutOfView reports whether a message is neither in the timeline nor in an open thread.
async function isOutOfView(room: Room, seq: number): Promise<boolean> {
  const found = await room.message(seq)
  if (!found) return false
  const views = [room.timeline, ...(found.thread ? [room.thread(found.thread)] : [])]
  return !views.some(view => view.messages.some(message => message.seq === seq))
}

// showNotice shows what others did that concerns the user.
function showNotice({ route, texts, ui }: AppState, chat: Chat, { type, room = '', by, data }: Notice): void {
  if (!route.canOpen(room)) return
  const t = texts.value
  const { toast } = ui.overlay
  const who = by?.name ?? t.somebody
  const name = () => chat.room(room).name
  const about = (data ?? {}) as { event?: string; at?: number; name?: string; user?: string }
  const isOpen = route.openRoom.value === room
  const open = (run: () => void) => ({ label: t.open, run })
  if (type === 'invited' && !(by && isService(by)))
    toast(
      () => t.invitedYou(who, name()),
      open(() => {
        route.go(room)
      }),
    )
  if (type === 'invitation') toast(() => t.invitedYou(who, about.name || room))
  if (type === 'contact' && about.event === 'requested')
    toast(() => t.list.askedContact(about.name || about.user || t.somebody))
  if (type === 'mentioned' && chat.room(room).notify !== 'none') {
    const seq = about.at ?? 0
    const show = () => {
      toast(
        () => t.mentionedYou(who, name()),
        open(() => {
          route.goToMessage(room, seq)
        }),
      )
    }
    if (isOpen)
      void isOutOfView(chat.room(room), seq).then(isOut => {
        if (isOut) show()
      }, show)
    else show()
  }
  if (type !== 'removed') return
  const hasUnsent = chat.room(room).messages.some(({ seq }) => seq === undefined)
  if (isOpen && !hasUnsent) route.go('') // what was typed there stays as a draft
  toast(() =>
    (about.event === 'banned' ? t.bannedYou : about.event === 'deleted' ? t.roomDeleted : t.removedYou)(name()),
  )
}
