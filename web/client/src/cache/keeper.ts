import type { RoomPacket } from '../incoming.js'
import type { Keeper, SavedView, View, Where } from '../keeper.js'
import { asError, ChatError } from '../problem.js'
import type { Session } from '../session.js'
import { Alarm, pause } from '../time.js'
import type { Page } from '../wire.js'
import type { Archive, SavedRoom } from './archive.js'
import { SavedPeople } from './people.js'
import { nameOf, Ranges } from './ranges.js'
import { RangeView } from './view.js'

const writePause = 250 // ms
const updatePause = 250 // ms in which the reasons for the next update are collected

/** ChatKeeper connects one chat to an archive: it shows the saved rooms in the chat, and saves what the chat learns. */
export class ChatKeeper implements Keeper {
  readonly #ranges: Ranges
  readonly #people: SavedPeople
  readonly #unlisten: () => void
  readonly #writeAlarm = new Alarm(() => { void this.#save() })
  readonly #expiryAlarm = new Alarm(() => { this.#planWrite() })
  #isWritePlanned = false
  #hasWriteFailed = false
  #isStopped = false
  #isUpdating = false
  #wantsUpdate = false
  #wantsCheck = false

  constructor(readonly session: Session, readonly archive: Archive) {
    this.#ranges = new Ranges(session, archive, id => { this.#changed(id) })
    this.#people = new SavedPeople(session, archive, this.#ranges)
    this.#prune()
    session.list.token = archive.token
    for (const { listed, read, threadsRead } of archive.rooms.values()) {
      session.list.put(listed)
      if (read > (listed.read ?? 0)) session.list.get(listed.room).listing.markRead(read, false)
      if (threadsRead) session.list.get(listed.room).listing.threadsRead = threadsRead
    }
    session.list.expectList() // the list may already be on its way, and must remove saved rooms too
    this.#people.restore() // after the rows, whose names may be older
    this.#unlisten = session.on('change', () => {
      this.#planWrite()
      void this.#update()
    })
    this.#planWrite()
  }

  opened(): void {
    this.#ranges.opened()
    this.#wantsCheck = true
    void this.#update()
  }

  belongsTo(lineage: string): boolean {
    return (this.archive.lineage ?? lineage) === lineage
  }

  received({ kind, owner, value }: RoomPacket): void {
    if (kind === 'rooms/tally' && value.annotations) {
      this.#room(owner)?.range?.annotate(value.annotations)
      this.#changed(owner)
    }
    if (kind !== 'rooms/msg') return
    const room = this.#room(owner)
    if (!room) return
    this.#ranges.arrived(room, value)
    void this.#update()
  }

  paged(view: View, where: Where, page: Page): void {
    const room = this.#room(view.channel.id)
    if (!room) return
    this.#ranges.paged(room, view, where, page)
    void this.#update()
  }

  view(view: View): SavedView | undefined {
    const { id } = view.channel
    const name = nameOf(view)
    if (!name) return undefined
    const rows = () => this.#room(id)?.range?.rowsOf(name) ?? []
    const hasUnsaved = () => {
      const room = this.#room(id)
      return (room?.range?.bounds.from[name] ?? Infinity) > (room?.listed.visible_from ?? 0)
    }
    if (rows().length === 0 && hasUnsaved()) return undefined
    return new RangeView(view, {
      rows,
      hasUnsaved,
      changed: () => { this.#refresh(id) },
      report: problem => { this.session.report(problem) },
    })
  }

  /** collect brings the archive up to date with the chat's list of rooms. */
  collect(): void {
    if (this.#isStopped) return
    const ids = new Set([...this.archive.rooms.keys(), ...this.session.list.joined.map(({ id }) => id)])
    for (const id of ids) this.#room(id)
    this.archive.token = this.session.list.token
    if (this.session.status === 'online') this.archive.lineage ??= this.session.lineage
    this.#prune()
    this.#people.collect()
  }

  stop(): void {
    if (this.#isStopped) return
    void this.#save()
    this.#isStopped = true
    this.#unlisten()
    this.#writeAlarm.set(Infinity)
    this.#expiryAlarm.set(Infinity)
  }

  forget(): Promise<void> {
    this.stop()
    this.archive.token = this.archive.lineage = undefined
    this.archive.rooms.clear()
    this.archive.people.clear()
    return this.#save()
  }

  /** room returns a room of the archive with its present row. It removes one that has left the list. */
  #room(id: string): SavedRoom | undefined {
    if (this.#isStopped) return undefined
    const { rooms } = this.archive
    const [known] = this.session.list.known(id)
    if (!known?.listed) {
      if (rooms.delete(id)) this.#changed(id)
      return undefined
    }
    const { listed, readUntil: read } = known
    const room = rooms.get(id) ?? { listed, read }
    const showsMore = (listed.visible_from ?? 0) < (room.listed.visible_from ?? 0)
    rooms.set(id, Object.assign(room, { listed, read, threadsRead: known.listing.threadsRead || undefined }))
    if (showsMore) this.#ranges.drop(room)
    return room
  }

  /** prune removes what has expired or is hidden from the user. */
  #prune(): void {
    const { clock } = this.session
    let next = Infinity
    for (const room of this.archive.rooms.values()) {
      const { listed, range } = room
      range?.prune(listed.visible_from ?? 0, clock.now())
      if ((listed.last?.expires_at ?? Infinity) <= clock.now()) room.listed = { ...listed, last: undefined }
      next = Math.min(next, range?.bounds.expires ?? Infinity, room.listed.last?.expires_at ?? Infinity)
    }
    this.#expiryAlarm.set(next - clock.now())
  }

  #changed(id: string): void {
    this.#refresh(id)
    this.#planWrite()
  }

  #refresh(id: string): void {
    for (const { views } of this.session.list.known(id)) views.refresh()
  }

  #planWrite(): void {
    if (this.#isWritePlanned || this.#isStopped) return
    this.#isWritePlanned = true
    this.#writeAlarm.set(writePause)
  }

  async #save(): Promise<void> {
    this.#isWritePlanned = false
    try {
      this.collect()
      await this.archive.write()
      this.#hasWriteFailed = false
    } catch (error) {
      const title = `Cannot write to the cache, so a start without a network shows older messages: ${asError(error).title}`
      if (!this.#hasWriteFailed) this.session.report(new ChatError('not_saved', title))
      this.#hasWriteFailed = true
    }
  }

  async #update(): Promise<void> {
    this.#wantsUpdate = true
    if (this.#isUpdating) return
    this.#isUpdating = true
    while (this.#wantsUpdate && !this.#isStopped && this.session.status === 'online') {
      this.#wantsUpdate = false
      await this.#updateOnce().catch(() => {}) // the next packet or connection repeats it
      this.#planWrite()
      await pause(updatePause)
    }
    this.#isUpdating = false
  }

  async #updateOnce(): Promise<void> {
    this.collect()
    await this.#ranges.update()
    if (!this.#wantsCheck || this.#isStopped) return
    this.#wantsCheck = false
    this.collect()
    await this.#people.check()
    await this.#ranges.update()
  }
}
