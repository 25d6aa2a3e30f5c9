import type { Where } from '../keeper.js'
import { hasCode } from '../problem.js'
import { isObject } from '../shape.js'
import type { Page } from '../wire.js'
import type { Channel } from './channel.js'
import { isMessage } from './row.js'

const pageSize = 50

/** Placed has the fields that decide in which views a message stands. */
export interface Placed {
  type: string
  thread?: number | undefined
  meta?: unknown
}

/** History reads the pages of one view of a room. This one has all messages. */
export class History {
  constructor(readonly channel: Channel) {}

  /** shows reports whether a new entry belongs to the view. */
  shows(entry: Placed): boolean {
    return isMessage(entry)
  }

  /** showsStrays is true if the view has the messages that name a thread, but that the broker does not count as answers. */
  get showsStrays(): boolean {
    return false
  }

  /** page is find, and also gives the page to the cache. */
  async page(where: Where): Promise<Page> {
    const page = await this.find(where)
    this.channel.hub.keeper?.paged(this, where, page)
    return page
  }

  /** find returns at least one row, unless there is none in that direction. The broker may end a page before it finds one. */
  async find(where: Where): Promise<Page> {
    let page = await this.ask(where)
    while (page.messages.length === 0 && page.more && page.next !== undefined) {
      page = await this.ask(where.after === undefined ? { before: page.next } : { after: page.next })
    }
    return page
  }

  /** one returns a page that has the message with this seq, if it can be read. */
  async one(seq: number): Promise<Page> {
    const page = await this.read({ after: seq - 1, limit: 1 })
    return { ...page, messages: page.messages.filter(entry => entry.seq === seq) }
  }

  protected ask(where: Where): Promise<Page> {
    return this.read(where)
  }

  protected async read(params: object): Promise<Page> {
    try {
      return await this.channel.read<Page>('history', { limit: pageSize, ...params })
    } catch (error) {
      if (!this.channel.id.startsWith('dm~') || !hasCode(error, 'not_found')) throw error
      return { messages: [], head: 0, more: false } // the first message creates a direct room
    }
  }
}

/** ThreadHistory reads the answers to one message. */
export class ThreadHistory extends History {
  constructor(channel: Channel, readonly seq: number) {
    super(channel)
  }

  override shows(entry: Placed): boolean {
    return isMessage(entry) && entry.thread === this.seq
  }

  protected override async ask(where: Where): Promise<Page> {
    const page = await this.read({ ...where, thread: this.seq })
    const messages = page.messages.filter(({ seq }) => seq !== this.seq)
    const reachedRoot = where.after === undefined && messages.length < page.messages.length
    return { ...page, messages, more: page.more && !reachedRoot }
  }
}

/** TimelineHistory reads messages and events. */
export class TimelineHistory extends History {
  override shows(entry: Placed): boolean {
    if (!isMessage(entry)) return entry.type === 'system'
    return !entry.thread || isObject(entry.meta) && entry.meta['in_room'] === true
  }

  override get showsStrays(): boolean {
    return true
  }

  protected override ask(where: Where): Promise<Page> {
    return this.read({ ...where, view: 'timeline' })
  }
}
