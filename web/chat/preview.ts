// One line that stands for a message, in lists and notifications.
import type { Broadcast, Room } from '@madang/chat'
import { previewOfRoom, textOfData } from '@madang/chat/display'
import { inReadingOrder, nameOf } from '../ui/content'
import { parseMarkdown, type Part } from '../ui/markdown'
import type { Texts } from './texts'

function flatten(part: Part): string {
  if (typeof part === 'string') return part
  if (part.kind === 'hr') return ' '
  if ('text' in part) return part.kind === 'pre' ? ` ${part.text} ` : part.text
  if (part.kind === 'link') return part.label.map(flatten).join('') || part.address
  const text = part.parts.map(flatten).join('')
  return ['strong', 'em', 's'].includes(part.kind) ? text : ` ${text} `
}

// plainLine returns a text without its Markdown marks and line breaks.
export const plainLine = (text: string): string => parseMarkdown(text).map(flatten).join('').replace(/[ \t\r\n]+/g, ' ').trim()

// lastLine describes the newest message of a room. A message without text is named by its file or its type.
export function lastLine(room: Room, me: string, t: Texts): string {
  const preview = previewOfRoom(room)
  if (!preview) return ''
  const { text, type, file, isVoiceNote, writer } = preview
  const kinds: Record<string, string> = t.list.kinds
  const fileLabel = isVoiceNote ? t.voiceNote : file && t.files.label(file, 1)
  const line = inReadingOrder(plainLine(text), t) || fileLabel || (Object.hasOwn(kinds, type) ? kinds[type] : undefined) || t.list.otherKind
  return writer ? t.said(writer.id === me ? t.you : nameOf(writer, t), line) : line
}

// textOfBroadcast returns an empty text for a broadcast that is meant for programs.
export const textOfBroadcast = ({ data }: Broadcast): string => textOfData(data) ?? ''
