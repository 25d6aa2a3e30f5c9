// What the panel reads from a conversation to decide its next step.
import type { Message, Room } from '@madang/chat'
import type { Contact, DeskInfo, Status } from '../wire'
import type { Visit } from './visit'

export interface Props {
  visit: Visit
  room: Room
  info: DeskInfo | undefined
  status: Status | undefined
}

// lastOf returns the newest message of a type that is stored or on its way, if it follows the given seq.
export function lastOf(room: Room, type: string, after = 0) {
  return room.messages.findLast(
    message => message.type === type && message.status !== 'refused' && (message.seq ?? Infinity) > after,
  )
}

export const hasCode = (message: Message | undefined) =>
  message?.type === 'contact' && (message.data as Contact | undefined)?.code !== undefined

// isUnattended reports whether the visitor may leave before an answer comes.
export const isUnattended = (info: DeskInfo, status: Status | undefined) =>
  (!status || status.status === 'waiting') && (!info.open || status?.delayed === true)
