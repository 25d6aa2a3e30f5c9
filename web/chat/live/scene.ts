// What the parts of one live chat share.
import type { Chat, Room } from '@madang/chat'
import { rightsOf, type Rights } from '@madang/chat/display'
import type { LiveFeed } from '@madang/chat/live'
import { useChanges, useValue } from '../../ui/live'
import { isGuestId } from '../../ui/names'

export interface Scene {
  chat: Chat
  room: Room
  feed: LiveFeed
}

export const isGuest = ({ me, status }: Chat): boolean => isGuestId(me.id) || status === 'logged-out'

// isUser is false for a guest, and until the chat knows who has connected.
export const isUser = (chat: Chat): boolean => chat.me.id !== '' && !isGuest(chat)

// useRights returns nothing for a guest, who so makes no calls for them.
export function useRights({ chat, room }: Scene): Rights | undefined {
  const rules = useValue(chat, () => isUser(chat)) ? chat.rules : null
  useChanges(rules)
  useValue(room, () => JSON.stringify([room.role, room.frozen, isUser(chat) && [room.muted, room.mutedUntil]]))
  return rules ? rightsOf(room, rules) : undefined
}
