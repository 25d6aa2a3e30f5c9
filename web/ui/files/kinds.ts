// How a file is shown and named.
import type { MessageFile } from '@madang/chat'
import { isTooLargeToShow, kindOfType, type FileKind } from '@madang/chat/display'
import type { Texts } from '../texts'

// kindOf treats a picture that nobody could measure as a plain file.
export function kindOf(file: MessageFile): FileKind {
  const kind = kindOfType(file.type)
  return kind === 'picture' && (!file.width || !file.height || isTooLargeToShow(file)) ? 'file' : kind
}

export const isVisual = (file: MessageFile): boolean => ['picture', 'video'].includes(kindOf(file))

// labelOf names the files of a message in one line, such as "Picture" or "3 files".
export function labelOf(files: readonly MessageFile[], t: Texts): string {
  const [kind = 'file', ...others] = new Set(files.map(kindOf))
  return t.files.label(others.length > 0 ? 'file' : kind, files.length)
}

export function sizeOf(bytes: number, t: Texts): string {
  const units = ['B', 'KB', 'MB', 'GB']
  const step = Math.max(0, units.findLastIndex((_, power) => bytes >= 1000 ** power))
  return `${(bytes / 1000 ** step).toLocaleString(t.locale, { maximumFractionDigits: step > 1 ? 1 : 0 })} ${units[step] ?? ''}`
}

export function lengthOf(seconds: number): string {
  const whole = Math.max(1, Math.round(seconds))
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`
}
