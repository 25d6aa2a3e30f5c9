// The messages between the loader in a site's page and the panel in its frame. Each carries the sender's whole state.

export interface PageState {
  isOpen: boolean
  page: string
  language: string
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
