import type { Problem } from '@madang/chat'
import { ChatProvider } from '@madang/chat/react'
import { useEffect, useInsertionEffect, useMemo, useRef, useSyncExternalStore } from 'react'
import { initialWindowMetrics, SafeAreaProvider } from 'react-native-safe-area-context'
import type { Phone } from './phone'
import { LookProvider, type LookProviderProps } from './screens/look'
import { NavigationContext, PhoneContext, PictureCacheContext, SessionContext, type Session } from './session/context'
import { keeperOf } from './session/keeper'

export interface MadangProps extends LookProviderProps {
  /** Create it once, outside the component. */
  phone: Phone
  /** Gets the problems that belong to no action, such as a full disk or a failed first connection. */
  onProblem?: ((problem: Problem) => void) | undefined
}

/** Madang keeps the user logged in, and gives its children the session and the chat. They mount again at each login and logout. */
export function Madang({ phone, theme, texts, language, onProblem, children }: MadangProps) {
  const keeper = keeperOf(phone)
  const latest = useRef(onProblem)
  useInsertionEffect(() => {
    latest.current = onProblem
  })
  useEffect(() => keeper.mount(problem => latest.current?.(problem)), [keeper])

  const { chat, pictures, status, problem, isPushOn } = useSyncExternalStore(keeper.subscribe, keeper.state, keeper.state)
  const session = useMemo((): Session => {
    const { logIn, register, logOut, deleteAccount, enablePush } = keeper
    return { status, problem, isPushOn, logIn, register, logOut, deleteAccount, enablePush }
  }, [keeper, status, problem, isPushOn])

  return (
    <SafeAreaProvider initialMetrics={initialWindowMetrics}>
      <LookProvider theme={theme} texts={texts} language={language}>
        <PhoneContext.Provider value={phone}>
          <NavigationContext.Provider value={keeper.navigation}>
            <SessionContext.Provider value={session}>
              <PictureCacheContext.Provider value={pictures}>
                {chat ? <ChatProvider key={chat.me.id} chat={chat}>{children}</ChatProvider> : children}
              </PictureCacheContext.Provider>
            </SessionContext.Provider>
          </NavigationContext.Provider>
        </PhoneContext.Provider>
      </LookProvider>
    </SafeAreaProvider>
  )
}
