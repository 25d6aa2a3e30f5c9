// What a message says, as plain text.
import type { Message, User } from '@madang/chat'
import { cut, isDeletedUser, isService, isVoiceNote, orderPhoneNumbers, textOfData } from '@madang/chat/display'
import { labelOf } from './files/kinds'
import type { Texts } from './texts'
import { directionOf } from './texts/own'

// textOf returns the text of a message or an announcement, also of one with a type of another app.
export function textOf(message: Message, t: Texts): string {
  if (message.deleted) return t.deletedMessage
  if (message.encoding) return t.unknownMessage(message.type)
  const data: unknown = message.event ? (message.data as { announcement?: unknown } | null)?.announcement : message.data
  return textOfData(data) ?? (message.files.length > 0 ? '' : t.unknownMessage(message.event?.type ?? message.type))
}

// summaryOf also has words for files without a caption.
export function summaryOf(message: Message, t: Texts): string {
  const text = textOf(message, t)
  if (text || message.files.length === 0) return text
  return isVoiceNote(message) ? t.voiceNote : labelOf(message.files, t)
}

// canForward is false for a message that expires or still grows, and for one with neither text nor files.
export function canForward({ data, files, deleted, encoding, expiresAt, stream }: Message): boolean {
  return !deleted && !encoding && expiresAt === undefined && stream !== 'open' && (files.length > 0 || !!textOfData(data))
}

// inReadingOrder keeps the order of phone numbers in a name or a preview.
export const inReadingOrder = (text: string, t: Texts): string => orderPhoneNumbers(text, directionOf(t.code) === 'rtl')

export function nameOf(user: User, t: Texts): string {
  if (isDeletedUser(user)) return t.deletedUser
  if (user.name.startsWith('agent~')) return t.agent // the alias that visitors get
  return isService(user) ? user.name.replace(/^svc~/, '') : inReadingOrder(user.name, t)
}

// previewOf returns the start of a message, for places that show one line of it.
export const previewOf = (message: Message, t: Texts): string => inReadingOrder(cut(summaryOf(message, t), 300), t)

// mayHaveMarks reports whether a text can have Markdown. It is cheaper than reading that.
export const mayHaveMarks = (text: string): boolean => /[*_~`[>\\|]|^ *(?:-|#+\s|\d+[.)]\s)/m.test(text)

// languageOf returns the language of a text by its letters, for line breaks and screen readers. Korean breaks lines between words,
// Japanese and Chinese between any letters.
export function languageOf(text: string): string | undefined {
  if (/\p{Script=Hangul}/u.test(text)) return 'ko'
  if (/[\p{Script=Hiragana}\p{Script=Katakana}]/u.test(text)) return 'ja'
  return /\p{Script=Han}/u.test(text) ? 'zh' : undefined
}

const onlyEmoji = /^(?:\p{Extended_Pictographic}(?:\ufe0f|\p{Emoji_Modifier}|\u200d\p{Extended_Pictographic})*\s*){1,3}$/u

export const isOnlyEmoji = (text: string): boolean => text.length < 100 && onlyEmoji.test(text)
