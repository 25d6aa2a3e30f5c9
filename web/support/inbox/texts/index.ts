// The texts of the inbox, joined with those of the shared parts.
import type { Texts as SharedTexts } from '../../../ui/texts'
import { en, type Texts as InboxTexts } from './en'
import { ko } from './ko'

export type Texts = SharedTexts & InboxTexts

export const withInboxTexts = (shared: SharedTexts): Texts => ({ ...shared, ...shared.code === 'ko' ? ko : en })
