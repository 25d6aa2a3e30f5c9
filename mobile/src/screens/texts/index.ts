// Makes the texts of a language from its JSON file.

import { fillText, type TextRules } from '@madang/chat/display'
import ar from '../../texts/ar.json'
import de from '../../texts/de.json'
import es from '../../texts/es.json'
import fr from '../../texts/fr.json'
import ja from '../../texts/ja.json'
import ko from '../../texts/ko.json'
import pt from '../../texts/pt.json'
import zh from '../../texts/zh.json'
import { datesIn } from './dates'
import { en, type Texts } from './en'
import { pluralRule } from './plurals'

export type Language = 'en' | 'ko' | 'ar' | 'de' | 'es' | 'fr' | 'ja' | 'pt' | 'zh'

const translations: Record<Language, Record<string, unknown>> = { en: {}, ko, ar, de, es, fr, ja, pt, zh }

const systemLocale = () => new Intl.DateTimeFormat().resolvedOptions().locale
const primaryLanguage = (locale: string) => locale.replace(/-.*/, '')

export function systemLanguage(): Language {
  const language = primaryLanguage(systemLocale())
  return Object.hasOwn(translations, language) ? (language as Language) : 'en'
}

/** textsFrom makes texts from JSON in the form of the package's texts/en.json. Missing keys stay English. */
export function textsFrom(json: Record<string, unknown>, tag: string): Texts {
  const locale = tag.replace(/_/g, '-') // Native modules report locales such as ru_RU.
  const numbers = new Intl.NumberFormat(locale)
  const rules: TextRules = {
    pluralOf: pluralRule(primaryLanguage(locale)),
    formatNumber: value => numbers.format(value),
  }
  const translate = (key: string, english: unknown): unknown => {
    if (typeof english === 'string') return fillText(json[key], [], rules) ?? english
    if (typeof english !== 'function') return translateAll(english as object, `${key}.`)
    return (...args: unknown[]) =>
      fillText(json[key], args, rules) ?? (english as (...args: unknown[]) => string)(...args)
  }
  const translateAll = (table: object, prefix: string) =>
    Object.fromEntries(Object.entries(table).map(([key, text]) => [key, translate(prefix + key, text)]))
  return { ...(translateAll(en, '') as Texts), ...datesIn(locale) }
}

/** textsIn formats times in the phone's variant of a language. English also stands in for other languages, so it takes their clock. */
export function textsIn(language: Language, phoneLocale = systemLocale()): Texts {
  if (primaryLanguage(phoneLocale) === language) return textsFrom(translations[language], phoneLocale)
  const texts = textsFrom(translations[language], language)
  const { hour12 } = new Intl.DateTimeFormat(phoneLocale, { hour: 'numeric' }).resolvedOptions()
  return language === 'en' && hour12 === false ? { ...texts, time: datesIn('en-GB').time } : texts
}
