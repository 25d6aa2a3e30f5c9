// One line that stands for a message, in lists and notifications.
import type { Room } from '@madang/chat'
import { nameOf } from '../ui/content'
import { kindOfType } from '../ui/files/kinds'
import { parseMarkdown, type Part } from '../ui/markdown'
import type { Texts } from './texts'

function flatten(part: Part): string {
  if (typeof part === 'string') return part
  if ('text' in part) return part.kind === 'pre' ? ` ${part.text} ` : part.text
  if (part.kind === 'link') return part.label.map(flatten).join('') || part.address
  const text = part.parts.map(flatten).join('')
  return ['strong', 'em', 's'].includes(part.kind) ? text : ` ${text} `
}

// plainLine returns a text without its Markdown marks and line breaks.
export const plainLine = (text: string): string => parseMarkdown(text).map(flatten).join('').replace(/[ \t\r\n]+/g, ' ').trim()

// lastLine describes the newest message of a room. A message without text is named by its file or its type.
export function lastLine({ last, peer }: Room, me: string, t: Texts): string {
  if (!last) return ''
  const type = last.type ?? 'text'
  const kinds: Record<string, string> = t.list.kinds
  const file = last.file && t.files.label(kindOfType(last.file), 1)
  const line = plainLine(last.text) || file || (Object.hasOwn(kinds, type) ? kinds[type] : undefined) || t.list.otherKind
  if (last.from.id === me) return peer?.id === me ? line : t.said(t.you, line)
  return peer ? line : t.said(nameOf(last.from, t), line)
}
