// The unread counts that the app reports to the page's title or to the host of an element.
import type { Chat } from '@madang/chat'
import { badgeOf } from '@madang/chat/display'

// badge respects the user's choices for each room; the other counts do not.
export interface Unread { badge: number; unread: number; rooms: Record<string, number> }

function count(chat: Chat | null, onlyRoom: string): Unread {
  if (!chat || chat.verifying || chat.status === 'logged-out') return { badge: 0, unread: 0, rooms: {} }
  const rooms = chat.rooms.filter(room => room.unread > 0 && (!onlyRoom || room.id === onlyRoom))
  return {
    badge: onlyRoom ? chat.room(onlyRoom).badge : badgeOf(chat),
    unread: onlyRoom ? rooms[0]?.unread ?? 0 : chat.unread,
    rooms: Object.fromEntries(rooms.map(room => [room.id, room.unread])),
  }
}

// watchUnread reports the counts now and after each change of them. It returns a function that stops.
export function watchUnread(chat: Chat | null, onlyRoom: string, report: (counts: Unread) => void): (() => void) | undefined {
  let last = ''
  const check = () => {
    const counts = count(chat, onlyRoom)
    const text = JSON.stringify(counts)
    if (text === last) return
    last = text
    report(counts)
  }
  check()
  return chat?.on('change', check)
}
