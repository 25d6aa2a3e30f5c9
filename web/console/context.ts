// The state that all screens share.
import { createContext } from 'preact'
import { useContext } from 'preact/hooks'
import { useUi } from '../ui/context'
import type { Api } from './api'
import type { Polls } from './poll'
import { textsFor, type Texts } from './texts'

export interface Console {
  api: Api
  polls: Polls
  namespace: string   // of the admin
  user?: string       // the admin; the status page has none
  isReadOnly: boolean // the status page has no actions and no other screens
}

export const ConsoleContext = createContext<Console | null>(null)

export function useConsole(): Console {
  const found = useContext(ConsoleContext)
  if (!found) throw new Error('This component must be inside a ConsoleContext.')
  return found
}

export const useTexts = (): Texts => textsFor(useUi().texts.value.code)
