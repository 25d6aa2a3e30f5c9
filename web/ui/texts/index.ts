// The texts of the shared parts.
import { en } from './en'
import { languageFor } from './locale'
import { withOwn, type Language, type OwnTexts } from './own'

export type Texts = typeof en & Language & { explainCause?: ExplainCause | undefined }

// ExplainCause returns a text that is more exact than that of the problem's code, if there is one.
export type ExplainCause = (problem: { code: string; title?: string | undefined }, t: Texts) => string | undefined

// Translations returns the built-in texts of a language, if the page has them. It may read signals.
// They are late if they have failed to load, or take so long that English is shown meanwhile.
export type Translations = (code: string) => OwnTexts | 'loading' | 'late' | undefined

export function textsFor(wanted: string, translation?: OwnTexts, own?: OwnTexts): Texts {
  const language = languageFor(wanted, translation, own)
  return { ...withOwn(en, language), ...language }
}

// explain returns the reason of a failure for the reader. It never shows the broker's own text, which is English.
// special has texts that fit the place better, by their codes.
export function explain(err: unknown, t: Texts, special: Record<string, string> = {}): string {
  const { code, title, mayHaveEffect } = (err ?? {}) as { code?: unknown; title?: string; mayHaveEffect?: boolean }
  if (typeof code !== 'string') return t.problem.offline // fetch and import fail without a code
  if (mayHaveEffect) return t.answerLost
  return t.explainCause?.({ code, title }, t) ?? new Map(Object.entries({ ...t.problem, ...special })).get(code) ?? t.otherProblem
}
