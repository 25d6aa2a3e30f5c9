// The texts of the panels load with them.
import { useTexts } from '../context'
import { panelsEn, type PanelTexts } from '../texts/panels.en'
import { panelsKo } from '../texts/panels.ko'

export const usePanelTexts = (): PanelTexts => useTexts().code === 'ko' ? panelsKo : panelsEn
