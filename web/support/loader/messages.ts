// The messages between the loader in a site's page and the panel in its frame. Each carries the sender's whole state.
import type { Extensions, MessageAction, PlainMessage } from '../../ui/extensions'

export interface PageState {
  isOpen: boolean
  page: string
  language?: string | undefined // missing if the site names none; the panel then follows the browser
  theme: string | undefined
  identity: string | undefined
  mustReset: boolean // the panel forgets its visitor before it applies the rest
  saved: string | null // the value in the site's localStorage, which may be a login
}

export interface PanelState {
  unread: number
  hasWritten: boolean // the loader creates the frame at once on later pages
  login?: string | undefined // of an anonymous visitor, for the loader to store
  color?: string | undefined
  wantsClose?: boolean
}

// lib/widget.ts sends an ExtensionOffer as JSON in the field extensions, with a port for the calls.
export interface ExtensionOffer {
  texts: Extensions['texts']
  renderers: string[] // their types
  actions: Omit<MessageAction, 'run'>[]
}

// A call without an action asks for a card, and has a port for it.
export interface ExtensionCall {
  action?: number
  message: PlainMessage
}
