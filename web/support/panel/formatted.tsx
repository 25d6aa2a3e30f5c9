// Stands in for ui/formatted.tsx in the panel's build. Markdown and links need a quarter of the panel's code, so that code
// loads only for a text that may have them.
import { firstLines } from '@madang/chat/display'
import { languageOf, mayHaveMarks } from '../../ui/content'
import type { FormattedProps } from '../../ui/formatted'
import { usePart } from '../../ui/part'
import { withPhoneNumbers } from '../../ui/phone-numbers'

const mayHaveLinks = /@|https?:|www\./i
const longestPlain = 3000

let loaded: typeof import('../../ui/formatted') | undefined

export function Formatted(props: FormattedProps) {
  const { text } = props
  const start = firstLines(text)
  const isNeeded = text.length > longestPlain || start !== text || mayHaveMarks(text) || mayHaveLinks.test(text)
  const part = usePart(() => import('../../ui/formatted'), 'Formatted', isNeeded)
  if (typeof part === 'object') loaded = part
  return loaded ? <loaded.Formatted {...props} /> : <div class="text" dir="auto" lang={languageOf(text)}>{withPhoneNumbers(start)}</div>
}
