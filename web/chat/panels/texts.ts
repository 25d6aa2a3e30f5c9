// The texts of the panels load with them.
import { withOwn } from '../../ui/texts/own'
import { useTexts } from '../context'
import { panelsEn, type PanelTexts } from '../texts/panels.en'
import { panelsKo } from '../texts/panels.ko'

export function usePanelTexts(): PanelTexts {
  const t = useTexts()
  return withOwn(t.code === 'ko' ? panelsKo : panelsEn, t, 'sidePanels.')
}
