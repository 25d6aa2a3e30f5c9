// The texts of the console. Korean and English have one type, so a missing text fails the build.
import { asError } from '@madang/chat/api'
import { causeOf } from '@madang/chat/display'
import { en, type Texts } from './en'
import { ko } from './ko'

export type { Texts }

export const textsFor = (language: string): Texts => /^ko\b/i.test(language) ? ko : en

// wordsFor returns the text for a name that the node has sent. A newer node can send names that have no text here.
export const wordsFor = (table: Record<string, string>, name: string): string => (Object.hasOwn(table, name) ? table[name] : undefined) ?? name

// explain returns why a call of the console failed. The node's own text is English, and has the names and the remedy.
export function explain(thrown: unknown, t: Texts): string {
  const { code, title, mayHaveEffect } = asError(thrown)
  if (mayHaveEffect) return t.failures.outcome_unknown
  const name = causeOf({ code, title })?.name ?? code
  if (Object.hasOwn(t.failures, name)) return wordsFor(t.failures, name)
  return t.refusedWith(title)
}
