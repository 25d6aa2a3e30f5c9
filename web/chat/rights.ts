import type { Chat, Room } from '@madang/chat'
import { rightsOf, type Rights } from '@madang/chat/display'
import { useChanges } from '../ui/live'

// useRights follows the user's rights in a room. An older node has no threads, no choices for a room, and no lists of banned or muted users.
export function useRights(chat: Chat, room: Room): Rights & { isOlderNode: boolean } {
  useChanges(room)
  useChanges(chat.rules)
  return { ...rightsOf(room, chat.rules), isOlderNode: chat.rules.problem?.code === 'unsupported' }
}
