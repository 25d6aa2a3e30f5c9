// The names by which Slack writes emoji, such as :tada:. The composer loads them when a text begins one.
import namesByHexcode from 'emojibase-data/en/shortcodes/iamcal.json'
import { splitAtCode } from './code-marks'

function emojiOf(hexcode: string): string {
  const text = String.fromCodePoint(...hexcode.split('-').map(digits => parseInt(digits, 16)))
  return /^\P{Emoji_Presentation}$/u.test(text) ? `${text}\ufe0f` : text // Such a sign is plain text without its selector.
}

const emojiByCode = new Map<string, string>(
  Object.entries(namesByHexcode).flatMap(([hexcode, names]) =>
    [names].flat().map(name => [`:${name}:`, emojiOf(hexcode)] as const),
  ),
)

// replaceCodes leaves code alone, and colons inside a word, as in a time or an address.
export function replaceCodes(text: string): string {
  const replaceRun = (run: string) => run.replace(/:[^:]+:/g, code => emojiByCode.get(code) ?? code)
  return splitAtCode(text)
    .map((piece, i) => (i % 2 ? piece : piece.replace(/(?<![\w:/=])(?::[\w+-]+:)+(?!\w)/g, replaceRun)))
    .join('')
}

// completeCode returns the codes that begin with a text, the shortest first.
export const completeCode = (start: string): [code: string, emoji: string][] =>
  [...emojiByCode].filter(([code]) => code.startsWith(start)).sort(([a], [b]) => a.length - b.length)
