// The contract between the React components and the screens in web/chat, which build.mjs bundles into dist/screens.
import type { CdnRoom } from './live/types.js'
import type { Chat, Login, Message } from './types/index.js'

/** Part is a part of the screens that an app can hide. account is the user's whole menu. */
export type Part = 'account' | 'contacts' | 'devices' | 'profile' | 'new-rooms'

/** Feature is a part of the screens that an app must enable. voice is the button that records voice notes. */
export type Feature = 'voice' | 'forward'

/** LinkTo returns the app's address of a message, or of a room if seq is missing. It may be relative. */
export type LinkTo = (place: { room: string; seq?: number }) => string

/** Slot is a place in the screens that shows the host's children with this name in their attribute slot. */
export interface Slot {
  name: string
  room?: string | undefined
  message?: Message | undefined
}

/** ScreenOptions are the settings of mounted screens. */
export interface ScreenOptions {
  /** The open room, or an empty text. */
  room: string
  hasList: boolean
  seq: number | undefined
  lang: string | undefined
  texts: Record<string, unknown> | undefined
  hide: readonly Part[]
  features?: readonly Feature[] | undefined
  pictureOrigins: readonly string[]
  linkTo: LinkTo | undefined
  /** The names of the slots that the host fills. */
  slots: readonly string[]
  /** The message types that the host draws if a service has sent them. */
  serviceTypes: readonly string[]
  /** The message types that the host draws for any writer. */
  memberTypes: readonly string[]
}

/** ScreenListeners get what happens in mounted screens. */
export interface ScreenListeners {
  onRoomChange: (room: string) => void
  onSlots: (slots: readonly Slot[]) => void
}

/** Screens fill an element. Nothing shows before the first update. */
export interface Screens {
  update(options: ScreenOptions): void
  unmount(): void
}

/** MountScreens uses a chat that stays open after the screens have gone. */
export type MountScreens = (host: HTMLElement, chat: Chat, listeners: ScreenListeners) => Screens

/** PlainMessage is the part of a message that an app gets. It can pass from a frame to its page. */
export type PlainMessage = Pick<Message, 'room' | 'seq' | 'type' | 'data' | 'at'> & {
  from: { id: string; name: string }
}

/** All parts of a Card are shown as text. */
export interface Card {
  title?: string
  text?: string
  fields?: Record<string, string | number>
  /** Addresses by their labels. */
  links?: Record<string, string>
}

export type Drawing = Card | Node | null | undefined

export interface MessageAction {
  label: string
  /** Without it, all types of messages have the action. */
  types?: string[] | undefined
  run: (message: PlainMessage) => unknown
}

/** LiveLook has what a site can add to a live chat. docs/build/live-site.md describes it. */
export interface LiveLook {
  /** The id of the user who gets the host's badge. */
  host?: string | undefined
  /** Shows only the rows, on a transparent background. */
  overlay?: boolean | undefined
  /** By message type. They get only the messages of the staff, the host and the backend, except for viewerTypes. */
  renderers?: Record<string, (message: PlainMessage) => Drawing | Promise<Drawing>> | undefined
  /** The types whose renderers also get the messages of viewers, such as a sticker. Never list a payment. */
  viewerTypes?: readonly string[] | undefined
  actions?: MessageAction[] | undefined
  /** The addresses of pictures by their names. A text shows one as :name:. */
  emotes?: Record<string, string> | undefined
}

/** LiveOptions are the settings of a mounted live chat. */
export interface LiveOptions extends LiveLook {
  /** It is null before the first chat, and between those of two users. */
  chat: Chat | null
  /** The screen shows it while there is no chat, and otherwise only its count of viewers. */
  cdnRoom?: CdnRoom | undefined
  room: string
  at: number | undefined
  lang: string | undefined
  texts: Record<string, unknown> | undefined
  /** Without it, a guest gets no button to log in. */
  onLogin: (() => void) | undefined
}

/** MountLive fills an element with a live chat. The element shows its children until it has a chat. */
export type MountLive = (host: HTMLElement) => { update(options: LiveOptions): void; unmount(): void }

/** OwnedLiveOptions are the settings of a live chat that connects or polls by itself. */
export interface OwnedLiveOptions extends Omit<LiveOptions, 'chat' | 'cdnRoom'> {
  url: string
  cdn: string | undefined
  login: ((last?: Login, url?: string) => Promise<Login | null>) | undefined
  /** The token callback is asked again when this value changes. */
  identity: unknown
}

/** MountOwnedLive is MountLive without a chat of the caller. isAskedAgain lets a guest try the same login again. */
export type MountOwnedLive = (host: HTMLElement) => {
  update(options: OwnedLiveOptions, isAskedAgain?: boolean): void
  logOut(): Promise<void>
  unmount(): void
}

/** ChatElement has the main properties of <madang-chat>. docs/build/element.md describes them. */
export interface ChatElement extends HTMLElement {
  login: ((last?: Login, url?: string) => Promise<Login | null>) | null | undefined
  linkTo: LinkTo | undefined
  texts: Record<string, unknown> | undefined
  /** The live layout shows the chat as of this time, in ms since the epoch. */
  at?: number | null | undefined
  /** They get only the backend's messages, except for viewerTypes. The live layout also trusts the staff and the host. */
  renderers?: LiveLook['renderers']
  actions?: LiveLook['actions']
  emotes?: LiveLook['emotes']
  viewerTypes?: LiveLook['viewerTypes']
  logOut(): Promise<void>
}
