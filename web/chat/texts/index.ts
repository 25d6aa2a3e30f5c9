// The texts of the page, joined with those of the shared parts.
import type { Texts as SharedTexts } from '../../ui/texts'
import { browserLanguage, primaryLanguage } from '../../ui/texts/locale'
import { withOwn } from '../../ui/texts/own'
import { hasTranslation } from '../../ui/texts/translations'
import { en, type Texts as PageTexts } from './en'
import { roomEn, type RoomTexts } from './room.en'

export type Texts = SharedTexts & PageTexts & RoomTexts

// otherLanguage lets the English page offer the browser's language, so that a user can return to it.
function otherLanguage(): Partial<PageTexts> {
  const code = primaryLanguage(browserLanguage(hasTranslation))
  if (!hasTranslation(code)) return {}
  return { otherLanguageCode: code, otherLanguage: new Intl.DisplayNames(code, { type: 'language' }).of(code) ?? code }
}

export const withPageTexts = (shared: SharedTexts): Texts => ({ ...shared, ...withOwn({ ...en, ...roomEn, ...otherLanguage() }, shared) })
