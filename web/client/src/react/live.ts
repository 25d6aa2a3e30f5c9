// LiveChat. It loads the live layout of the element after its first render, and gives it the provider's chat.
import { createElement, useEffect, useRef, useState, type CSSProperties, type ReactNode } from 'react'
import type { MountLive } from '../embedding.js'
import { keepTrying, loadPart } from '../parts/load.js'
import { useChatIfAny } from './provider.js'

export interface LiveChatProps {
  room: string
  /** Shows the chat as of this time, in ms since the epoch. */
  at?: number | undefined
  /** Called when a guest presses "Log in to chat". Without it, a guest has no such button. */
  onLogin?: (() => void) | undefined
  /** The default is auto, which follows the system. */
  theme?: 'light' | 'dark' | 'auto' | undefined
  lang?: string | undefined
  texts?: Record<string, unknown> | undefined
  /** Shown on the server, and until the chat and the screen are there. */
  fallback?: ReactNode
  className?: string | undefined
  style?: CSSProperties | undefined
}

/** LiveChat shows a room beside a stream. */
export function LiveChat(props: LiveChatProps): ReactNode {
  const { room, at, onLogin, theme, lang, texts, fallback, className, style } = props
  if (!room) throw new Error('<LiveChat> needs the id of a room in its prop room.')
  const chat = useChatIfAny()
  const element = useRef<HTMLDivElement>(null)
  const screen = useRef<ReturnType<MountLive>>(undefined)
  const [loaded, setLoaded] = useState<{ mountLive: MountLive }>()

  useEffect(
    () => keepTrying(() => loadPart(() => import('../screens/live.js'), 'mountLive'), setLoaded, console.warn),
    [],
  )
  useEffect(() => {
    if (!loaded || !element.current) return undefined
    const mounted = loaded.mountLive(element.current)
    screen.current = mounted
    return () => {
      screen.current = undefined
      mounted.unmount()
    }
  }, [loaded])
  useEffect(() => {
    screen.current?.update({ chat, room, at, lang, texts, onLogin })
  })

  const reserved = createElement('div', { style: { height: 600, maxHeight: '100%' } }, fallback)
  return createElement('div', { ref: element, className, style, theme }, reserved)
}
