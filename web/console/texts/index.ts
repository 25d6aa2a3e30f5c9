// The texts of the console. Korean and English have one type, so a missing text fails the build.
import { asError } from '@madang/chat/api'
import { causeOf } from '@madang/chat/display'
import { keepTrying, loadPart } from '@madang/chat/parts'
import { signal, type Signal } from '@preact/signals'
import type { Translations } from '../../ui/texts'
import type { OwnTexts } from '../../ui/texts/own'
import type { Texts } from './en'

export type { Texts }

// Language has the console's own texts, and the translation of the shared parts.
interface Language { texts: Texts; shared?: OwnTexts }

const loaders = {
  en: (): Promise<Language> => loadPart(() => import('./en'), 'en').then(({ en }) => ({ texts: en })),
  ko: (): Promise<Language> => loadPart(() => import('./ko'), 'ko').then(({ ko, shared }) => ({ texts: ko, shared })),
}
const languages = new Map<string, Signal<Language | undefined>>()

// languageFor loads a language at its first use, so that a browser downloads only the one that it shows.
function languageFor(tag: string): Language | undefined {
  const code = /^ko\b/i.test(tag) ? 'ko' : 'en'
  if (!languages.has(code)) {
    const language = signal<Language | undefined>(undefined)
    languages.set(code, language)
    keepTrying(loaders[code], loaded => (language.value = loaded))
  }
  return languages.get(code)?.value
}

export const translations: Translations = code => {
  const language = languageFor(code)
  return language ? language.shared : 'loading'
}

// textsFor needs a loaded language. The Frame shows no other.
export function textsFor(tag: string): Texts {
  const language = languageFor(tag)
  if (!language) throw new Error('This component must be inside a Frame.')
  return language.texts
}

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
