// Finds the words of a search in a text, as the broker does: without case, accents and invisible characters.
import type { ComponentChildren } from 'preact'

type Span = [start: number, end: number]

const typedAs: Record<string, string> = { æ: 'ae', œ: 'oe', ø: 'o', đ: 'd', ð: 'd', þ: 'th', ħ: 'h', ł: 'l', ŧ: 't', ə: 'e', ё: 'е' }
const letters = /\P{M}\p{M}*/gu

// The broker searches these characters by substring, and all others by word.
const unspaced = '\\p{sc=Hang}\\p{sc=Han}\\p{scx=Hira}\\p{scx=Kana}\\p{sc=Thai}\\p{sc=Lao}\\p{sc=Khmr}\\p{sc=Mymr}\\p{So}'
const terms = new RegExp(`[${unspaced}]+|(?:(?![${unspaced}])[\\p{L}\\p{N}\\p{M}])+`, 'gu')
const inWord = new RegExp(`^(?![${unspaced}])[\\p{L}\\p{N}]`, 'u')

const lead = 14 // characters that an excerpt shows before the first found word
const longest = 200 // characters of an excerpt

function foldLetter(letter: string): string {
  const lower = letter.normalize('NFKC').toUpperCase().toLowerCase().replace(/\p{Default_Ignorable_Code_Point}/gu, '')
  const bare = /^[\p{sc=Latn}\p{sc=Grek}\p{sc=Hebr}\p{sc=Arab}]/u.test(lower) ? lower.normalize('NFD').replace(/\p{M}/gu, '') : lower
  return typedAs[bare] ?? bare
}

export const fold = (text: string): string => text.normalize().replace(letters, foldLetter)

// findSpans returns the places of the words in a text of form NFC, in order. In a name, a match may begin inside a word.
function findSpans(text: string, words: string, isName: boolean): Span[] {
  let folded = ''
  const origins: Span[] = [] // for each code unit of folded
  for (const { 0: letter, index } of text.matchAll(letters)) {
    folded += foldLetter(letter)
    while (origins.length < folded.length) origins.push([index, index + letter.length])
  }
  const spans: Span[] = []
  for (const term of fold(words).match(terms) ?? []) {
    for (let at = folded.indexOf(term); at >= 0; at = folded.indexOf(term, at + term.length)) {
      const isInsideWord = inWord.test(term) && inWord.test(folded.charAt(at - 1))
      if (isName || !isInsideWord) spans.push([origins[at]?.[0] ?? 0, origins[at + term.length - 1]?.[1] ?? 0])
    }
  }
  return spans.sort((a, b) => a[0] - b[0])
}

// excerptStart returns the beginning of a word shortly before a place, or the place itself.
function excerptStart(text: string, place: number): number {
  if (place <= lead) return 0
  const space = text.indexOf(' ', place - lead)
  return space >= 0 && space < place ? space + 1 : place
}

// Marked shows a text with the found words marked. A message begins shortly before the first of them.
export function Marked({ text: given, words, isName = false }: { text: string; words: string; isName?: boolean }) {
  const text = given.normalize()
  const spans = findSpans(text, words, isName)
  let done = isName ? 0 : excerptStart(text, spans[0]?.[0] ?? 0)
  const limit = done + longest
  const parts: ComponentChildren[] = [done > 0 && '…']
  for (const [start, end] of spans.filter(([start]) => start < limit)) {
    if (end <= done) continue
    parts.push(text.slice(done, start), <mark>{text.slice(Math.max(start, done), end)}</mark>)
    done = end
  }
  return <>{parts}{text.slice(done, limit)}</>
}
