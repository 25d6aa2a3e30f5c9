import type { Hub } from '../hub.js'
import { PagedList, pagerOf, type Pager } from '../pages.js'
import type { People } from '../people.js'
import type { Inbox, Notice } from '../types/index.js'
import type { Notified } from '../wire.js'

interface InboxPage {
  entries: Notified[]
  head: number
  read: number
  unread: number
  more: boolean
  next?: number
}

/** isNotice is false for the event restored, which the inbox has like each other log. */
export function isNotice({ type }: { type: string }): boolean {
  return type !== 'system'
}

export function noticeOf({ type, seq, ts, data }: Notified, people: People): Notice {
  return { type, seq, at: ts, data, room: data.room, by: data.by && people.of(data.by) }
}

export function noticePager({ calls }: Hub): Pager<Notified> {
  return pagerOf<Notified>(calls, { method: 'inbox', items: 'entries', cursor: 'before', isReversed: true, keeps: isNotice })
}

export class InboxList extends PagedList<Notified, Notice> implements Inbox {
  readonly #counts: Pick<InboxPage, 'head' | 'read' | 'unread'>

  constructor(readonly hub: Hub) {
    const counts = { head: 0, read: 0, unread: 0 }
    const pager = async (before: unknown) => {
      const { entries, head, read, unread, more, next } = await hub.calls.read<InboxPage>('inbox', { before })
      Object.assign(counts, { head, read, unread })
      return { items: entries.filter(isNotice).reverse(), next: more ? next : undefined }
    }
    super(hub.resources, pager, entry => noticeOf(entry, hub.people))
    this.#counts = counts
  }

  get unread(): number {
    this.use()
    return this.#counts.unread
  }

  get readUntil(): number {
    this.use()
    return this.#counts.read
  }

  async markRead(seq?: number): Promise<void> {
    if (seq === undefined) await this.load()
    const mark = seq ?? this.#counts.head
    if (mark > this.#counts.read) await this.write('read', { room: `inbox~${this.hub.me.id}`, seq: mark })
  }

  /** marked is called when a mark or a row has changed. Reading a room also reads its mentions. */
  marked(): void {
    if (this.#counts.unread > 0) this.invalidate()
  }
}
