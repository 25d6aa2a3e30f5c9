// What belongs to a user in all rooms.

import type { List, Resource, User } from './base.js'

/** Person is a user with profile and presence. */
export interface Person extends Resource {
  readonly user: User
  /** Whether the broker has a profile of this id. Missing while it loads. */
  readonly exists: boolean | undefined
  /** Only names and avatars have a topic. A change of other attributes shows after a reload. */
  readonly attributes: Readonly<Record<string, any>>
  /** Only contacts, and users who share a direct or private room, see the presence. For others it is missing. */
  readonly online: boolean | undefined
  readonly lastActiveAt: number | undefined
  /** Changes when a device of the user publishes, changes or loses its keys. */
  readonly keysVersion?: number | undefined
}

export interface ProfileChange {
  name?: string
  /** null removes the avatar, or one of the attributes. */
  avatar?: string | null
  attributes?: Record<string, unknown>
  password?: string
  oldPassword?: string
}

export interface Contact {
  readonly user: User
  /** "pending": the user has asked. "requested": the other one has asked. */
  readonly status: 'mutual' | 'pending' | 'requested'
  readonly since: number
}

/** Contacts loads all its pages at once. */
export interface Contacts extends List<Contact> {
  /** add sends a request, or accepts one. */
  add(user: string): Promise<void>
  /** remove ends a contact, or declines a request. */
  remove(user: string): Promise<void>
}

/** Blocks loads all its pages at once. */
export interface Blocks extends List<User> {
  add(user: string): Promise<void>
  remove(user: string): Promise<void>
}

export interface Privacy {
  hideReceipts: boolean
  hidePresence: boolean
}

/** Settings are private, and the same on all devices of the user. */
export interface Settings extends Resource {
  readonly values: Readonly<Record<string, any>>
  readonly version: number
  readonly privacy: Readonly<Privacy>
  /** set changes the named settings. null removes one. */
  set(values: Record<string, unknown>, ifVersion?: number): Promise<void>
  setPrivacy(change: Partial<Privacy>): Promise<void>
}

export interface Device {
  readonly id: string
  /** Whether this is the device of this chat. */
  readonly current: boolean
  readonly connected: boolean
  readonly lastActiveAt: number | undefined
  readonly address: string | undefined
}

/** Devices has no topic. Call reload when a screen shows the list. */
export interface Devices extends List<Device> {
  /** remove logs a device out. */
  remove(id: string): Promise<void>
  removeOthers(): Promise<void>
}

export interface Notice {
  type: 'invited' | 'invitation' | 'removed' | 'role' | 'mentioned' | 'contact'
  seq: number
  room: string | undefined
  by: User | undefined
  at: number
  data: any
}

/** Inbox has the notices, newest first. */
export interface Inbox extends List<Notice> {
  readonly unread: number
  readonly readUntil: number
  markRead(seq?: number): Promise<void>
}

export interface Invitation {
  readonly room: string
  readonly name: string
  readonly by: User
  readonly at: number
}

/**
 * Invitations has the invitations that wait for an answer, under the rule acceptInvitations. One that was withdrawn, or
 * declined on another device, leaves the list at the next reload.
 */
export interface Invitations extends List<Invitation> {
  accept(room: string): Promise<void>
  decline(room: string): Promise<void>
}

export interface Signal {
  readonly from: User
  readonly device: string | undefined
  readonly at: number
  readonly data: any
}

export interface Broadcast {
  readonly seq: number
  readonly from: User
  readonly at: number
  readonly type: string
  readonly data: any
  readonly meta?: Readonly<Record<string, any>>
}

/** Broadcasts has the messages to all users, newest first. */
export interface Broadcasts extends List<Broadcast> {
  /** post is for admins. The default type is text. */
  post(data: unknown, type?: string): Promise<void>
}

export interface RuleValues {
  createRooms: 'all' | 'admins'
  invite: 'operators' | 'members' | 'owners'
  writeToStrangers: 'all' | 'contacts'
  acceptInvitations: boolean
  findUsers: 'all' | 'registered' | 'none'
  /** Only admins see the two lists. */
  forbiddenWords: readonly string[]
  forbiddenLinks: readonly string[]
  onForbidden: 'refuse' | 'mask'
  /** The seconds in which authors can edit and delete a message; 0 means no limit. Admins are exempt. */
  editWindow?: number
}

/** Rules are those of the namespace. They have no topic, so a change by others shows after a reload or a reconnect. */
export interface Rules extends Resource {
  /** The defaults, until the rules are loaded. */
  readonly values: Readonly<RuleValues>
  /** Whether the user is an admin of the namespace, who may call set. */
  readonly isAdmin: boolean
  /** Whether only the app's backend and admins create rooms, and set names and pictures. */
  readonly backendOnly: boolean
  set(change: Partial<RuleValues>): Promise<void>
}

/** Local keeps JSON values of the app for this user in the chat's storage, such as drafts. It works once chat.me is known. */
export interface Local {
  get(key: string): unknown
  set(key: string, value: unknown): void
  remove(key: string): void
}
