// What a message says, as text and as it is shown.
import type { Message } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import type { Texts } from './texts'

// textOf returns the text of a message, also of one with a type of another app.
export function textOf(message: Message, t: Texts): string {
  if (message.deleted) return t.deletedMessage
  const data: unknown = message.data
  if (typeof data === 'string') return data
  const text = (data as { text?: unknown } | null)?.text
  return typeof text === 'string' ? text : t.unknownMessage(message.type)
}

// An address ends before a letter that addresses do not contain, so Korean particles can follow it.
const address = /https?:\/\/[!-~]+/g
const afterAddress = /[.,;:!?'")\]}]+$/

// Content shows text with links and with the names of mentioned people.
export function Content({ text, mentions }: { text: string; mentions: readonly string[] }) {
  const parts: ComponentChildren[] = []
  let end = 0
  for (const match of text.matchAll(address)) {
    const link = match[0].replace(afterAddress, '')
    parts.push(...withMentions(text.slice(end, match.index), mentions))
    parts.push(<a href={link} target="_blank" rel="noopener noreferrer">{link}</a>)
    end = match.index + link.length
  }
  parts.push(...withMentions(text.slice(end), mentions))
  return <>{parts}</>
}

// mentionOf returns the name as it stands in a text. Its spaces do not end it.
export const mentionOf = (name: string): string => `@${name.replaceAll(' ', '\u00a0')}`

function withMentions(text: string, mentions: readonly string[]): ComponentChildren[] {
  if (!mentions.length) return [text]
  return text.split(/(@[^ \n\t@]+)/).map((part, i) => i % 2 ? <b class="mention">{part}</b> : part)
}

// languageOf returns the language of a text by its letters, for line breaks and screen readers. Korean breaks lines between words,
// Japanese and Chinese between any letters.
export function languageOf(text: string): string | undefined {
  if (/\p{Script=Hangul}/u.test(text)) return 'ko'
  if (/[\p{Script=Hiragana}\p{Script=Katakana}]/u.test(text)) return 'ja'
  return /\p{Script=Han}/u.test(text) ? 'zh' : undefined
}

const onlyEmoji = /^(?:\p{Extended_Pictographic}(?:\ufe0f|\p{Emoji_Modifier}|\u200d\p{Extended_Pictographic})*\s*){1,3}$/u

export const isOnlyEmoji = (text: string): boolean => onlyEmoji.test(text)
