// Replaces the English texts by a translation and by the texts of an app. docs/build/customize.md describes their form.
import { fillText } from '@madang/chat/display'

export type OwnTexts = Record<string, unknown>

// Language is the language that is shown, with the built-in translation and the app's texts for it.
export interface Language {
  code: string
  locale: string // It formats times and numbers.
  translation?: OwnTexts | undefined
  own?: OwnTexts | undefined
}

const fieldOf = (value: unknown, key: string): unknown => (value as OwnTexts | null | undefined)?.[key]

function fill(given: unknown, args: unknown[], { code, locale }: Language): unknown {
  if (typeof given === 'function') return (given as (...args: unknown[]) => unknown)(...args)
  return fillText(given, args, {
    pluralOf: count => new Intl.PluralRules(code).select(count),
    formatNumber: value => value.toLocaleString(locale),
  })
}

// withOwn returns an English table with the app's texts in it, or else with the translated ones. Their keys begin with prefix.
export function withOwn<T extends object>(table: T, language: Language, prefix = ''): T {
  const { own, translation } = language
  if (!own && !translation) return table
  const replace = (key: string, english: unknown): unknown => {
    if (english?.constructor === Object) return withOwn(english, language, `${key}.`)
    const given = own?.[key] ?? key.split('.').reduce(fieldOf, own)
    const builtIn = translation?.[key] ?? english
    if (typeof english !== 'function') return typeof given === 'string' && given ? given : builtIn
    return (...args: unknown[]) => (given ? fill(given, args, language) : undefined) ?? fill(builtIn, args, language)
  }
  return Object.fromEntries(Object.entries(table).map(([key, text]) => [key, replace(prefix + key, text)])) as T
}

export const directionOf = (code: string): 'ltr' | 'rtl' =>
  /^(ar|ckb|dv|fa|he|ps|sd|ug|ur|yi)\b/.test(code) ? 'rtl' : 'ltr'
