// Describes users, rooms, messages, times and problems in words. Other users can put any JSON into a message.

import type { Message, MessageFile, Problem, Room, User } from '@madang/chat'
import { causeOf, cut as cutText, headingOf, isDeletedUser, isService, isTooLargeToShow, isVoiceNote, kindOfType, previewOfRoom, textOfData } from '@madang/chat/display'
import type { Texts } from './texts/en'

export const longestText = 4000 // characters that a bubble shows; a copy has all
const dayLength = 86_400_000 // ms

/** entryOf looks up a key that comes from the network, and so may be "constructor". */
function entryOf<T>(table: Record<string, T>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined
}

export function nameOf(user: User, t: Texts): string {
  if (isDeletedUser(user)) return t.deletedUser
  return isService(user) ? user.name.replace(/^svc~/, '') : user.name
}

/** isAccount is false for guests, services and deleted users. Nobody can write to them or block them. */
export const isAccount = (user: User): boolean => !user.id.includes('~')

export function titleOf({ peer, peerDeleted, name }: Room, me: string, t: Texts): string {
  if (!peer) return name
  if (peerDeleted) return t.deletedUser
  return peer.id === me ? t.savedMessages : nameOf(peer, t)
}

/** subjectOf returns the name of a managed room whose title is its peer. */
export const subjectOf = (room: Room): string => room.managed ? headingOf(room).subject ?? '' : ''

export const cut = (text: string, length: number): string => cutText(text, length, '…')

export const oneLine = (text: string): string => cut(text, 200).replace(/\s+/g, ' ').trim()

export const textOf = ({ data, encoding }: Message): string | undefined => encoding ? undefined : textOfData(data)

/** isPicture leaves out AVIF, which older phones cannot decode. */
export const isPicture = (file: MessageFile): boolean => kindOfType(file.type) === 'picture' && file.type !== 'image/avif' && !isTooLargeToShow(file)

/** summaryOf returns one line that stands for a message. */
export function summaryOf(message: Message, t: Texts): string {
  if (message.deleted) return t.deletedMessage
  const { files } = message
  const text = oneLine(textOf(message) ?? '')
  if (text) return text
  if (files.length === 0) return t.unknownMessage
  if (isVoiceNote(message)) return t.voiceNote
  return files.every(isPicture) ? t.pictures(files.length) : t.files(files.length)
}

/** lastLineOf describes the newest message of a room. isBlocked is about its writer. */
export function lastLineOf(room: Room, me: string, isBlocked: boolean, t: Texts): string {
  const preview = previewOfRoom(room)
  if (!preview) return ''
  const { text, file, writer } = preview
  const standIn = file === 'picture' ? t.pictures(1) : file ? t.files(1) : t.message
  const line = oneLine(text) || (preview.isVoiceNote ? t.voiceNote : standIn)
  if (!writer || (room.peer && !isService(writer))) return line
  return isBlocked ? t.blockedMessage : t.said(writer.id === me ? t.you : nameOf(writer, t), line)
}

/** sentenceOf describes an event. In a managed room it does not name the backend. */
export function sentenceOf({ event, from }: Message, others: number, t: Texts, isManaged = false): string {
  const type = event?.type ?? ''
  const user = nameOf(event?.user ?? from, t)
  if (isManaged && isService(from) && type !== 'restored') {
    if (type === 'invited') return t.events.joined(user, user, others)
    if (type === 'removed') return t.events.left(user)
    return entryOf<(user: string) => string>(t.backendEvents, type)?.(user) ?? t.otherEvent
  }
  type Describe = (by: string, user: string, others: number) => string
  const describe = entryOf<Describe>(t.events, type) ?? entryOf<Describe>(t.backendEvents, type)
  return describe?.(nameOf(from, t), user, others) ?? t.otherEvent
}

/** dayOf numbers the days of the phone's time zone. */
const dayOf = (at: number): number => Math.floor((at - new Date(at).getTimezoneOffset() * 60_000) / dayLength)

export const today = (): number => dayOf(Date.now())

/** whenOf returns the time for a moment of today, and else its day. */
export function whenOf(at: number, t: Texts): string {
  const [date, now] = [new Date(at), new Date()]
  const age = today() - dayOf(at)
  if (age === 0) return t.time(date)
  return age === 1 ? t.yesterday : t.shortDate(date, date.getFullYear() !== now.getFullYear())
}

export function presenceOf(online: boolean | undefined, lastActiveAt: number | undefined, t: Texts): string {
  if (online) return t.online
  return lastActiveAt ? t.lastSeen(whenOf(lastActiveAt, t)) : ''
}

/** explain returns the reason of a failure for the user. It never shows the broker's own text, which is English. */
export function explain(thrown: unknown, t: Texts): string {
  const { code, title, mayHaveEffect } = (thrown ?? {}) as Partial<Problem>
  if (typeof code !== 'string') return t.otherProblem
  if (mayHaveEffect) return t.answerLost
  const cause = causeOf({ code, title })
  if (!cause) return entryOf(t.problems, code) ?? t.otherProblem
  const text = { ...t, ...t.cause }[cause.name]
  return typeof text === 'string' ? text : text(cause.length)
}
