import type { Chat, Events, Message, Options, Problem, ReportReason, Room } from '../types/index.js'

/** Ban is the viewer's own ban. */
export interface Ban {
  readonly reason: string | undefined
  /** When it expires, in ms since the epoch. Without it, the ban lasts until it is lifted. */
  readonly until: number | undefined
}

/** LiveFeed has the newest 100 messages of a room. It changes at most five times a second, and sends no read marks. */
export interface LiveFeed extends Events<{ change: void }> {
  /** Deleted and expired messages leave this list. A held feed keeps their stubs. */
  readonly messages: readonly Message[]
  /** Set it to true, and messages also has the announcements that arrive, each with its event. */
  showsAnnouncements?: boolean
  /** Set it to leave out the messages for which it returns false. They then take none of the 100 places. */
  shows?: ((message: Message) => boolean) | undefined
  /** After a failure the feed tries again by itself. */
  readonly status: 'loading' | 'ready' | 'failed'
  readonly problem: Problem | undefined
  /** Set while a ban keeps a connected viewer from reading. */
  readonly ban?: Ban | undefined
  /** True while the device or its link is too slow for the room. The feed then lacks messages, but no deletions. */
  readonly isSkipping: boolean
  readonly isHeld: boolean
  /** So many messages have come since the feed was held. */
  readonly waiting: number
  /** hold keeps the present rows, which still get their edits and deletions. false returns to the newest ones. */
  hold(on: boolean): void
  /** seek shows the room as of a time in ms since the epoch, or with undefined the present. */
  seek(at: number | undefined): void
  /** post returns when the text is stored. A refused text leaves the outbox. */
  post(text: string): Promise<void>
  /** message returns one message that may not be shown, such as a pinned one. */
  message(seq: number): Promise<Message | undefined>
  close(): void
}

export interface CdnOptions {
  /** The address of the CDN or proxy in front of the nodes. */
  cdn: string
  /** The id of a room that guests may read. */
  room: string
  /** As in connect. Without it, the viewer is a guest. */
  login?: Options['login'] | undefined
}

export interface CdnEvents {
  change: void
  /** The cheers of one second, by their name. */
  cheer: Readonly<Record<string, number>>
  /** The pinned message with this seq may have changed. */
  revised: number
}

/** CdnRoom is a public room that is read through a CDN. Its fields have the meaning of those of Chat and Room. */
export interface CdnRoom
  extends
    Events<CdnEvents>,
    Pick<Chat, 'me' | 'status' | 'now' | 'userChanges' | 'verifying' | 'loginFailed'>,
    Pick<Room, 'id' | 'viewers' | 'pinned' | 'frozen' | 'slowMode' | 'minLevel' | 'noRepeats' | 'maxLength'>,
    Pick<Room, 'muted' | 'mutedUntil' | 'muteReason' | 'cheer'> {
  /** Its seek has no effect, and its post never retries. */
  readonly feed: LiveFeed
  /** True for a moderator, who needs a connection to act. */
  readonly isStaff: boolean
  /** The viewer learns of a ban, and of a mute, only when the node refuses a message or a cheer. */
  readonly banned: boolean
  /** Set while banned is true. */
  readonly ban?: Ban | undefined
  /** The seconds in which a viewer can delete their own message; 0 means no limit. */
  readonly editWindow?: number
  /** setLogin changes the user, and keeps the rows. */
  setLogin(login: Options['login'] | undefined): void
  /**
   * recheck asks the node for a user's ban and mute, if that user is the viewer. Call it when the viewer returns from a
   * connection. The given ban applies until the node has responded.
   */
  recheck?(user: string, ban?: Ban): void
  report(seq: number, reason: ReportReason, text?: string): Promise<void>
  /** delete deletes one of the viewer's own messages. */
  delete(message: Message): Promise<void>
  close(): void
}
