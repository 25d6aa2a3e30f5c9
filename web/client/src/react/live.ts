// LiveChat. It loads the live layout of the element after its first render, and gives it the provider's chat or a CDN.
import { createElement, useEffect, useRef, useState, type CSSProperties, type ReactNode } from 'react'
import type { LiveLook } from '../embedding.js'
import { keepTrying, loadPart } from '../parts/load.js'
import type { Options } from '../types/index.js'
import { useChatIfAny } from './provider.js'
import { fetchLogin } from './route-login.js'

type LoginSource = NonNullable<Options['login']>

export interface LiveChatProps extends LiveLook {
  room: string
  /** Reads the room through this CDN. The component then needs no provider, and uses the next three props instead. */
  cdn?: string | undefined
  /** With cdn: the token callback or the URL of a route, as for ChatProvider. Without it, the viewer is a guest. */
  login?: LoginSource | string | undefined
  /** With cdn: login is asked again when this value changes. null is a guest. */
  user?: string | null | undefined
  /** With cdn: the node to which moderators connect. Default: cdn. */
  url?: string | undefined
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
  if (!props.room) throw new Error('<LiveChat> needs the id of a room in its prop room.')
  return props.cdn ? createElement(CdnChat, { ...props, cdn: props.cdn }) : createElement(ProvidedChat, props)
}

function ProvidedChat(props: LiveChatProps): ReactNode {
  const chat = useChatIfAny()
  return useScreen(props, 'mountLive', screen => {
    screen.update({ ...commonOptions(props), chat })
  })
}

function CdnChat(props: LiveChatProps & { cdn: string }): ReactNode {
  const { cdn, url = cdn, user, login } = props
  const latest = useRef(login)
  useEffect(() => {
    latest.current = login
  })
  const ask: LoginSource = async (last, node) => {
    const source = latest.current
    return typeof source === 'string' ? fetchLogin(source) : ((await source?.(last, node)) ?? null)
  }
  const isGuest = user === null || login === undefined
  return useScreen(props, 'mountOwnedLive', screen => {
    const identity = JSON.stringify([user, isGuest])
    screen.update({ ...commonOptions(props), cdn, url, identity, login: isGuest ? undefined : ask })
  })
}

function commonOptions(props: LiveChatProps) {
  const { room, at, lang, texts, onLogin, host, overlay, renderers, viewerTypes, actions, emotes } = props
  return { room, at, lang, texts, onLogin, host, overlay, renderers, viewerTypes, actions, emotes }
}

type Screens = typeof import('../screens/live.js')

/** useScreen loads and mounts a screen, and calls update after each render. */
function useScreen<Name extends keyof Screens>(
  { theme, overlay, fallback, className, style }: LiveChatProps,
  name: Name,
  update: (screen: ReturnType<Screens[Name]>) => void,
): ReactNode {
  const element = useRef<HTMLDivElement>(null)
  const screen = useRef<ReturnType<Screens[Name]>>(undefined)
  const [loaded, setLoaded] = useState<Screens>()

  useEffect(
    () => keepTrying(() => loadPart(() => import('../screens/live.js'), 'mountLive'), setLoaded, console.warn),
    [],
  )
  useEffect(() => {
    if (!loaded || !element.current) return undefined
    const mounted = loaded[name](element.current) as ReturnType<Screens[Name]>
    screen.current = mounted
    return () => {
      screen.current = undefined
      mounted.unmount()
    }
  }, [loaded, name])
  useEffect(() => {
    if (screen.current) update(screen.current)
  })

  const reserved = createElement('div', { style: { height: 600, maxHeight: '100%' } }, fallback)
  return createElement('div', { ref: element, className, style, theme, overlay: overlay ? '' : undefined }, reserved)
}
