// Gives the screens their colours and texts.

import { createContext, useContext, useMemo, type ReactNode } from 'react'
import { useColorScheme } from 'react-native'
import { completeTheme } from './colors'
import { systemLanguage, textsIn, type Language } from './texts'
import type { Texts } from './texts/en'
import type { Theme } from './theme'

export type { Language }

/** LookProps replace single colours and texts. Keep the objects outside the component, or every row renders again with it. */
export interface LookProps {
  /** isDark chooses the theme that has the other colours. Default: the scheme of background, else that of the system. */
  theme?: Partial<Theme> | undefined
  texts?: Partial<Texts> | undefined
}

export interface LookProviderProps extends LookProps {
  /** Default: the phone's language if the package has it, else English. */
  language?: Language | undefined
  children?: ReactNode
}

interface Look {
  theme: Partial<Theme>
  texts: Texts
  ownTexts: Partial<Texts>
  language: Language
  colours: Theme
}

const languages: Partial<Record<Language, Texts>> = {}
const LookContext = createContext<Look | undefined>(undefined)

const builtInTexts = (language: Language): Texts => languages[language] ??= textsIn(language)

/** LookProvider sets colours and texts for its children. It keeps what an outer one has set, unless it replaces that. */
export function LookProvider({ theme, texts, language, children }: LookProviderProps) {
  const outer = useContext(LookContext)
  const isSystemDark = useColorScheme() === 'dark'
  const look = useMemo((): Look => {
    const ownTheme = { ...outer?.theme, ...theme }
    const ownTexts = { ...outer?.ownTexts, ...texts }
    const chosen = language ?? outer?.language ?? systemLanguage()
    return { theme: ownTheme, ownTexts, language: chosen, colours: completeTheme(ownTheme, isSystemDark), texts: { ...builtInTexts(chosen), ...ownTexts } }
  }, [outer, theme, texts, language, isSystemDark])
  return <LookContext.Provider value={look}>{children}</LookContext.Provider>
}

function useLook(): Look {
  const look = useContext(LookContext)
  if (!look) throw new Error('useTheme and useTexts need a <Madang> or a <LookProvider> above their component.')
  return look
}

export const useTheme = (): Theme => useLook().colours

export const useLanguage = (): Language => useLook().language

export const useTexts = (): Texts => useLook().texts
