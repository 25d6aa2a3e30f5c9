// The texts of the panels load with them.
import { withOwn } from '../../ui/texts/own'
import { useTexts } from '../context'
import { moderationEn } from '../texts/moderation.en'
import { panelsEn, type PanelTexts } from '../texts/panels.en'

export function usePanelTexts(): PanelTexts & typeof moderationEn {
  const t = useTexts()
  return withOwn({ ...panelsEn, ...moderationEn }, t, 'sidePanels.')
}
