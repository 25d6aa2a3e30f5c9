// Logins, and the options of connect.

import type { Vault } from './files.js'

export interface Login {
  user: string
  token: string
  expires_at: number
  renewal?: string
  /** The name under which the list of devices shows this login. */
  device?: string
}

export interface LoginOptions {
  /** A new login replaces the renewal secret of its device. Default: a name such as "Firefox on Linux 3f9a1c07". */
  device?: string
  /** Keeps the default name for this browser. Default: localStorage. Without any, each login is a new device. */
  storage?: Storage
  /** follow sends the password on to the target of an HTTP redirect. Default: the login fails. */
  redirect?: 'follow' | 'manual'
}

export interface Accounts {
  /** "any": a name is enough. "none": users have tokens of another service. */
  password: 'any' | 'needed' | 'none'
  register: 'open' | 'token' | 'closed'
  guest: boolean
  /** The number of characters that a new password needs, if password is "needed". */
  minPasswordLength?: number
  /** The node's own pages offer single sign-on. With "only" they hide the password form. */
  sso?: 'offered' | 'only'
}

export interface Options {
  /** The http(s) address of the broker. Default: the page's origin. */
  url?: string
  /** The addresses of further nodes of the same cluster. The chat also learns those that a node names. */
  urls?: readonly string[]
  /**
   * Called at the start, and with the last login a minute before its token ends. null connects as a guest.
   * url is set while the chat uses another node than its first; ask that one.
   */
  login?: (last?: Login, url?: string) => Promise<Login | null>
  /** Names the user before the first login, as Login.user does. A start without a network then has their unsent messages and cache. */
  user?: string
  /** For a page that only shows live rooms: the chat starts faster, and has no list of rooms, inbox or broadcasts. */
  viewer?: boolean
  /** Keeps the list of rooms and their messages on the device. */
  cache?: Cache
  /** A connected MQTT.js client, instead of url and login. */
  mqtt?: Client
  /** The namespace of guests, and of a client that was handed in. Default: chat. */
  namespace?: string
  /** Keeps unsent messages, the positions of a bot and chat.local. Default: localStorage. */
  storage?: Storage
  /** Keeps the files of unsent messages. Default: IndexedDB. */
  vault?: Vault
}

/** Cache has the saved rooms of one user. createCache of @madang/chat/cache makes one. */
export interface Cache {
  /** Only the library calls attach. Its argument and result can change in any version. */
  attach(session: object): unknown
}

/** Client is the part of MQTT.js that the library uses. A smaller client may replace it. */
export interface Client {
  readonly connected: boolean
  on(event: string, listener: (...args: any[]) => void): unknown
  publish(topic: string, payload: string, options: { qos: 0 | 1 }, done?: (error?: any, packet?: any) => void): unknown
  subscribe(filters: string[], options: { qos: 1 }, done?: (error?: any) => void): unknown
  unsubscribe(filters: string[]): unknown
}
