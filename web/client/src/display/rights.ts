// The rights of the user in a room. The broker decides; a client only hides the controls that it would refuse.

import type { Chat, Message, Room, Rules } from '../types/index.js'
import { isDeletedUser, isService } from './previews.js'

export interface Rights {
  /** A moderator can act on the members whose rankOf is lower. Admins rank above all roles. */
  rank: number
  canModerate: boolean
  /** Covers the settings and the roles. */
  canManage: boolean
  /** Covers single messages of others, those of a muted or banned user, and clearing the room. */
  canDeleteOthers: boolean
  canDeleteRoom: boolean
  canInvite: boolean
  /** The user is inside the room or needs no membership, neither a mute nor a freeze applies, and the peer still exists. */
  canWrite: boolean
  /** A mute applies to this user. None applies to an admin. */
  isMuted: boolean
  /** A freeze applies to this user. None applies to a moderator. */
  isFrozen: boolean
}

const roles = ['member', 'operator', 'owner']
const inviters = { members: 'member', operators: 'operator', owners: 'owner' }

/** rankOf returns 0 without a role. */
export function rankOf(role: string | undefined): number {
  return roles.indexOf(role ?? '') + 1
}

/** isInside is also true for a direct room, which has no members before its first message. */
export function isInside({ role, peer }: Room): boolean {
  return role !== undefined || peer !== undefined
}

/** rightsOf takes chat.rules. Call it again when the room or the rules change. */
export function rightsOf(room: Room, { isAdmin, values }: Rules): Rights {
  const rank = isAdmin ? roles.length + 1 : rankOf(room.role)
  const canModerate = rank >= rankOf('operator')
  const isMuted = room.muted && !isAdmin
  const isFrozen = room.frozen && !canModerate
  const canWrite =
    (isInside(room) || (room.managed && room.kind === 'public')) && !isMuted && !isFrozen && !room.peerDeleted
  const canInvite = room.managed ? isAdmin : rank >= rankOf(inviters[values.invite]) && (canModerate || canWrite)
  const canManage = rank >= rankOf('owner')
  const deletions = { canDeleteOthers: canModerate && !room.onHold, canDeleteRoom: canManage && !room.onHold }
  return { rank, canModerate, canManage, canInvite, canWrite, isMuted, isFrozen, ...deletions }
}

/**
 * canChange reports whether the user can edit and delete a message as its author. The answer changes with the time, so
 * call it when a menu opens or a key is pressed.
 */
export function canChange(chat: Pick<Chat, 'me' | 'now' | 'rules'>, room: Room, { from, seq, at }: Message): boolean {
  if (from.id !== chat.me.id || room.onHold) return false
  const { editWindow } = chat.rules.values
  return !editWindow || chat.rules.isAdmin || seq === undefined || chat.now() - at <= editWindow * 1000
}

/** canRestrict reports whether a user can mute or ban the writer of a message. The writer's role may have changed since. */
export function canRestrict(
  { canModerate, rank }: Rights,
  { from, role }: Pick<Message, 'from' | 'role'>,
  user: string,
): boolean {
  const isPerson = !isService(from) && !isDeletedUser(from)
  return canModerate && isPerson && from.id !== user && role !== 'admin' && rank > rankOf(role)
}

/** canMentionAll reports whether a new message outside a thread may mention the whole room. One-to-one rooms do not offer it. */
export function canMentionAll(room: Room, rules: Rules): boolean {
  return !room.peer && (rightsOf(room, rules).canModerate || (room.role !== undefined && room.mentionAll === 'members'))
}

/** canJoin is false in a managed room, and until the kind of the room is known. */
export function canJoin(room: Room): boolean {
  return !isInside(room) && room.kind !== undefined && !room.managed
}

/** isClosed reports whether a managed room is frozen, as after the end of its order or stream. */
export function isClosed({ managed, frozen }: Pick<Room, 'managed' | 'frozen'>): boolean {
  return managed && frozen
}

/** canLeave is false in a direct room, and in a managed room, whose members the backend sets. */
export function canLeave({ role, peer, managed }: Room): boolean {
  return role !== undefined && !peer && !managed
}

/** excessOf returns by how many characters a text is above the room's limit, or 0. The broker counts code points. */
export function excessOf(text: string, { maxLength = Infinity }: Pick<Room, 'maxLength'>): number {
  return text.length > maxLength ? Math.max(0, Array.from(text).length - maxLength) : 0
}

/** AccountRights are the rights of the user outside of rooms. */
export interface AccountRights {
  canCreateRooms: boolean
  canStartDirect: boolean
  canFindUsers: boolean
  canRequestContacts: boolean
  /** Covers the user's name and picture. */
  canEditProfile: boolean
  canDeleteAccount: boolean
}

/** accountRightsOf takes chat.rules. Call it again when the rules change. */
export function accountRightsOf({ isAdmin, backendOnly, values }: Rules): AccountRights {
  const isFree = isAdmin || !backendOnly
  return {
    canCreateRooms: isAdmin || (isFree && values.createRooms === 'all'),
    canStartDirect: isFree,
    canFindUsers: isAdmin || (isFree && values.findUsers !== 'none'),
    canRequestContacts: isFree,
    canEditProfile: isFree,
    canDeleteAccount: isFree,
  }
}

/** canStop reports whether a user is the writer or the asker of a message that grows. Moderators can stop it too. */
export function canStop(room: Room, message: Message, question: Message | undefined, user: string): boolean {
  return room.peer !== undefined || message.from.id === user || question?.from.id === user
}
