// The texts of the panels load with them.
import { withOwn } from '../../ui/texts/own'
import { useTexts } from '../context'
import { panelsEn, type PanelTexts } from '../texts/panels.en'

export function usePanelTexts(): PanelTexts {
  const t = useTexts()
  return withOwn(panelsEn, t, 'sidePanels.')
}
