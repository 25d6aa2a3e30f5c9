// Finds the mentions in a text. A mention is "@" with a user's name or id.

import type { User } from '../types/index.js'

/** wholeRoom stands for all members. Its id belongs in the mentions of a message, and a text names it as @all. */
export const wholeRoom: User = { id: 'all~', name: 'all' }

const code = /```[^]*?```|`[^`\n]*`/g
// Chinese and Japanese have no space before a word.
const mention = /(?:(?<![\p{L}\p{N}_.+/-])|(?<=[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]))@[^ \n\t]+/gu
const afterName = /^(?:$|[님씨]|[^\p{L}\p{N}_.@-]|[.-]+(?![\p{L}\p{N}.-]))/u // the end, an honorific or punctuation
// Korean particles end their word. Japanese ones and titles stand directly before the next word.
const koreanParticles = /^(?:에게|한테|께서|[께이가은는을를와과도의아야랑만서]|하고){1,2}(?![\p{L}\p{N}])/u
const japaneseParticle = /^(?:さん|さま|くん|ちゃん|から|[様君氏にへはがのともを])/u

/** mentionOf returns the name as it stands in a text. Its spaces do not end it. */
export const mentionOf = (name: string): string => `@${name.replaceAll(' ', '\u00a0')}`

/** mentionsIn returns the words that begin with "@", except those in code. */
export const mentionsIn = (text: string): string[] => text.replace(code, ' ').match(mention) ?? []

/** startsWithName reports whether a word of mentionsIn is this mention, followed at most by punctuation or a particle. */
export function startsWithName(typed: string, name: string): boolean {
  const rest = typed.slice(name.length)
  return (
    typed.slice(0, name.length).toLowerCase() === name.toLowerCase() &&
    [afterName, koreanParticles, japaneseParticle].some(ending => ending.test(rest))
  )
}

/** findMentions returns the start and end of each place where a text names one of these users. */
export function findMentions(text: string, users: readonly User[]): [number, number][] {
  const names = users.flatMap(({ id, name }) => [mentionOf(name), `@${id}`]).sort((a, b) => b.length - a.length)
  return [...text.matchAll(mention)].flatMap(({ 0: typed, index }) => {
    const name = names.find(known => startsWithName(typed, known))
    return name ? [[index, index + name.length]] : []
  })
}
