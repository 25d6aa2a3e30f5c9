import { Alarm } from '../time.js'
import type { Head, Listed, Mark, Page, RoomInfo } from '../wire.js'
import { smallRoom, type Channel } from './channel.js'
import { headOf } from './preview.js'
import { readMentionedThreads } from './mentions.js'

const mostDue = 100 // times at which a row is checked
const recountSpread = 10_000 // ms over which the members of a large room ask for their counts
const previewDepth = 20 // messages among which one that is not deleted is sought

const ownFields = [
  'mentions', 'notify', 'notify_own', 'notify_until', 'muted', 'muted_until', 'pinned_at', 'archived', 'hidden', 'marked_unread', 'visible_from',
  'peer',
] as const

/** Listing is the row of a room in the user's list: its newest message, counts and marks. */
export class Listing {
  row: Listed | undefined // missing unless the user is a member
  threadsRead = 0 // mentions in threads up to this seq are to be read, once the broker has the mark of the room
  #since = 0 // when the room came into the list
  #read = 0 // the marks that this device has set
  #delivered = 0
  #readCount: number | undefined // The room had this many messages when the device last read all of them.
  #rowsTaken = 0
  #hasHead = false // without one, the row may come from a cache, and from before a restore of the broker
  #due: number[] = [] // times at which the row changes without a packet, earliest first
  readonly #alarm = new Alarm(() => { void this.#expire() })

  constructor(readonly channel: Channel, readonly changed: () => void) {}

