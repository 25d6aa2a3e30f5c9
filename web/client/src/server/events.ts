// The events of docs/build/webhooks.md.
import type { Message, Sender } from '../api/types.js'
import type { ReportReason } from '../types/index.js'

/** WebhookEvent is one of the events in WebhookData. Newer brokers may send other types, so ignore those that you do not know. */
export type WebhookEvent = {
  [Type in keyof WebhookData]: {
    /** The same for each repeat of the event. */
    id: string
    type: Type
    /** In the format of RFC 3339. */
    timestamp: string
    /** Missing in a feed.gap that concerns all namespaces. */
    namespace?: string
    data: WebhookData[Type]
  }
}[keyof WebhookData]

/** WebhookData has the data of each type of event. */
export interface WebhookData {
  'message.created': Message
  'message.edited': Change
  'message.deleted': Change
  'message.reaction': Change
  'message.reported': { room: string; seq: number; ts: number; reason: ReportReason; count: number }
  'message.offline': { user: string; devices: { device: string; provider: string; token: string }[]; message: Message; email?: string }
  'message.before_send': Unsent
  'member.joined': SystemEntry
  'member.left': SystemEntry
  'member.invited': SystemEntry
  'member.removed': SystemEntry
  'member.banned': SystemEntry
  'member.unbanned': SystemEntry
  'member.muted': SystemEntry
  'member.unmuted': SystemEntry
  'member.role': SystemEntry
  'room.created': RoomSettings
  'room.updated': RoomSettings
  'room.deleted': RoomChange
  'room.frozen': SystemEntry
  'room.unfrozen': SystemEntry
  'room.slow': SystemEntry
  'room.min_level': SystemEntry
  'room.no_repeats': SystemEntry
  'room.cleared': SystemEntry
  'room.pinned': SystemEntry
  'room.unpinned': SystemEntry
  'room.announced': SystemEntry
  'room.restored': SystemEntry
  'feed.gap': { reason: 'retention'; from: number; to: number } | { reason: 'removed'; room: string; seq: number }
  'user.online': { user: string }
  'user.offline': { user: string }
  'user.unread': { user: string; rooms: UnreadRoom[] }
  'user.sync': { online: string[]; page: number; last: boolean }
}

/** Change is an entry that changes the message in target. */
interface Change extends Message {
  target: number
}

/** SystemEntry is an event in the log of a room. Its "from" caused it, and data.user names another user whom it concerns. */
interface SystemEntry extends Message {
  data: { event: string; user?: string; [field: string]: any }
}

/** Unsent is a message that the broker has not stored yet. */
interface Unsent extends Pick<Message, 'room' | 'type' | 'cid' | 'data' | 'target' | 'reply_to' | 'thread' | 'mentions' | 'meta' | 'ttl'> {
  from: Pick<Sender, 'user' | 'name' | 'device'> & { guest?: true }
}

/** UnreadRoom is a room in a reminder. */
interface UnreadRoom {
  room: string
  /** Empty if the room has no name, as a direct room. */
  name: string
  unread: number
  mentions: number
  /** The newest unread message that notifies the user. Its text is a preview of at most 200 characters, without Markdown. */
  last: { seq: number; ts: number; type: string; from: { user: string; name?: string }; text: string }
}

interface RoomChange {
  room: string
  ts: number
  by?: string
}

interface RoomSettings extends RoomChange {
  kind: 'public' | 'private' | 'direct'
  name: string
  guest: 'none' | 'read' | 'write'
  attributes?: Record<string, any>
}
