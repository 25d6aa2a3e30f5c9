import type { Chat, Room } from '@madang/chat'
import { accountRightsOf, rightsOf, type AccountRights, type Rights } from '@madang/chat/display'
import { useChanges } from '../ui/live'
import { useApp } from './context'

// useRights follows the user's rights in a room.
export function useRights(chat: Chat, room: Room): Rights {
  useChanges(room)
  useChanges(chat.rules)
  return rightsOf(room, chat.rules)
}

// useOffers returns what the app offers outside of rooms: what the node allows, and the embedding page has not hidden.
// An embedded app offers nothing while the rules load, since their defaults seldom apply there.
export function useOffers(chat: Chat): Omit<AccountRights, 'canDeleteAccount'> {
  const { host, session } = useApp()
  const rules = session.isGuest.value ? null : chat.rules
  useChanges(rules)
  const rights = rules && !(session.isHosted.value && rules.status === 'loading') ? accountRightsOf(rules) : undefined
  const hasNewRooms = host.shows('new-rooms')
  return {
    canStartDirect: hasNewRooms && !!rights?.canStartDirect,
    canCreateRooms: hasNewRooms && !!rights?.canCreateRooms,
    canFindUsers: hasNewRooms && !!rights?.canFindUsers,
    canRequestContacts: host.shows('contacts') && !!rights?.canRequestContacts,
    canEditProfile: host.shows('profile') && !!rights?.canEditProfile,
  }
}
