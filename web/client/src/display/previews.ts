// What a message says in short. Other users can put any JSON into its data.

import type { Chat, Message, MessageFile, Room, User } from '../types/index.js'

export type FileKind = 'picture' | 'video' | 'audio' | 'file'

export interface RoomPreview {
  text: string
  type: string
  /** The kind of the first file. */
  file: FileKind | undefined
  /** Set if the message is a voice note. */
  isVoiceNote?: true
  /** Left out if the writer is the room's peer, since the title has that name. */
  writer: User | undefined
}

const maxPixels = 50e6

/** textOfData returns the text in the data of a message, also of one with a type of another app. */
export function textOfData(data: unknown): string | undefined {
  const text = typeof data === 'string' ? data : (data as { text?: unknown } | null | undefined)?.text
  return typeof text === 'string' ? text : undefined
}

/** cut returns the start of a text, and splits no surrogate pair. It appends the ending if it has left something out. */
export function cut(text: string, length: number, ending?: string): string {
  return text.length <= length ? text : text.slice(0, length).replace(/[\ud800-\udbff]$/, '') + (ending ?? '')
}

/** firstLines returns the start of a text that a folded message shows. Short lines make a high message of few characters. */
export function firstLines(text: string, count = 30): string {
  const lineBreak = /\r\n|[\n\v\f\r\u0085\u2028\u2029]/g
  let found: RegExpExecArray | null = null
  for (let i = 0; i < count; i++) {
    found = lineBreak.exec(text)
    if (!found) return text
  }
  return lineBreak.lastIndex < text.length ? text.slice(0, found?.index) : text
}

/** isDeletedUser reports whether the account was deleted. */
export function isDeletedUser({ id }: Pick<User, 'id'>): boolean {
  return id === 'deleted~'
}

/** isService reports whether a writer is a program with an API key, such as the app's backend. No person can have such an id. */
export function isService({ id }: Pick<User, 'id'>): boolean {
  return id.startsWith('svc~')
}

/** headingOf names a room in a list or a header. A managed room with a peer has the peer as its title, and its own name as the subject. */
export function headingOf({ name, peer }: Pick<Room, 'name' | 'peer'>): { title: string; subject: string | undefined } {
  const title = peer?.name ?? name
  return { title, subject: name === title ? undefined : name }
}

/** partnerOf returns the peer of a room, unless that is the user `me` or a deleted account. Only such a peer has a profile and presence. */
export function partnerOf({ peer, peerDeleted }: Pick<Room, 'peer' | 'peerDeleted'>, me: string): User | undefined {
  return peerDeleted || peer?.id === me ? undefined : peer
}

/** kindOfType returns picture, video, audio or file for the media type of a file. */
export function kindOfType(type: string): FileKind {
  if (/^image\/(jpeg|png|gif|webp|avif)$/.test(type)) return 'picture'
  if (/^video\/(mp4|webm|quicktime|ogg)$/.test(type)) return 'video'
  return type.startsWith('audio/') ? 'audio' : 'file'
}

const isVoice = (type: string, firstFile = '') => type === 'voice' && kindOfType(firstFile) === 'audio'

/** isVoiceNote reports whether a message has the type voice, and audio as its first file. */
export function isVoiceNote({ type, files }: Pick<Message, 'type' | 'files'>): boolean {
  return isVoice(type, files[0]?.type)
}

/** isForwarded reports whether the writer has marked a message as a copy of another one. */
export function isForwarded({ meta, deleted }: Pick<Message, 'meta' | 'deleted'>): boolean {
  return !deleted && meta?.['forwarded'] === true
}

/** isTooLargeToShow reports whether a picture has no thumbnail, and more than the 50 megapixels that a device should decode. */
export function isTooLargeToShow({ width = 0, height = 0, thumb }: MessageFile): boolean {
  return !thumb && width * height > maxPixels
}

/** previewOfRoom describes the newest message for a list of rooms. */
export function previewOfRoom({ last, peer, managed }: Room): RoomPreview | undefined {
  if (!last) return undefined
  const { text, type = 'text', file, from } = last
  const isPeers = peer && (from.id === peer.id || (isDeletedUser(from) && !managed))
  const preview = { text, type, file: file ? kindOfType(file) : undefined, writer: isPeers ? undefined : from }
  return isVoice(type, file) ? { ...preview, isVoiceNote: true } : preview
}

/** badgeOf returns the number for an icon. It leaves out hidden rooms, since the list has no row in which to read them. */
export function badgeOf({ rooms, badge }: Pick<Chat, 'rooms' | 'badge'>): number {
  return Math.max(0, badge - rooms.reduce((sum, room) => sum + (room.hidden ? room.badge : 0), 0))
}
