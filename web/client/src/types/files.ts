// Files of messages, and their addresses.

import type { Problem, User } from './base.js'

/** DiskFile is a file of a React Native app. The system uploads it from its address. */
export interface DiskFile {
  readonly uri: string
  readonly type: string
  readonly size: number
  /** With read, a large file goes up in parts that pass through JavaScript, and continues after a failure. */
  readonly read?: (offset: number, length: number) => Uint8Array | Promise<Uint8Array>
}

/** Attachment is a file to send, with what the app knows about it. The node measures most pictures itself. */
export interface Attachment {
  data: Blob | DiskFile
  /** Default: the name of a File, or "file". */
  name?: string
  width?: number
  height?: number
  /** Seconds of a video or a sound. */
  duration?: number
  blurhash?: string
  /** A picture that becomes the preview of a video. */
  poster?: Blob | DiskFile
  /** Keeps the metadata of a picture or video, with its location. Without it, the node refuses a file that it cannot clean. */
  original?: boolean
}

/** Vault keeps the files of one user's unsent messages across a restart. A key names a message. */
export interface Vault {
  get(key: string): Promise<readonly Attachment[] | undefined>
  /** send calls set before it stores the message. A set that finishes at once lets no crash lose a file. */
  set(key: string, attachments: readonly Attachment[]): Promise<void>
  remove(key: string): Promise<void>
  keys(): Promise<string[]>
  /** chat.forget calls clear. */
  clear(): Promise<void>
}

export interface MessageFile {
  /** Missing until the file is uploaded. */
  readonly id?: string
  readonly name: string
  /** The node decides the type by the content. */
  readonly type: string
  readonly size: number
  readonly sha256?: string
  /** The size of the upright picture or video. */
  readonly width?: number
  readonly height?: number
  readonly duration?: number
  readonly blurhash?: string
  /** Whether the node has a preview. */
  readonly thumb?: boolean
  /** While the message is unsent: the uploaded share of the file from 0 to 1, and the file as this device has it. */
  readonly progress?: number
  readonly local?: Attachment | undefined
}

/** RoomFile is a file with the seq, time and writer of its message. */
export interface RoomFile extends MessageFile {
  readonly id: string
  readonly seq: number
  readonly at: number
  readonly from: User
}

/** FileLink has absolute addresses that need no token. They work only while the user may read the message. */
export interface FileLink {
  readonly url: string
  readonly thumb: string | undefined
  /** Makes a browser save the file instead of showing it. */
  readonly download: string
}

/** LinkListener gets a link, or the reason why there is none. */
export type LinkListener = (link: FileLink | undefined, problem?: Problem) => void

/** FileLimits has sizes in bytes. A limit of 0 is no limit. */
export interface FileLimits {
  readonly enabled: boolean
  readonly maxSize: number
  /** What the user's files take now, and what they may take. */
  readonly used: number
  readonly quota: number
}
