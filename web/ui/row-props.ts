// What a row of the feed shares with its parts.
import type { Chat, Feed, Message, Room, User } from '@madang/chat'
import type { ComponentChildren, ComponentType } from 'preact'
import type { Ui } from './context'
import { actionsFor } from './extensions'
import type { VoiceNoteProps } from './files/attached'

// Actions is what the rows of one feed can do. Keep the object the same between renders. A missing function hides its control.
export interface Actions {
  ui: Ui
  chat: Chat
  room: Room
  me: string
  isGuest: boolean
  canModerate: boolean
  isPlain?: boolean // the rows have only the actions of the app, and ticks instead of the number of readers
  reply(message: Message): void
  edit(message: Message): void
  jump(seq: number): void
  pin(message: Message, on: boolean): void
  // openThread shows the thread whose first message has this seq. The feed of a thread does not offer it.
  openThread?: ((seq: number) => void) | undefined
  // showUser shows a profile. The anchor is the picture or name that was pressed, for showPopup.
  showUser?: ((user: User, anchor: Element) => void) | undefined
  // linkTo returns the absolute address of a stored message. The row copies it and confirms that.
  linkTo?: ((message: Message) => string) | undefined
  // drawOwn returns the content of a bubble, if the embedding app draws this message. text shows until then.
  drawOwn?: (message: Message, text: ComponentChildren) => ComponentChildren
  // moderate returns the items of the menu with which a moderator stops the writer.
  moderate?: ((message: Message) => ComponentChildren) | undefined
  // report lets the user report a message of another user.
  report?: ((message: Message) => unknown) | undefined
  // forward lets the user send a copy of a message to other rooms.
  forward?: ((message: Message) => unknown) | undefined
  // VoiceNote is the player for voice notes. Without it, they show as audio files.
  VoiceNote?: ComponentType<VoiceNoteProps>
  // LinkCard draws the link preview among a message's annotations.
  LinkCard?: ComponentType<{ message: Message }>
  // markUnread flags the room and should close it. The feed of a thread does not offer it.
  markUnread?: (() => unknown) | undefined
}

export interface RowProps {
  message: Message
  quoted: Message | undefined // what the message answers, if it is loaded
  root: Message | undefined // the first message of its thread, if it is loaded
  run: readonly Message[] | undefined // the events for which the row stands
  view: Feed
  inThread: boolean // the view is a thread
  hasCounts: boolean // the view is the timeline of a group, which shows how many members have not read
  actions: Actions
  language: string
  newDay: boolean
  continues: boolean // the row above has the same writer
  timed: boolean // the row below does not have the same writer and time
  firstNew: boolean
  active: boolean // the pointer or the focus is here
  inTabOrder: boolean
  pinned: boolean
  marked: boolean // the reader has jumped here
}

// hasTools reports whether a row has buttons and a menu.
export const hasTools = ({ message, actions }: Pick<RowProps, 'message' | 'actions'>): boolean =>
  (!actions.isPlain || actionsFor(actions.ui.extensions.value, message).length > 0) &&
  message.seq !== undefined &&
  !message.deleted &&
  !message.event
