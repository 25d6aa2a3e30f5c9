// All emoji that this device can draw, with their English and Korean names. scripts/emoji-data.ts reduces the data of emojibase-data.
import { english, korean } from '#emoji'
import { withoutSelectors } from './emoji-text'

export interface Emoji {
  text: string
  group: number
  tones: readonly string[] // from light to dark; empty if the emoji has no skin
  en: string
  ko: string
  words: readonly string[] // names and keywords in lower case
}

const oldestVersion = 12 // of Unicode's emoji; assumed if the browser does not let the page read a canvas

// isDrawn reports whether the device has one coloured glyph for an emoji. A missing glyph takes the colour of the text.
function isDrawn(emoji: string): boolean {
  const context = document.createElement('canvas').getContext('2d', { willReadFrequently: true })
  if (!context) return false
  context.font = '24px "Apple Color Emoji", "Segoe UI Emoji", "Noto Color Emoji", sans-serif'
  context.fillText(emoji, 0, 24)
  const hasColour = context.getImageData(0, 0, 32, 32).data.some((value, i) => i % 4 < 3 && value > 32)
  return hasColour && context.measureText(emoji).width < 1.5 * context.measureText('😀').width
}

function newestVersion(): number {
  const samples = new Map(english.toReversed().map(([, text, , version]) => [version, text]))
  const drawn = [...samples].filter(([version, text]) => version > oldestVersion && isDrawn(text))
  return Math.max(oldestVersion, ...drawn.map(([version]) => version))
}

const newest = newestVersion()

export const allEmoji: readonly Emoji[] = english.flatMap(([words, text, group, version, tones], i) => {
  const [en = '', ...keywords] = words.split('|')
  const [ko = '', ...koreanKeywords] = korean[i]?.split('|') ?? []
  return version > newest ? [] : [{ text, group, tones, en, ko, words: [en.toLowerCase(), ko, ...keywords, ...koreanKeywords] }]
})

const byText = new Map(allEmoji.flatMap(emoji => [emoji.text, ...emoji.tones].map(text => [withoutSelectors(text), emoji])))

export const emojiOf = (text: string): Emoji | undefined => byText.get(withoutSelectors(text))

// searchEmoji returns the emoji that have all words of the query. Whole names and keywords come first.
// Korean is compared letter by letter (NFD), so that a syllable matches while it is being typed.
export function searchEmoji(query: string): Emoji[] {
  const wanted = query.trim().toLowerCase()
  const parts = wanted.normalize('NFD').split(/\s+/)
  const rank = ({ words }: Emoji) => words.slice(0, 2).includes(wanted) ? 0 : words.includes(wanted) ? 1 : 2
  const matches = ({ words }: Emoji) => {
    const text = ` ${words.join(' ')}`.normalize('NFD')
    return parts.every(part => text.includes(/^[a-z]/.test(part) ? ` ${part}` : part))
  }
  return allEmoji.filter(matches).sort((a, b) => rank(a) - rank(b))
}
