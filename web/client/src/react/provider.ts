import {
  createContext, createElement, Fragment, startTransition, useCallback, useContext, useEffect, useInsertionEffect, useRef, useState,
  useSyncExternalStore, type ReactNode,
} from 'react'
import { connect, type Chat, type Options, type Problem } from '../index.js'
import { fetchLogin } from './route-login.js'

const ChatContext = createContext<Chat | null | undefined>(undefined)

/** With these props the provider connects when it mounts, and closes the chat when it unmounts. */
interface ConnectingProps extends Omit<Options, 'mqtt' | 'user' | 'login'> {
  /** A function as in connect, or the URL of a route that responds to GET with its result, or with 401 after a logout. */
  login?: NonNullable<Options['login']> | string
  /** Names the user whom login logs in. Another user, url or namespace gets a new chat, and the children mount again. null connects nobody. */
  user?: string | null | undefined
  /** Renders the children also without a chat, as on the server, and never mounts them again. Hooks then need ChatReady. */
  ssr?: boolean
  /** Gets the chat's event problem, such as a refused login. */
  onProblem?: (problem: Problem) => void
  /** Shown on the server, and in the first render, before there is a chat. */
  fallback?: ReactNode
  children?: ReactNode
}

/** With these props the app connects and closes the chat itself. */
interface GivenProps {
  chat: Chat
  children?: ReactNode
}

export type ChatProviderProps = ConnectingProps | GivenProps

/** ChatProvider gives a chat to the hooks and components in its children. */
export function ChatProvider(props: ChatProviderProps): ReactNode {
  if ('chat' in props) return createElement(ChatContext.Provider, { value: props.chat }, props.children)
  return createElement(ConnectingProvider, { ...props, ...!props.ssr && { key: identityOf(props) } })
}

/** identityOf returns a text that changes when the props need another chat. */
function identityOf({ url, urls, namespace, user, login, viewer }: ConnectingProps): string {
  return JSON.stringify([url, urls, namespace, user, user === null, login !== undefined, !!viewer])
}

interface Opened {
  identity: string
  chat: Chat
}

function ConnectingProvider(props: ConnectingProps): ReactNode {
  const [opened, setOpened] = useState<Opened>()
  const identity = identityOf(props)
  const chat = opened?.identity === identity ? opened.chat : null
  return createElement(
    ChatContext.Provider,
    { value: chat },
    props.user !== null && createElement(Connector, { key: identity, props, setOpened }),
    props.ssr ? props.children : createElement(ChatReady, { fallback: props.fallback }, props.children),
  )
}

/** Connector serves one user. So a chat that is still closing never gets the login of the next user. */
function Connector({ props, setOpened }: { props: ConnectingProps; setOpened: (opened: Opened | undefined) => void }): null {
  const latest = useRef(props)
  useInsertionEffect(() => {
    latest.current = props
  })

  useEffect(() => {
    let chat: Chat | undefined
    let isWanted = true
    // StrictMode ends the first run of an effect at once. Waiting for that avoids a second login, which would replace the first.
    void Promise.resolve().then(() => {
      if (!isWanted) return
      chat = connectWith(latest)
      const opened = { identity: identityOf(latest.current), chat }
      // An urgent change of a context would make React discard the server's HTML that it has not hydrated yet.
      if (latest.current.ssr) startTransition(() => { setOpened(opened) })
      else setOpened(opened)
    })
    return () => {
      isWanted = false
      setOpened(undefined)
      void chat?.close()
    }
  }, [setOpened])
  return null
}

/** connectWith opens a chat that calls the functions of the newest props. A new function therefore needs no new connection. */
function connectWith(latest: { readonly current: ConnectingProps }): Chat {
  const { url, urls, namespace, storage, cache, user, viewer } = latest.current
  const chat = connect({
    ...url !== undefined && { url },
    ...urls && { urls },
    ...namespace !== undefined && { namespace },
    ...storage && { storage },
    ...viewer && { viewer },
    ...cache && user && { cache, user },
    login: async (last, nodeURL) => {
      const { login } = latest.current
      return typeof login === 'string' ? fetchLogin(login) : await login?.(last, nodeURL) ?? null
    },
  })
  chat.on('problem', problem => latest.current.onProblem?.(problem))
  return chat
}

/** useChatIfAny returns null while a provider with ssr has no chat. */
export function useChatIfAny(): Chat | null {
  const chat = useContext(ChatContext)
  if (chat === undefined) throw new Error('The hooks and components of @madang/chat/react need a <ChatProvider> above them.')
  return chat
}

/** useProvidedChat returns the chat without following its changes. */
export function useProvidedChat(): Chat {
  const chat = useChatIfAny()
  if (!chat) throw new Error('<ChatProvider ssr> has no chat yet. Put <ChatReady> around the component that uses this hook.')
  return chat
}

/** useChatValue follows one value of a chat. The server, and a provider without a chat, have the value none. */
export function useChatValue<T>(read: (chat: Chat) => T, none: T): T {
  const chat = useChatIfAny()
  const subscribe = useCallback((changed: () => void) => chat?.on('change', changed) ?? (() => {}), [chat])
  return useSyncExternalStore(subscribe, () => chat ? read(chat) : none, () => none)
}

/** useUserState is a state that returns to its first value for each new chat and each new user. */
export function useUserState<T>(first: T): [T, (value: T) => void] {
  const chat = useChatIfAny()
  const userChanges = useChatValue(chat => chat.userChanges, 0)
  const [kept, keep] = useState({ chat, userChanges, value: first })
  const isCurrent = kept.chat === chat && kept.userChanges === userChanges
  return [isCurrent ? kept.value : first, value => { keep({ chat, userChanges, value }) }]
}

export interface ChatReadyProps {
  fallback?: ReactNode
  children?: ReactNode
}

/** ChatReady shows its children while there is a chat, and mounts them again for another user. Below a provider with ssr, components with hooks need it. */
export function ChatReady({ fallback = null, children }: ChatReadyProps): ReactNode {
  const key = useChatValue(chat => chat.userChanges, 0)
  const isVerifying = useChatValue(chat => chat.verifying, false)
  return useChatIfAny() && !isVerifying ? createElement(Fragment, { key }, children) : fallback
}
