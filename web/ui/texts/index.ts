// The texts of the shared parts.
import { en } from './en'
import { languageFor } from './locale'
import { withOwn, type Language, type OwnTexts } from './own'

export type Texts = typeof en & Language

// Translations returns the built-in texts of a language, if the page has them. It may read signals.
// They are late if they have failed to load, or take so long that English is shown meanwhile.
export type Translations = (code: string) => OwnTexts | 'loading' | 'late' | undefined

export function textsFor(wanted: string, translation?: OwnTexts, own?: OwnTexts): Texts {
  const language = languageFor(wanted, translation, own)
  return { ...withOwn(en, language), ...language }
}

// Only the broker's detail says which limit or field is meant.
const needsDetail = ['limit', 'bad_payload', 'conflict']

// explain returns the reason of a failure for the reader. The broker's own text is English, so it is added only where it is needed.
// special has texts that fit the place better, by their codes.
export function explain(err: unknown, t: Texts, special: Record<string, string> = {}): string {
  const { code, title = '', mayHaveEffect } = (err ?? {}) as { code?: unknown; title?: string; mayHaveEffect?: boolean }
  if (typeof code !== 'string') return t.problem.offline // fetch and import fail without a code
  if (mayHaveEffect) return t.answerLost
  if (Object.hasOwn(special, code)) return special[code] ?? ''
  if (code === 'conflict' && /\bexists\b|is taken|create a user with this name/i.test(title)) return t.nameInUse
  if (code === 'conflict' && title.includes('lift the ban')) return t.userIsBanned
  const text = Object.hasOwn(t.problem, code) ? t.problem[code as keyof Texts['problem']] : undefined
  if (text && !needsDetail.includes(code)) return text
  return `${text ?? t.otherProblem} (${title || code})`
}
