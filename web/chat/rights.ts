// The rights of the user in a room. The node decides; the page only hides the controls that would be refused.
import type { Chat, Room } from '@madang/chat'
import { useChanges } from '../ui/live'

const ranks: Record<string, number> = { member: 1, operator: 2, owner: 3 }
const adminRank = 4

export const rankOf = (role: string | undefined): number => ranks[role ?? ''] ?? 0

export interface Rights {
  rank: number
  canModerate: boolean
  canManage: boolean // settings, roles and the deletion of the room
  canInvite: boolean
  isOlderNode: boolean // it has no threads, no choices for a room, and no lists of banned or muted users
}

export function useRights(chat: Chat, room: Room): Rights {
  useChanges(room)
  useChanges(chat.rules)
  const { isAdmin, values, problem } = chat.rules
  const rank = isAdmin ? adminRank : rankOf(room.role)
  const canModerate = rank >= rankOf('operator')
  const inviter = { members: 'member', operators: 'operator', owners: 'owner' }[values.invite]
  return {
    rank,
    canModerate,
    canManage: rank >= rankOf('owner'),
    canInvite: rank >= rankOf(inviter) && (canModerate || !(room.frozen || room.muted)),
    isOlderNode: problem?.code === 'unsupported',
  }
}
