// The texts of the inbox, joined with those of the shared parts.
import korean from '@madang/chat/texts/ko.json?inbox'
import type { Texts as SharedTexts } from '../../../ui/texts'
import { en, type Texts as InboxTexts } from './en'
import { ko } from './ko'

export type Texts = SharedTexts & InboxTexts

// The inbox has English and Korean alone, so its shared parts have no further language either.
export const translationOf = (code: string) => code === 'ko' ? korean : undefined

export const withInboxTexts = (shared: SharedTexts): Texts => ({ ...shared, ...shared.code === 'ko' ? ko : en })
