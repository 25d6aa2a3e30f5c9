// The entry @madang/chat/element. In a browser it defines <madang-chat> and loads its screens; on a server it does nothing.
import type { LinkTo } from './embedding.js'
import './screens/element.js'
import type { Login } from './types/index.js'

export type { LinkTo, MountScreens, Part, ScreenListeners, ScreenOptions, Slot } from './embedding.js'

/** ChatElement has the main properties of <madang-chat>. docs/build/element.md describes them. */
export interface ChatElement extends HTMLElement {
  login: ((last?: Login, url?: string) => Promise<Login | null>) | null | undefined
  linkTo: LinkTo | undefined
  texts: Record<string, unknown> | undefined
  logOut(): Promise<void>
}
