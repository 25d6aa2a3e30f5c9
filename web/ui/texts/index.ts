// The texts of the shared parts.
import { en, type Texts } from './en'
import { ko } from './ko'

export type { Texts }

export const textsFor = (language: string): Texts => /^ko\b/i.test(language) ? ko : en

// explain returns the reason of a failure for the reader. The broker's own text is English and names details.
export function explain(err: unknown, t: Texts): string {
  const { code, title, message } = err as { code?: string; title?: string; message?: string }
  // The library has one code for a server that it cannot reach and for a call that was sent and got no answer.
  if (code === 'offline' && title?.includes('had its effect')) return t.answerLost
  return t.problem[!code || code === 'offline' ? 'no_answer' : code] ?? title ?? message ?? String(err)
}
