// The name and picture of a room. The user's room with themselves has its own.
import type { Chat, Room } from '@madang/chat'
import { headingOf, parentNameOf } from '@madang/chat/display'
import { pictureOf, RoomAvatar } from '../ui/avatar'
import { inReadingOrder } from '../ui/content'
import { Icon } from '../ui/icons'
import { useChanges } from '../ui/live'
import type { Texts } from './texts'

export const isSavedMessages = (chat: Chat, room: Room): boolean => room.peer?.id === chat.me.id

export const titleOf = (chat: Chat, room: Room, t: Texts): string => (
  isSavedMessages(chat, room) ? t.savedMessages : room.peerDeleted ? t.deletedUser : inReadingOrder(headingOf(room).title, t)
)

// fullTitleOf adds the name of a managed room to that of its peer, or that of a parent to that of its child, for places with one line.
export const fullTitleOf = (chat: Chat, room: Room, t: Texts): string => (
  [titleOf(chat, room, t), headingOf(room).subject ?? parentNameOf(chat, room)].filter(Boolean).join(' · ')
)

export function RoomPicture({ chat, room, online = false, small = false }: { chat: Chat; room: Room; online?: boolean; small?: boolean }) {
  useChanges(room)
  const icon = isSavedMessages(chat, room) ? 'bookmark' : room.peerDeleted && 'person'
  if (icon) return <span class={`avatar colour-1${small ? ' avatar-small' : ''}`}><Icon name={icon} /></span>
  return <RoomAvatar key={[room.name, pictureOf(room), room.peer?.name, room.peer?.avatar].join()} room={room} online={online} small={small} />
}

export function topicOf(room: Room): string {
  const topic: unknown = room.attributes['topic']
  return typeof topic === 'string' ? topic : ''
}
