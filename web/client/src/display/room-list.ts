// The order of a list of rooms, in which children stand below their parent.

import type { Chat, Room } from '../types/index.js'

/** RoomGroup is a room with the children that stand below it, sorted by name. */
export interface RoomGroup {
  room: Room
  children: Room[]
}

export interface RoomCounts {
  unread: number
  mentions: number
  markedUnread: boolean
  /** One of the unread messages is in a room that notifies of all messages. */
  notifiesUnread: boolean
  /** One of the mentions or marks is in a room that is not muted. */
  notifiesMentions: boolean
}

/**
 * sectionsOf takes chat.rooms and leaves out hidden rooms. Pinned rooms come first, and the others follow the newest
 * message of their group. An archived parent takes its children along. A child stands alone if it is pinned, if only
 * the child is archived, or if its parent is hidden or missing.
 */
export function sectionsOf(rooms: readonly Room[]): { active: RoomGroup[]; archived: RoomGroup[] } {
  const shown = new Map(rooms.filter(room => !room.hidden).map(room => [room.id, room]))
  const groups = new Map<Room, RoomGroup>()
  for (const room of shown.values()) {
    const parent = shown.get(room.parent ?? '')
    const head = parent && room.pinnedAt === undefined && (parent.archived || !room.archived) ? parent : room
    const group = groups.get(head) ?? { room: head, children: [] }
    groups.set(head, group)
    if (head !== room) group.children.push(room)
  }
  const all = [...groups.values()].sort((a, b) => (b.room.pinnedAt ?? 0) - (a.room.pinnedAt ?? 0))
  for (const { children } of all) children.sort((a, b) => a.name.localeCompare(b.name) || a.id.localeCompare(b.id))
  return { active: all.filter(({ room }) => !room.archived), archived: all.filter(({ room }) => room.archived) }
}

/** countsOf sums the counts of the rooms for which a row stands, such as a folded parent and its children. */
export function countsOf(rooms: readonly Room[]): RoomCounts {
  return {
    unread: rooms.reduce((sum, room) => sum + room.unread, 0),
    mentions: rooms.reduce((sum, room) => sum + room.mentions, 0),
    markedUnread: rooms.some(room => room.markedUnread),
    notifiesUnread: rooms.some(room => room.unread > 0 && room.notify === 'all'),
    notifiesMentions: rooms.some(room => (room.mentions > 0 || room.markedUnread) && room.notify !== 'none'),
  }
}

/** parentNameOf returns undefined unless the room has a parent that is in the user's list. */
export function parentNameOf(chat: Pick<Chat, 'room'>, { parent }: Pick<Room, 'parent'>): string | undefined {
  const room = parent === undefined ? undefined : chat.room(parent)
  return room?.role ? room.name : undefined
}

const folds = new WeakMap<object, Map<string, boolean>>() // by chat, then by user and room; chat.local may be unavailable

function foldsOf(chat: object): Map<string, boolean> {
  const known = folds.get(chat) ?? new Map<string, boolean>()
  folds.set(chat, known)
  return known
}

/** isFolded reports whether the user has folded a parent on this device. */
export function isFolded(chat: Pick<Chat, 'me' | 'local'>, room: string): boolean {
  const key = `${chat.me.id}/${room}`
  const isOn = foldsOf(chat).get(key) ?? chat.local.get(`folded:${room}`) === true
  foldsOf(chat).set(key, isOn)
  return isOn
}

/** setFolded saves the choice in chat.local. It emits no event, so render the list again. */
export function setFolded(chat: Pick<Chat, 'me' | 'local'>, room: string, isOn: boolean): void {
  foldsOf(chat).set(`${chat.me.id}/${room}`, isOn)
  if (isOn) chat.local.set(`folded:${room}`, true)
  else chat.local.remove(`folded:${room}`)
}
