import type { Calls } from './calls.js'
import type { Keeper } from './keeper.js'
import type { Link } from './link.js'
import type { Outbox } from './outbox.js'
import type { People } from './people.js'
import type { Recent } from './recent.js'
import type { Resources } from './resource.js'
import type { Row } from './room/row.js'
import type { Clock } from './time.js'
import type { Topics } from './topics.js'
import type { DiskFile, FileLimits, FileLink, LinkListener, Problem, User } from './types/index.js'
import type { Listed, Removed } from './wire.js'

/** Transfers is the part of a chat that uploads files and gets their links. */
export interface Transfers {
  /** update is called when the items with files, the user, or the end of the chat may have changed. */
  update(): void
  limits(): Promise<FileLimits>
  link(room: string, id: string): Promise<FileLink>
  followLink(room: string, id: string, listener: LinkListener): () => void
  /** setAvatar sets the picture of a room, or without one that of the user. */
  setAvatar(picture: Blob | DiskFile | null, room?: string): Promise<void>
}

/** Hub is what the rooms and the account of a chat share. */
export interface Hub {
  readonly me: User
  /** The chat has no list of rooms; see Options.viewer. */
  readonly isViewer: boolean
  /** The open connection, if there is one. */
  readonly link: Link | undefined
  readonly keeper: Keeper | undefined
  readonly calls: Calls
  readonly clock: Clock
  readonly outbox: Outbox
  readonly people: People
  readonly recent: Recent<Row>
  readonly resources: Resources
  readonly topics: Topics
  readonly list: {
    /** Without this sync token, the next connection loads the whole list. */
    token: string | undefined
    /** add lists a room from the answer to a call. */
    add(answered: Listed): void
    /** put takes over a change of the list. */
    put(change: Listed | Removed): void
    /** sort is called when the newest message or the counts of a room have changed. */
    sort(): void
  }
  /** transfers loads the code for files at its first call. */
  transfers(): Promise<Transfers>
  report(problem: Problem): void
}
