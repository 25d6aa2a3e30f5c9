// What the user can do with a room, in the list and in the room's details.

import type { Room } from '@madang/chat'
import { canLeave } from '@madang/chat/display'
import { useTexts } from './look'
import { MenuItem, useOverlay } from './parts/overlay'
import { Section } from './parts/rows'

/** A large room notifies only of mentions by default. That does not count as muted. */
export const isSilent = (room: Room): boolean => room.notify === 'none' || room.notifyOwn === 'mentions'

export async function setSilent(room: Room, isOn: boolean): Promise<void> {
  if (isOn) await room.setNotify('none')
  else await room.setNotify(room.notifyOwn === undefined || room.notifyDefault === 'none' ? 'all' : 'default')
}

export function LeaveItem({ room, onLeft }: { room: Room; onLeft?: () => void }) {
  const t = useTexts()
  const { confirm } = useOverlay()
  const leave = () => room.leave().then(onLeft)
  return <MenuItem icon="logOut" title={t.leave} isDanger action={() => { confirm(t.leaveAsk(room.name), t.leave, leave) }} />
}

/** "Mark as read" covers the counted rooms, such as the children of a folded parent. */
export function RoomMenu({ room, title, counted }: { room: Room; title: string; counted: readonly Room[] }) {
  const t = useTexts()
  const isPinned = room.pinnedAt !== undefined
  const isMuted = isSilent(room)
  const unread = counted.filter(one => one.unread > 0 || one.markedUnread)
  return (
    <>
      <Section title={title} />
      {unread.length > 0
        ? <MenuItem icon="check" title={t.markRead} action={() => { for (const one of unread) one.markRead() }} />
        : <MenuItem icon="unread" title={t.markUnread} action={() => room.markUnread()} />}
      <MenuItem icon={isMuted ? 'bell' : 'bellOff'} title={isMuted ? t.unmute : t.mute} action={() => setSilent(room, !isMuted)} />
      <MenuItem icon="pin" title={isPinned ? t.unpin : t.pin} action={() => room.arrange({ pinned: !isPinned })} />
      <MenuItem icon="archive" title={room.archived ? t.unarchive : t.archive} action={() => room.arrange({ archived: !room.archived })} />
      {canLeave(room) && <LeaveItem room={room} />}
    </>
  )
}
