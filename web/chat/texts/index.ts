// The texts of the page, joined with those of the shared parts.
import type { Texts as SharedTexts } from '../../ui/texts'
import { en, type Texts as PageTexts } from './en'
import { ko } from './ko'

export type Texts = SharedTexts & PageTexts

export const withPageTexts = (shared: SharedTexts): Texts => ({ ...shared, ...shared.code === 'ko' ? ko : en })
