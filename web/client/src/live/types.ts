import type { Events, Message, Problem } from '../types/index.js'

/** LiveFeed has the newest 100 messages of a room. It changes at most five times a second, and sends no read marks. */
export interface LiveFeed extends Events<{ change: void }> {
  /** Deleted and expired messages leave this list. A held feed keeps their stubs. */
  readonly messages: readonly Message[]
  /** After a failure the feed tries again by itself. */
  readonly status: 'loading' | 'ready' | 'failed'
  readonly problem: Problem | undefined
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
