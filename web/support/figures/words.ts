// Finds the words that visitors use most.
import { nounOf } from './korean'
import { stopWords } from './stop-words'

export interface TopWord { word: string; conversations: number }

const segmenter = new Intl.Segmenter(undefined, { granularity: 'word' })
const address = /@|:\/\/|[a-z\d]\.[a-z]{2}/ // e-mail and web addresses, and names of files
const latinWithParticle = /^([a-z]+)[가-힣]{1,3}$/
const longest = 30

function baseOf(segment: string): string | undefined {
  if (segment.length > longest || !/^[\p{L}\p{M}']+$/u.test(segment) || /[\u1100-\u11ff\u3131-\u318e]/.test(segment)) return undefined // ㅋㅋ, ㅠㅠ
  const word = latinWithParticle.exec(segment)?.[1] ?? segment.replace(/'s$/, '')
  if (/[가-힣]$/.test(word)) return nounOf(word)
  return word.length > 1 ? word : undefined
}

// wordsOf returns the words of a text in their base form. It omits all that touches a number or an address, such as AB-1234 and 101동.
export function wordsOf(text: string): string[] {
  const parts = text.normalize('NFC').toLowerCase().replaceAll('’', "'").split(/[\s、。！？，]+/)
  const plain = parts.filter(part => !/\p{N}/u.test(part) && !address.test(part)).join(' ')
  const words: string[] = []
  for (const { segment, isWordLike } of segmenter.segment(plain)) {
    const word = isWordLike && !stopWords.has(segment) ? baseOf(segment) : undefined
    if (word && !stopWords.has(word)) words.push(word)
  }
  return words
}

// topWords takes the words of each conversation. It omits those of a single one, which may be a visitor's name or street.
export function topWords(conversations: Iterable<ReadonlySet<string>>, limit: number): TopWord[] {
  const counts = new Map<string, number>()
  for (const words of conversations) {
    for (const word of words) counts.set(word, (counts.get(word) ?? 0) + 1)
  }
  return [...counts].filter(([, count]) => count > 1).sort(([a, ofA], [b, ofB]) => ofB - ofA || (a < b ? -1 : 1))
    .slice(0, limit).map(([word, count]) => ({ word, conversations: count }))
}
