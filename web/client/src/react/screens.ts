// Inbox and Conversation. They load the screens of the element after their first render, and give them the provider's chat.
import {
  createElement,
  useEffect,
  useInsertionEffect,
  useRef,
  useState,
  type CSSProperties,
  type ReactNode,
} from 'react'
import type { Feature, LinkTo, MountScreens, Part, ScreenOptions, Screens } from '../embedding.js'
import { keepTrying, loadPart } from '../parts/load.js'
import { useChatIfAny, useUserState } from './provider.js'
import { Slots, SlotStore, type MessageRenderer, type RoomNode } from './slots.js'

interface SharedProps {
  /** Scrolls to this message of the open room. A value that is no positive integer has no effect. */
  seq?: number | undefined
  /** Shown between the room's title and its messages. */
  header?: RoomNode
  /** Draws the messages that your backend has sent with an API key, by type. Those of members show as text. */
  messageTypes?: Record<string, MessageRenderer> | undefined
  /** Draws the messages of any writer, by type. Their data can be any JSON. */
  memberMessageTypes?: Record<string, MessageRenderer> | undefined
  hide?: readonly Part[] | undefined
  /** Enables the buttons for voice notes and forwarding. Both are disabled by default. */
  features?: readonly Feature[] | undefined
  /** Pictures load from the node, from the page's origin, and from these. */
  pictureOrigins?: readonly string[] | undefined
  /** Without it, messages have no "Copy link". */
  linkTo?: LinkTo | undefined
  /** The default is auto, which follows the system. */
  theme?: 'light' | 'dark' | 'auto' | undefined
  lang?: string | undefined
  texts?: Record<string, unknown> | undefined
  /** Shown on the server, and until the chat and the screens are there. */
  fallback?: ReactNode
  className?: string | undefined
  style?: CSSProperties | undefined
}

export interface ConversationProps extends SharedProps {
  room: string
  /** Shown while the room has no messages. */
  empty?: RoomNode
}

export interface InboxProps extends SharedProps {
  /** The open room, or null for none. Without this prop the inbox keeps the choice itself. */
  room?: string | null | undefined
  onRoomChange?: ((room: string | null) => void) | undefined
  /** Shown while the user has no rooms. */
  empty?: ReactNode
  /** Shown while the open room has no messages. */
  emptyRoom?: RoomNode
  /** Shown beside the list while no room is open. */
  placeholder?: ReactNode
}

/** Conversation shows one room. */
export function Conversation({ room, header, empty, ...shared }: ConversationProps): ReactNode {
  if (!room) throw new Error('<Conversation> needs the id of a room in its prop room.')
  return createElement(Host, { ...shared, room, hasList: false, nodes: { header, empty } })
}

/** Inbox shows the user's rooms beside the open one, or one of the two where it is narrow. */
export function Inbox({ room, onRoomChange, header, empty, emptyRoom, placeholder, ...shared }: InboxProps): ReactNode {
  const [ownChoice, setOwnChoice] = useUserState('')
  const onChoice = (chosen: string) => {
    if (room === undefined) setOwnChoice(chosen)
    onRoomChange?.(chosen || null)
  }
  const nodes = { header, empty: emptyRoom, 'no-rooms': empty, placeholder }
  return createElement(Host, {
    ...shared,
    room: room === undefined ? ownChoice : (room ?? ''),
    hasList: true,
    nodes,
    onChoice,
  })
}

interface HostProps extends SharedProps {
  room: string
  hasList: boolean
  nodes: Record<string, RoomNode>
  onChoice?: (room: string) => void
}

/** reservedSpace has the default height of the screens, so the page does not move when they appear. */
const reservedSpace: CSSProperties = { height: 600, maxHeight: '100%' }

/** Host is the element in whose shadow tree the screens are. */
function Host(props: HostProps): ReactNode {
  const { nodes, messageTypes, memberMessageTypes, fallback, className, style } = props
  const chat = useChatIfAny()
  const mount = useLoadedScreens()
  const element = useRef<HTMLDivElement>(null)
  const screens = useRef<Screens>(undefined)
  const [store] = useState(() => new SlotStore())
  const latest = useRef(props)
  useInsertionEffect(() => {
    latest.current = props
  })

  useEffect(() => {
    if (!chat || !mount || !element.current) return undefined
    const onRoomChange = (room: string) => latest.current.onChoice?.(room)
    const mounted = mount(element.current, chat, { onRoomChange, onSlots: store.write })
    screens.current = mounted
    return () => {
      screens.current = undefined
      mounted.unmount()
    }
  }, [chat, mount, store])
  useEffect(() => {
    screens.current?.update(optionsOf(props))
  })

  const contents = { nodes, renderers: { ...memberMessageTypes, ...messageTypes } }
  return createElement(
    'div',
    { ref: element, className, style, theme: props.theme },
    createElement('div', { style: reservedSpace }, !(chat && mount) && fallback),
    chat && createElement(Slots, { chat, store, contents }),
  )
}

function optionsOf(props: HostProps): ScreenOptions {
  const { room, hasList, seq, lang, texts, linkTo, features, hide = [], pictureOrigins = [], nodes } = props
  const serviceTypes = Object.keys(props.messageTypes ?? {})
  const memberTypes = Object.keys(props.memberMessageTypes ?? {}).filter(type => !serviceTypes.includes(type))
  const slots = Object.keys(nodes).filter(name => nodes[name] !== undefined)
  return { room, hasList, seq, lang, texts, linkTo, hide, features, pictureOrigins, slots, serviceTypes, memberTypes }
}

/** useLoadedScreens loads the screens. After a failure it tries again by itself. */
function useLoadedScreens(): MountScreens | undefined {
  const [loaded, setLoaded] = useState<{ mountScreens: MountScreens }>()
  useEffect(() => {
    const load = () => loadPart(() => import('../screens/embed.js'), 'mountScreens')
    return keepTrying(load, setLoaded, console.warn)
  }, [])
  return loaded?.mountScreens
}
