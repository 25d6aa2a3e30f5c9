import { createContext, createElement, useContext, useEffect, useInsertionEffect, useRef, useState, type ReactNode } from 'react'
import { connect, type Chat, type Options, type Problem } from '../index.js'

const ChatContext = createContext<Chat | undefined>(undefined)

/** With these props the provider connects when it mounts, and closes the chat when it unmounts. */
interface ConnectingProps extends Omit<Options, 'mqtt' | 'user'> {
  /** Names the user whom login logs in. Another user, url or namespace gets a new chat, and the children mount again. */
  user?: string | undefined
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

/** ChatProvider gives a chat to the hooks in its children. */
export function ChatProvider(props: ChatProviderProps): ReactNode {
  if ('chat' in props) return createElement(ChatContext.Provider, { value: props.chat }, props.children)
  const key = JSON.stringify([props.url, props.urls, props.namespace, props.user, props.login !== undefined])
  return createElement(ConnectingProvider, { ...props, key })
}

/** ConnectingProvider serves one user. So a chat that is still closing never gets the login of the next user. */
function ConnectingProvider(props: ConnectingProps): ReactNode {
  const [chat, setChat] = useState<Chat>()
  const latest = useRef(props)
  useInsertionEffect(() => {
    latest.current = props
  })

  useEffect(() => {
    let opened: Chat | undefined
    let isWanted = true
    // StrictMode ends the first run of an effect at once. Waiting for that avoids a second login, which would replace the first.
    void Promise.resolve().then(() => {
      if (!isWanted) return
      opened = connectWith(latest)
      setChat(opened)
    })
    return () => {
      isWanted = false
      setChat(undefined)
      void opened?.close()
    }
  }, [])

  return chat ? createElement(ChatContext.Provider, { value: chat }, props.children) : props.fallback ?? null
}

/** connectWith opens a chat that calls the functions of the newest props. A new function therefore needs no new connection. */
function connectWith(latest: { readonly current: ConnectingProps }): Chat {
  const { url, urls, namespace, storage, cache, user } = latest.current
  const chat = connect({
    ...url !== undefined && { url },
    ...urls && { urls },
    ...namespace !== undefined && { namespace },
    ...storage && { storage },
    ...cache && user && { cache, user },
    login: async (last, nodeURL) => await latest.current.login?.(last, nodeURL) ?? null,
  })
  chat.on('problem', problem => latest.current.onProblem?.(problem))
  return chat
}

/** useProvidedChat returns the chat without following its changes. */
export function useProvidedChat(): Chat {
  const chat = useContext(ChatContext)
  if (!chat) throw new Error('The hooks of @madang/chat/react need a <ChatProvider> above their component.')
  return chat
}
