// The order of the list of rooms.
import type { Chat, Room } from '@madang/chat'

// sectionsOf leaves out hidden rooms. Pinned rooms come first, and the room that was pinned last is at the top.
export function sectionsOf(chat: Chat): { active: Room[]; archived: Room[] } {
  const shown = chat.rooms.filter(room => !room.hidden).sort((a, b) => (b.pinnedAt ?? 0) - (a.pinnedAt ?? 0))
  return { active: shown.filter(room => !room.archived), archived: shown.filter(room => room.archived) }
}
