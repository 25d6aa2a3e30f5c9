// The entry @madang/chat/element. In a browser it loads and defines <madang-chat>; on a server it does nothing.
import type { LinkTo } from './embedding.js'
import { keepTrying, loadPart } from './parts/load.js'
import type { Login } from './types/index.js'

export type { LinkTo, MountScreens, Part, ScreenListeners, ScreenOptions, Slot } from './embedding.js'

/** ChatElement has the main properties of <madang-chat>. docs/build/element.md describes them. */
export interface ChatElement extends HTMLElement {
  login: ((last?: Login, url?: string) => Promise<Login | null>) | null | undefined
  linkTo: LinkTo | undefined
  texts: Record<string, unknown> | undefined
  logOut(): Promise<void>
}

if (typeof customElements !== 'undefined')
  keepTrying(
    () => loadPart(() => import('./screens/element.js')),
    () => {},
  )
