// The state that all screens share.
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { useUi } from '../ui/context'
import type { Api } from './api'
import type { Polls } from './poll'
import { addressOf } from './route'
import { textsFor, type Texts } from './texts'

export interface Console {
  api: Api
  polls: Polls
  namespace: string   // in which api acts
  tenant?: string     // that namespace, if it is not the admin's own
  user?: string       // the admin; absent in a tenant and on the status page
  mayOperate?: boolean
  isReadOnly: boolean // the status page has no actions and no other screens
}

export const ConsoleContext = createContext<Console | null>(null)

export function useConsole(): Console {
  const found = useContext(ConsoleContext)
  if (!found) throw new Error('This component must be inside a ConsoleContext.')
  return found
}

// useAddressOf returns addressOf for the screens of the namespace that is shown.
export function useAddressOf(): typeof addressOf {
  const { tenant } = useConsole()
  return (screen, id, query) => addressOf(screen, id, { ns: tenant, ...query })
}

export const useTexts = (): Texts => textsFor(useUi().texts.value.code)
