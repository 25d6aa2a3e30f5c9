// The rights of the user in a room. The broker decides; the screens only hide the controls that it would refuse.

import type { Room, Rules } from '@madang/chat'

export const canModerate = ({ role }: Room): boolean => role === 'owner' || role === 'operator'

/** A direct room has no members before its first message. */
export const isInside = ({ role, peer }: Room): boolean => role !== undefined || peer !== undefined

export const canWrite = (room: Room): boolean => isInside(room) && !room.muted && (!room.frozen || canModerate(room))

export function canInvite(room: Room, { isAdmin, values }: Rules): boolean {
  return isAdmin || { members: canWrite(room), operators: canModerate(room), owners: room.role === 'owner' }[values.invite]
}
