// What the parts of one live chat share.
import type { Chat, Events, Room } from '@madang/chat'
import { rightsOf, type Rights } from '@madang/chat/display'
import type { CdnRoom, LiveFeed } from '@madang/chat/live'
import { useChanges, useValue } from '../../ui/live'
import { isGuestId } from '../../ui/names'

// A connection and a CDN both provide these.
type ChatField = 'me' | 'status' | 'now' | 'userChanges' | 'verifying'
type RoomSetting = 'frozen' | 'slowMode' | 'minLevel' | 'noRepeats' | 'maxLength'
type RoomField = 'id' | 'on' | 'viewers' | 'pinned' | 'muted' | 'mutedUntil' | 'muteReason' | RoomSetting
export type ViewerChat = Pick<Chat, ChatField> & Events<{ change: void }>
export type ViewerRoom = Pick<CdnRoom, RoomField | 'cheer' | 'report'>

export interface Connected {
  chat: Chat
  room: Room
}

export interface Scene {
  chat: ViewerChat
  room: ViewerRoom
  feed: LiveFeed
  // Only a connected user can moderate.
  connected: Connected | undefined
  // Connected staff have it too, because only it counts the viewers behind the CDN.
  cdnRoom: CdnRoom | undefined
  // The chat is a guest's, because the viewer's own cannot log in yet.
  isStandIn: boolean
}

export const isGuest = ({ me, status }: ViewerChat): boolean => isGuestId(me.id) || status === 'logged-out'

// isUser is false for a guest, and until the chat knows who has connected.
export const isUser = (chat: ViewerChat): boolean => chat.me.id !== '' && !isGuest(chat)

type ViewerRights = Pick<Rights, 'canModerate' | 'canDeleteOthers' | 'isMuted' | 'isFrozen'>

// useRights returns nothing for a guest, who so makes no calls for them.
export function useRights({ chat, room, connected }: Scene): ViewerRights | undefined {
  const hasUser = useValue(chat, () => isUser(chat))
  const rules = hasUser ? connected?.chat.rules : undefined
  useChanges(rules ?? null)
  useValue(room, () =>
    JSON.stringify([
      room.frozen,
      isUser(chat) && [connected?.room.role, connected?.room.onHold, room.muted, room.mutedUntil, room.muteReason],
    ]),
  )
  if (connected && rules) return rightsOf(connected.room, rules)
  if (!hasUser) return undefined
  return { canModerate: false, canDeleteOthers: false, isMuted: room.muted, isFrozen: room.frozen }
}
