// Push notifications.

import type { Resource } from './base.js'

/**
 * PushState says whether this browser gets Web Push for the user, or why it cannot.
 *
 * - "unavailable": the node has no Web Push, the user is a guest, or the answer is still loading.
 * - "insecure": the page needs https.
 * - "needs-install": an iPhone or iPad has push only in a page that was added to its home screen.
 * - "unsupported": this is no browser, or one without push.
 * - "denied": the user has blocked notifications, and only the browser's settings can allow them again.
 */
export type PushState = 'on' | 'off' | 'unavailable' | 'insecure' | 'needs-install' | 'unsupported' | 'denied'

export interface Push extends Resource {
  readonly state: PushState
  /** The names of the node's providers, such as webpush and fcm. */
  readonly providers: readonly string[]
  readonly choices: PushChoices

  /**
   * enable asks for the permission and subscribes this browser. Call it in the handler of a click, before any await. The
   * subscription lasts until disable or chat.forget, and each later chat of the user renews it by itself.
   */
  enable(options?: PushOptions): Promise<void>
  disable(): Promise<void>
  /** choose changes the named choices for all devices of the user. null removes a choice. */
  choose(change: { [Name in keyof PushChoices]?: PushChoices[Name] | null }): Promise<void>
  /** test sends a notification to all devices of the user, and returns what their services have answered. */
  test(note: { title: string; body?: string }): Promise<PushResult[]>
  /** setToken sets the token of a native app for a provider, such as fcm or apns. An empty token removes it. */
  setToken(provider: string, token: string): Promise<void>
}

export interface PushOptions {
  /** The address of the service worker, as a text or a TrustedScriptURL. Default: the one that the page has registered. */
  worker?: string | { toString(): string }
  /** The address that a tap opens, with {room} for the room's id. Default: this page with #{room}. */
  link?: string
}

export interface PushChoices {
  /** Nothing is sent before this time, in ms since the epoch. */
  pausedUntil?: number
  /** Nothing is sent between two times of the day, such as "22:00", in a zone such as "Asia/Seoul". */
  quiet?: { from: string; to: string; zone: string }
  /** The language of general texts, such as "New message". */
  lang?: string
  /** "sender" leaves out the text, and "none" also the names. The node's own setting applies if it is stricter. */
  content?: 'text' | 'sender' | 'none'
}

export interface PushResult {
  readonly device: string
  /** True for the device of this chat. */
  readonly current: boolean
  readonly provider: string
  /** "sent" if the service has accepted the push, "skipped" in a pause or in quiet hours, or another status of push.send. */
  readonly status: string
  readonly reason: string | undefined
}
