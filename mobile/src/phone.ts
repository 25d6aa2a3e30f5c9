// The interface to the system. The entry /expo implements it; tests and apps without Expo supply their own.

import type { Attachment, Login } from '@madang/chat'

export interface Phone {
  /** The http(s) address of the broker. */
  readonly url: string
  /** The addresses of further nodes. The app also learns those that a node names. */
  readonly urls?: readonly string[]
  /** The url of the app's earlier versions, after the broker has got a new one. It only names the login and the saved data. */
  readonly formerUrl?: string
  /** Returns a token of the app's own issuer. Without it, users log in with a password. */
  readonly login?: (last?: Login) => Promise<Login | null>
  /** Names the device in the user's list, such as "Pixel 8". */
  readonly model: string
  readonly databases: Databases
  readonly secrets: Secrets
  readonly lifecycle: Lifecycle
  /** Without it, the app has no push. */
  readonly notifications?: Notifications
  /** Asks for the permission to notify, and returns whether the user gave it. Call it after a tap. */
  enablePush(): Promise<boolean>
  /** Without it, the screens do not offer to send pictures. */
  readonly pictures?: Pictures
  /** Returns a directory for downloaded pictures, which the system may empty. Without it, Image loads and caches them itself. */
  readonly cacheFolder?: ((name: string) => CacheFolder) | undefined
  /** Writes to the clipboard. */
  copy?(text: string): Promise<void>
}

export interface Databases {
  /** open creates the SQLite file if it does not exist. */
  open(name: string): Promise<Database>
  remove(name: string): Promise<void>
}

export type SQLValue = string | number | null

export interface Statement {
  readonly sql: string
  readonly params?: readonly SQLValue[]
}

export interface Database {
  /** query runs one statement at once, and returns its rows. A change is on the disk when it returns. */
  query<Row>(sql: string, params?: readonly SQLValue[]): Row[]
  /** write runs the statements in one transaction, without blocking the screen. It never includes a statement of query. */
  write(statements: readonly Statement[]): Promise<void>
  close(): Promise<void>
}

/** Secrets is the key store of the system. */
export interface Secrets {
  get(key: string): Promise<string | null>
  set(key: string, value: string): Promise<void>
  remove(key: string): Promise<void>
}

/** Each function that takes a listener returns a function that removes it. */
export interface Lifecycle {
  /** An app that iOS calls inactive is in the foreground. */
  isInForeground(): boolean
  onForeground(listener: (isInForeground: boolean) => void): () => void
  /** The listener runs when the phone gains a network, or changes to another. */
  onNetwork(listener: () => void): () => void
}

/** PushList names the screen with the invitations (RoomList), or that with the contact requests (PeopleList). */
export type PushList = 'chats' | 'people'

/** PushTarget says which user and message a notification is for. */
export interface PushTarget {
  readonly user: string
  /** Empty unless the notification is for a message. */
  readonly room: string
  readonly seq?: number
  /** The list that a tap opens, for an invitation or a contact request. */
  readonly list?: PushList
}

export interface PushToken {
  /** The name of a provider in the node's configuration, such as "fcm". */
  readonly provider: string
  readonly token: string
  /** With it, the name is only a preference: the node's only provider for this service gets the token. */
  readonly service?: 'fcm' | 'apns' | 'apns-sandbox'
}

export interface Notifications {
  /** token returns null while the user has not given the permission. */
  token(): Promise<PushToken | null>
  onToken(listener: (token: PushToken) => void): () => void
  /** The listener also gets the tap that has started the app. */
  onTap(listener: (target: PushTarget) => void): () => void
  /** filterBanners decides which notifications appear while the app is in the foreground. */
  filterBanners(shows: (target: PushTarget) => boolean): () => void
  /** dismiss removes the notifications for which isOver returns true, or all of them. */
  dismiss(isOver?: (target: PushTarget) => boolean): Promise<void>
  setBadge(count: number): Promise<void>
}

export interface Pictures {
  /** pick lets the user choose pictures, and returns them scaled, as JPEG. It returns none if the user cancels. */
  pick(limit: number): Promise<Attachment[]>
  /** folder returns a directory of the app that the system never empties. Without it, IndexedDB keeps unsent pictures. */
  folder?(name: string): Folder
}

/** Folder has files by their names, because the path of an app's directory changes with an update on iOS. */
export interface Folder {
  /** The copy is complete when add returns. */
  add(name: string, uri: string): void
  /** find returns the present address of a file, if it exists. */
  find(name: string): string | undefined
  /** read returns a part of a file. Without it, an interrupted upload starts again from its beginning. */
  read?(name: string, offset: number, length: number): Uint8Array | Promise<Uint8Array>
  remove(name: string): void
  clear(): void
}

export interface CacheFolder extends Omit<Folder, 'add' | 'read'> {
  /** list returns the files, oldest first. It is called before the first download, and deletes the rest of unfinished ones. */
  list(): { name: string; size: number }[]
  /** download returns the size of the file. It leaves no file if it fails, or if the signal was aborted before its end. */
  download(name: string, url: string, signal: AbortSignal): Promise<number>
}
