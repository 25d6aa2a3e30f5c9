// The user's own choices for a room, as items of a menu. The room's header and the list of rooms both show them.
import type { Chat, Room } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useApp, useTexts, type AppState } from './context'
import { useChanges } from '../ui/live'
import { MenuItem } from '../ui/menu-item'
import { fullTitleOf } from './room-name'

function closeIfOpen({ route }: AppState, room: Room): void {
  if (route.openRoom.value === room.id) route.go('')
}

// markUnread also closes the room, unless the app shows no other one.
export async function markUnread(app: AppState, room: Room): Promise<void> {
  await room.markUnread()
  closeIfOpen(app, room)
}

// RoomChoices belongs inside an element of the class "menu". It is empty for a visitor of the room.
// "Mark as read" covers the counted rooms, such as the children of a folded parent.
export function RoomChoices({ chat, room, counted = [room] }: { chat: Chat; room: Room; counted?: readonly Room[] }) {
  const app = useApp()
  const texts = useTexts()
  useChanges(room)
  if (!room.role) return null

  const t = texts.choices
  const { ask, attempt, showDialog, toast } = app.ui.overlay
  const title = fullTitleOf(chat, room, texts)
  const isPinned = room.pinnedAt !== undefined
  const chooseNotifications = async () => {
    const { Notifications } = await loadPart(() => import('./room-notifications'), 'Notifications')
    await showDialog(t.notifications, close => <Notifications room={room} close={close} />)
  }
  const unread = counted.filter(one => one.unread > 0 || one.mentions > 0 || one.markedUnread)
  const unhide = () => room.arrange({ hidden: false })
  const hide = async () => {
    await room.arrange({ hidden: true })
    closeIfOpen(app, room)
    toast(() => t.wasHidden(title), { label: t.undo, run: () => { void attempt(unhide) } })
  }
  const clear = async () => {
    if (await ask(t.clearAsk(title), t.clear)) await room.clear()
  }
  return (
    <>
      <MenuItem icon={room.notify === 'all' ? 'bell' : 'bellOff'} label={t.notifications} run={chooseNotifications}>
        <span class="menu-value">{t.level[room.notify]}</span>
      </MenuItem>
      {unread.length > 0
        ? <MenuItem icon="checks" label={t.markRead} run={() => { for (const one of unread) one.markRead(undefined, { threads: true }) }} />
        : <MenuItem icon="unread" label={t.markUnread} run={() => markUnread(app, room)} />}
      {!app.route.onlyRoom.value && (
        <>
          <MenuItem icon="pin" label={isPinned ? t.unpin : t.pin} run={() => room.arrange({ pinned: !isPinned })} />
          <MenuItem icon="archive" label={room.archived ? t.unarchive : t.archive} run={() => room.arrange({ archived: !room.archived })} />
          <MenuItem icon="hide" label={room.hidden ? t.unhide : t.hide} run={room.hidden ? unhide : hide} />
        </>
      )}
      <MenuItem icon="trash" label={t.clear} run={clear} isDanger />
    </>
  )
}
