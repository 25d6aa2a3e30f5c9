import { withOwn } from '../../ui/texts/own'
import { useTexts } from '../context'
import type { Texts } from '../texts'
import { account as en } from '../texts/account.en'

export type AccountTexts = Texts & { account: typeof en }

// useAccountTexts returns the texts of the page, and those that load with the dialogs.
export function useAccountTexts(): AccountTexts {
  const t = useTexts()
  return { ...t, account: withOwn(en, t, 'account.') }
}
