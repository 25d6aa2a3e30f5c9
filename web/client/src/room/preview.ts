import { filesOf } from '../file.js'
import type { Entry, Head } from '../wire.js'
import { expiryOf, textOf } from './row.js'

const longest = 80 // code points

/** headOf returns a message as the broker's topic head has it. */
export function headOf(entry: Entry): Head {
  const { seq, n, ts, from, type } = entry
  const file = filesOf(entry.files)[0]?.type
  return { seq, n, ts, from, type, file, text: preview(textOf(entry.data) ?? ''), ...entry.ttl && { expires_at: expiryOf(entry) } }
}

/** preview returns the whole characters within the first 80 code points. Some runtimes have no Intl.Segmenter. */
function preview(text: string): string {
  const end = Array.from(text.slice(0, 2 * longest)).slice(0, longest).join('').length
  if (end === text.length || typeof Intl.Segmenter !== 'function') return text.slice(0, end)
  const start = new Intl.Segmenter().segment(text.slice(0, end + 2)).containing(end)?.index ?? 0
  return text.slice(0, start > 0 ? start : end)
}
