// Decides which language is shown, and which locale formats its times.
import type { Language, OwnTexts } from './own'

export const primaryLanguage = (tag: string): string => tag.replace(/[-_].*/, '').toLowerCase()

// standardTag turns a locale of POSIX, Java or PHP, such as ru_RU.UTF-8, into a language tag.
export const standardTag = (tag: string): string => tag.replace(/[.@].*/, '').replaceAll('_', '-')

// browserLanguage returns the first of the user's languages that is English or has texts.
export const browserLanguage = (hasTexts: (code: string, tag: string) => boolean): string =>
  navigator.languages.find(tag => primaryLanguage(tag) === 'en' || hasTexts(primaryLanguage(tag), tag)) ??
  navigator.language

function validTag(tag: string): string | undefined {
  try {
    return new Intl.Locale(standardTag(tag)).baseName
  } catch {
    return undefined // Intl would refuse this tag in each date.
  }
}

// localeFor returns the user's variant of a language. English also stands in for other languages, so it takes their clock.
export function localeFor(tag: string): string {
  const users = validTag(navigator.language) ?? 'en'
  if (primaryLanguage(users) === primaryLanguage(tag)) return users
  if (primaryLanguage(tag) !== 'en') return tag
  const { hour12 } = new Intl.DateTimeFormat(users, { hour: 'numeric' }).resolvedOptions()
  return hour12 ? tag : `${tag}-u-hc-h23`
}

// languageFor falls back to English for a language that has neither a translation nor texts of the app.
export function languageFor(wanted: string, translation?: OwnTexts, own?: OwnTexts): Language {
  const builtIn = translation ? primaryLanguage(wanted) : 'en'
  const hasTexts = own !== undefined || builtIn === primaryLanguage(wanted)
  const tag = (hasTexts && validTag(wanted)) || builtIn
  const code = own && builtIn !== 'ko' ? tag : builtIn
  const hasOwnRegion = code.includes('-') // An app with its own texts has chosen this variant.
  return { code, locale: hasOwnRegion ? code : localeFor(tag), translation, own }
}
