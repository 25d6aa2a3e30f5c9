// The calls of a chat to its cache. The code behind them is in cache/, which only apps with a cache load.

import type { RoomPacket } from './incoming.js'
import type { Row } from './room/row.js'
import type { Page } from './wire.js'

/** Where selects a page. Without before and after it is the newest one. */
export interface Where {
  before?: number
  after?: number
  limit?: number
}

/** View names one view of a room. */
export interface View {
  readonly channel: { readonly id: string }
  page(where: Where): Promise<Page>
}

/** SavedView has what a view shows until its first page comes. */
export interface SavedView {
  readonly rows: readonly Row[]
  readonly hasOlder: boolean
  /** page loads the newest page. It is as long as rows, so that the reader keeps their place. */
  page(): Promise<Page>
  /** showOlder adds saved rows, and returns false if there are no more. */
  showOlder(): boolean
  /** loadBehind runs the first load of the view, for which nobody waits. It repeats the load, or calls fail and reports why. */
  loadBehind(load: () => Promise<void>, fail: () => void): void
}

/** Keeper keeps the saved rooms equal to those of the broker. */
export interface Keeper {
  /** opened is called when a connection has loaded the list of rooms. */
  opened(): void
  /** belongsTo is false if the saved rooms are of another lineage. */
  belongsTo(lineage: string): boolean
  received(packet: RoomPacket): void
  paged(view: View, where: Where, page: Page): void
  /** view returns nothing unless the view is saved. */
  view(view: View): SavedView | undefined
  /** stop saves the last changes. forget deletes all that is saved. */
  stop(): void
  forget(): Promise<void>
}