  get readUntil(): number {
    return Math.max(this.#read, this.row?.read ?? 0)
  }

  /** newest is the time of the newest message, or when the room came into the list. */
  get newest(): number {
    return Math.max(this.row?.last?.ts ?? 0, this.#since)
  }

  /** badge is the room's share of the number on the app's icon. */
  get badge(): number {
    const { notify = 'all', unread = 0, mentions = 0, marked_unread } = this.row ?? {}
    if (notify === 'none') return 0
    return Math.max(notify === 'all' ? unread : mentions, marked_unread ? 1 : 0)
  }

  /** take replaces the row. What this device has seen or read since the broker made it stays. */
  take(row: Listed | undefined, isNew: boolean): void {
    const old = this.row
    if (isNew && !old) this.#since = this.channel.hub.clock.now()
    this.#rowsTaken++
    this.row = row
    if (row && old?.last && this.#hasHead && old.n > row.n) this.headed({ ...old.last, seq: old.head, n: old.n })
    if (row && this.#read > (row.read ?? 0) && this.#read <= (this.row?.head ?? 0)) this.#applyOwnMark()
    for (const time of [row?.last?.expires_at, row?.notify_until, row?.muted_until]) this.#checkAt(time)
    this.#readThreads()
    this.changed()
  }

  /** reset drops the marks that this device has set. */
  reset(): void {
    this.#read = 0
    this.#readCount = undefined
    this.#delivered = 0
    this.threadsRead = 0
  }

  /** write makes a call that answers with the row. A row that has come meanwhile may be older or newer than the answer. */
  async write(method: string, params: object): Promise<void> {
    const taken = this.#rowsTaken
    const row = await this.channel.call<Listed>(method, params)
    if (!this.row) return
    if (taken === this.#rowsTaken) this.channel.hub.list.put(row)
    else await this.#loadOwnFields().catch(() => {}) // it fails only if the user has left
  }

  /** headed records the newest message. The number of unread ones is an estimate until the broker's answer to sendDelivered. */
  headed(head: Head): void {
    const { row } = this
    const { seq, n = 0, from, silent = 0 } = head
    if (!row || seq < row.head) return
    this.#hasHead = true
    const added = Math.max(0, n - silent - row.n)
    const isOwn = from?.user === this.channel.hub.me.id
    const unread = (row.unread ?? 0) + (isOwn || !from ? 0 : added)
    // Without a new message the head shows an edit or a deletion, and its seq and time are those of that entry.
    const shown = added > 0 || !row.last ? head : { ...head, seq: row.last.seq, ts: row.last.ts }
    const hasExpired = (head.expires_at ?? Infinity) < this.channel.hub.clock.now() // a retained head outlasts its message
    const last = hasExpired && added === 0 ? row.last : from && shown
    const hidden = !!row.hidden && !(added > 0 && (row.kind === 'direct' || !!row.peer))

    this.row = { ...row, head: seq, n: Math.max(n, row.n), unread, hidden, last }
    this.#checkAt(head.expires_at)
    this.changed()
  }

  /** received takes a packet of the topic head. */
  received(head: Head): void {
    const { row } = this
    this.headed(head)
    if (this.sendDelivered() || !row) return
    const hasOtherEntries = head.seq - row.head > (head.n ?? 0) - row.n // one may be the deletion of an unread message
    if (!hasOtherEntries) return
    if (row.members <= smallRoom) this.recount()
    else if (row.unread && !this.#isRecountDue()) this.#checkAt(this.channel.hub.clock.now() + Math.random() * recountSpread)
  }

  #isRecountDue(): boolean {
    return (this.#due[0] ?? Infinity) <= this.channel.hub.clock.now() + recountSpread
  }

  /** counted takes the number of members. The broker sends no row when others join or leave. */
  counted(members: number): void {
    const before = this.row?.members ?? members
    if (members === before) return
    this.#update(() => ({ members }))
    if ((members > smallRoom) !== (before > smallRoom)) this.#loadOwnFields().catch(() => {}) // the default of notify depends on the size
  }

  /** membersChanged asks for the peer of a managed room, who can appear, change or go. */
  membersChanged(): void {
    if (this.row?.managed && this.row.members <= smallRoom) this.#loadOwnFields().catch(() => {}) // it fails only if the user has left
  }

  marked({ seq, unread }: Mark): void {
    const { row } = this
    if (!row || seq < (row.read ?? 0)) return
    const marked_unread = !!row.marked_unread && seq === (row.read ?? 0)
    this.row = { ...row, read: seq, unread, marked_unread }
    if (this.#read > seq && this.#read <= row.head) this.#applyOwnMark()
    this.changed()
  }

  markRead(seq: number, withThreads: boolean): void {
    if (!Number.isSafeInteger(seq)) return
    if (withThreads && this.row?.mentions) this.threadsRead = Math.max(this.threadsRead, seq)
    this.#readThreads()
    if (this.row?.marked_unread) {
      this.row = { ...this.row, marked_unread: false }
      this.channel.hub.list.token = undefined // the broker may never learn of it
      this.write('list.set', { marked_unread: false }).catch(() => {}) // the next row brings the flag back
      this.changed()
    }
    if (seq <= this.readUntil) return
    this.#read = seq
    this.#applyOwnMark()
    this.#sendRead()
    this.changed()
  }

  /** markUnread first commits a read mark that is still on its way, because a mark that moves ends the flag. */
  async markUnread(): Promise<void> {
    if (this.#read > (this.row?.read ?? 0)) this.marked(await this.channel.call<Mark>('read', { seq: this.#read }))
    await this.write('list.set', { marked_unread: true })
  }

  /** sendMarks publishes the marks of a time without a connection. */
  sendMarks(): void {
    this.#sendRead()
    this.sendDelivered()
  }

  /** recount asks for the number of unread messages, with a mark that does not move. */
  recount(): void {
    const { row } = this
    if (!row?.unread) return
    this.channel.read<Mark>('read', { delivered: Math.max(1, row.read ?? 0) }).then(mark => {
      if (this.row?.n === row.n) this.marked(mark)
      else this.recount() // the answer may lack the newest messages
    }, () => {}) // it fails only if the user has left
  }

  /** applyOwnMark lowers the counts of the broker, which include messages that this device has read since. */
  #applyOwnMark(): void {
    const { row } = this
    if (!row) return
    if (this.#read < (row.last?.seq ?? 0)) {
      const newer = row.n - (this.#readCount ?? row.n)
      if (newer > 0) this.row = { ...row, unread: Math.min(row.unread ?? 0, newer) }
      return
    }
    this.#readCount = row.n
    this.row = { ...row, unread: 0, ...this.#read >= row.head && { mentions: 0 } } // an edit after the last message can be a mention
  }

  #readThreads(): void {
    const upTo = this.threadsRead
    if (upTo === 0 || upTo > (this.row?.read ?? 0)) return
    this.threadsRead = 0
    if (this.row?.mentions) readMentionedThreads(this.channel, upTo).catch(() => {}) // the next markRead tries again
  }

  #sendRead(): void {
    if (this.row?.role && this.#read > (this.row.read ?? 0)) this.channel.publish(['read'], { seq: this.#read })
  }

  /** sendDelivered marks the newest message as delivered. On me/read the broker answers with the exact number of unread messages. */
  sendDelivered(): boolean {
    const { members = 0, last, unread = 0 } = this.row ?? {}
    if (!last || !unread || last.seq <= this.#delivered || members > smallRoom) return false
    if (!this.channel.publish(['read'], { delivered: last.seq })) return false
    this.#delivered = last.seq
    return true
  }

  #checkAt(time: number | undefined): void {
    if (!time || this.#due.includes(time)) return
    this.#due = [...this.#due, time].sort((a, b) => a - b)
    this.#due.splice(mostDue - 1, this.#due.length - mostDue) // the last check corrects all that the dropped ones would have
    this.#setAlarm()
  }

  #setAlarm(): void {
    this.#alarm.set(this.channel.hub.clock.untilPassed(this.#due[0] ?? Infinity))
  }

  /** expire asks for the parts of the row that end with time: messages with a ttl, a mute, a level of notifications. */
  async #expire(): Promise<void> {
    const now = this.channel.hub.clock.now()
    this.#due = this.#due.filter(time => time > now)
    this.#setAlarm()
    if (!this.row) return
    this.recount()
    const hasTimedFields = [this.row.mentions, this.row.notify_until, this.row.muted_until].some(Boolean)
    await Promise.all([this.#loadLast(), hasTimedFields && this.#loadOwnFields()]).catch(() => {}) // it fails only if the user has left
  }

  async #loadLast(): Promise<void> {
    if (this.row?.last?.expires_at === undefined) return
    const page = await this.channel.read<Page>('history', { limit: previewDepth })
    const newest = page.messages.findLast(({ deleted }) => !deleted)
    const last = newest && headOf(newest)
    this.#update(row => row.head > page.head ? {} : { last }) // a later head has the newer preview
    this.#checkAt(last?.expires_at)
  }

  async #loadOwnFields(): Promise<void> {
    const taken = this.#rowsTaken
    const info = await this.channel.read<RoomInfo>('room.get')
    if (taken !== this.#rowsTaken) return this.#loadOwnFields()
    this.#update(() => Object.fromEntries(ownFields.map(name => [name, info[name]])))
  }

  #update(change: (row: Listed) => Partial<Listed>): void {
    if (this.row) this.row = { ...this.row, ...change(this.row) }
    this.changed()
  }
}
