import type { Chat, Message, Room, User } from '@madang/chat'
import type { ReactElement } from 'react'

/** Intent says what the text in the composer is for, if it is no plain message. */
export interface Intent {
  kind: 'reply' | 'edit'
  message: Message
}

/** Replaces or wraps the bubble of a message. Keep its identity, or all rows render again with each new message. */
export type RenderMessage = (message: Message, bubble: ReactElement) => ReactElement | null

/** Scene is what the rows of one room share. It keeps its identity while messages arrive. */
export interface Scene {
  chat: Chat
  /** The room itself, not a snapshot. */
  room: Room
  /** The users whose messages are hidden. A direct room hides none. */
  blocked: ReadonlySet<string> | undefined
  showMenu: (message: Message) => void
  showPerson: (user: User) => void
  showPicture: (message: Message, index: number) => void
  jumpTo: (seq: number) => void
  renderMessage: RenderMessage | undefined
}
