// The texts of the page, joined with those of the shared parts.
import type { Texts as SharedTexts } from '../../ui/texts'
import { withOwn } from '../../ui/texts/own'
import { en, type Texts as PageTexts } from './en'
import { ko } from './ko'
import { roomEn, type RoomTexts } from './room.en'
import { roomKo } from './room.ko'

export type Texts = SharedTexts & PageTexts & RoomTexts

export const withPageTexts = (shared: SharedTexts): Texts => (
  { ...shared, ...withOwn(shared.code === 'ko' ? { ...ko, ...roomKo } : { ...en, ...roomEn }, shared) }
)
