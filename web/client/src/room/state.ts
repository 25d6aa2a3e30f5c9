import { Emitter } from '../events.js'
import type { Hub } from '../hub.js'
import type { RoomPacket } from '../incoming.js'
import { isObject } from '../shape.js'
import { Alarm } from '../time.js'
import type { Described, Entry, Head, Listed, Meta, RoomInfo, ThreadMark } from '../wire.js'
import { Channel, smallRoom } from './channel.js'
import { Listing } from './listing.js'
import { Lists } from './lists.js'
import { Presence } from './presence.js'
import { headOf } from './preview.js'
import { isMessage } from './row.js'
import { Values } from './values.js'
import { Views } from './views.js'

/** memberChanges has the events that change the members, and by how many. A banned user may not have been a member. */
const memberChanges = new Map([['joined', 1], ['invited', 1], ['left', -1], ['removed', -1], ['banned', 0]])

// ms until a room loads rewritten messages. A deletion takes several steps, and a crowd spreads by 1 ms for each viewer.
const reloadPause = { least: 300, most: 10_000 }

const quietLifetime = 25_000 // ms until the lists of a quiet room's users are stale, since no packet reports their changes

/** Watcher is a view with subscriptions of its own. */
export interface Watcher {
  arrived(entry: Entry): void
  /** lost is called when entries may have been missed. */
  lost(): void
  /** rewritten is called when stored messages have changed without an entry. */
  rewritten(): void
  /** reset is called when another user has taken over the chat. */
  reset(): void
}

/** RoomState has the parts of a room, and takes each packet to those that it concerns. */
export class RoomState extends Emitter<{ change: void; cheer: Readonly<Record<string, number>>; revised: number }> {
  readonly channel: Channel
  readonly listing: Listing
  readonly views: Views
  protected readonly lists: Lists
  protected readonly presence: Presence
  protected values: Values
  protected described: Described | undefined // the name stays when the user has left
  protected meta: Meta | undefined
  readonly #nextReload = new Alarm(() => { this.#reloadRewritten() })
  readonly #usersExpiry = new Alarm(() => { void this.#expireUsers() })
  #isReloadDue = false
  readonly #watchers = new Set<Watcher>()
  #head = 0 // seq of the last packet on the topic head
  #hasNewPeer = false // an admin has given the name of the deleted peer to a new user
  #counted = 0 // the number of members includes the entries up to this seq

  constructor(id: string, protected readonly hub: Hub) {
    super()
    const changed = () => { this.changed() }
    this.channel = new Channel(id, hub, () => { if (this.described?.managed) this.#usersExpiry.set(quietLifetime) })
    this.lists = new Lists(this.channel, changed)
    this.presence = new Presence(hub.people)
    this.values = new Values(hub.people)
    this.listing = new Listing(this.channel, () => {
      hub.list.sort()
      this.changed()
    })
    this.views = new Views(this.channel, {
      isMember: () => this.listed !== undefined,
      visibleFrom: () => this.listed?.visible_from ?? 0,
      hidesHistory: () => this.meta?.history === 'joined',
      counted: members => { this.listing.counted(members) },
      changed,
      loaded: () => {
        void this.confirmState()
        void this.#checkPeer()
      },
      closed: () => {
        this.lists.closed()
        this.lost()
      },
    })
  }

  get id(): string {
    return this.channel.id
  }

  get peerDeleted(): boolean {
    return this.#formerPeer !== undefined && !this.#hasNewPeer
  }

  get #formerPeer(): string | undefined {
    const { kind, members = 2, peer } = this.listed ?? {}
    return kind === 'direct' && members < 2 && peer?.user !== this.hub.me.id ? peer?.user : undefined
  }

  async #checkPeer(): Promise<void> {
    const user = this.#formerPeer
    if (user === undefined) return
    const profile = await this.hub.calls.read<{ deleted?: string }>('user.get', { user }).catch(() => undefined)
    this.#hasNewPeer = profile !== undefined && !profile.deleted
    this.changed()
  }

  /** listed is the room as in the list of the user's rooms. */
  get listed(): Listed | undefined {
    return this.listing.row
  }

  /** isShown reports whether a view or a watcher follows the room. */
  protected get isShown(): boolean {
    return this.views.isOpen || this.#watchers.size > 0
  }

  /** watch passes the room's entries to a watcher, until the returned function is called. */
  watch(watcher: Watcher): () => void {
    this.#watchers.add(watcher)
    return () => {
      this.#watchers.delete(watcher)
      if (!this.isShown) this.lists.closed()
    }
  }

  /** list takes a row of the list, or its removal. */
  list(row: Listed | undefined, isNew = false): void {
    const mayChangeAccess = this.listed ? !row : !!row && this.views.isDenied
    this.#list(row, isNew)
    if (mayChangeAccess) this.views.reload().catch(() => {}) // A refusal empties the views.
  }

  #list(row: Listed | undefined, isNew = false): void {
    const old = this.listed
    this.listing.take(row, isNew)
    this.#counted = row?.head ?? 0
    this.described = row ?? this.described
    this.channel.parent = this.described?.parent
    if (row && this.meta && !this.isShown) { // Only a shown room gets meta.
      this.meta = { ...this.meta, frozen: !!row.frozen, hold: !!row.hold, max_length: row.max_length ?? 0, no_files: !!row.no_files }
    }
    if (old && !row) this.views.forget()
    if (row?.kind === 'direct' && row.peer && row.members < (old?.members ?? 0)) this.#hasNewPeer = false // a direct room has no event
    if (old?.role !== row?.role || old?.members !== row?.members) this.#membersChanged()
    if (old?.notify !== row?.notify || row?.parent && old?.muted !== row.muted) this.lists.settingsChanged()
    if (old?.visible_from === row?.visible_from) return

    this.views.refresh()
    this.lists.filesChanged()
    this.lists.threadsChanged()
    this.lists.settingsChanged()
    const showsMore = row && (row.visible_from ?? 0) < (old?.visible_from ?? 0)
    if (showsMore) this.reload()
  }

  /** reset drops the row, the marks and the content that the last user had here. */
  reset(): void {
    this.#list(undefined)
    this.listing.reset()
    this.described = undefined
    this.meta = undefined
    this.values = new Values(this.hub.people)
    this.lists.forgetDetails()
    this.views.reset()
    for (const watcher of this.#watchers) watcher.reset()
  }

  /** received handles a packet of one of the room's topics. */
  received({ kind, value }: RoomPacket): void {
    switch (kind) {
      case 'rooms/msg':
        this.#arrived(value)
        break
      case 'rooms/head':
        this.#headed(value)
        return
      case 'rooms/stream':
        if (this.views.isOpen) this.views.streams.received(value)
        return
      case 'rooms/meta':
        this.#described(value)
        break
      case 'rooms/presence':
        this.presence.changed(value)
        break
      case 'rooms/occupancy':
        this.presence.counted(value)
        break
      case 'rooms/receipts':
        this.views.readers.received(value)
        break
      case 'rooms/tally':
        this.views.tallied(value)
        for (const seq of Object.keys(value.reactions ?? {})) this.lists.reactionsChanged(Number(seq))
        if (value.cheer) this.emit('cheer', value.cheer)
        break
      case 'rooms/state':
        this.values.stateChanged(value)
        break
      case 'rooms/live':
        if (value.name !== 'typing') this.values.liveChanged(value.name, value.user, value.payload)
        else if (value.user !== this.hub.me.id) this.presence.typed(value.user, value.payload !== '')
    }
    this.changed()
  }

  /** advanced is called after a row of me/changes, which stands in for the topic head. */
  advanced(old: Listed | undefined): void {
    const row = this.listed
    this.listing.sendDelivered()
    if (old && row && row.head > old.head) this.#outdateLists(old, row.head, row.n)
  }

  /** ownRoleChanged stands in for a row of the list, which a viewer does not have. */
  ownRoleChanged(): void {
    this.lists.settingsChanged()
  }

  threadMarked(mark: ThreadMark): void {
    this.views.threadMarked(mark)
    this.lists.threadsChanged()
  }

  /** reload loads the open views again. It fails only without access, and then they are empty. */
  reload(): void {
    this.views.reload().catch(() => {})
    for (const watcher of this.#watchers) watcher.lost()
  }

  /** checkAccess loads views and watchers again, which a refusal empties. A non-member gets no row about a ban. */
  checkAccess(): void {
    if (!this.views.isDenied) this.views.reload().catch(() => {})
    for (const watcher of this.#watchers) watcher.lost()
  }

  /** lost forgets what is true only while connected. */
  lost(): void {
    this.views.lost()
    for (const watcher of this.#watchers) watcher.lost()
    this.values.lost()
    this.presence.lost()
    this.changed()
  }

  async confirmState(): Promise<void> {
    await this.values.confirm(this.id, this.hub.calls)
    this.changed()
  }

  /** renamed takes over new names and avatars. */
  renamed(): void {
    this.presence.renamed()
    this.views.renamed()
  }

  #described(meta: Meta): void {
    const old = this.meta
    if (old) this.lists.settingsChanged()
    this.meta = meta
    this.described = meta
    this.channel.parent = meta.parent
    if ((old?.history === 'joined') !== (meta.history === 'joined')) this.views.renamed() // The receipts depend on it.
    if (!old || old.rewrites === meta.rewrites || this.#isReloadDue) return
    this.#isReloadDue = true
    this.#nextReload.set(reloadPause.least + Math.random() * Math.min(this.presence.viewers, reloadPause.most))
  }

  #arrived(entry: Entry): void {
    this.views.arrived(entry)
    for (const watcher of this.#watchers) watcher.arrived(entry)
    this.lists.arrived(entry)
    this.presence.typed(entry.from.user, false)
    if (entry.silent) this.listing.headed({ ts: 0, ...this.listed?.last, seq: entry.seq, n: entry.n, silent: 1 })
    else if (isMessage(entry)) this.listing.headed(headOf(entry))
    if (entry.target && ['edit', 'delete'].includes(entry.type)) this.emit('revised', entry.target)
    if (['edit', 'delete', 'system'].includes(entry.type)) this.hub.resources.revised(this.id)
    if (entry.type !== 'system') return
    // The writer has the name of a user who joins, and the event only the id. A crowd of watchers asks for no profile.
    if (this.views.isOpen || this.listed) this.hub.people.of(entry.from)
    const { event, user } = isObject(entry.data) ? entry.data : {}
    // A viewer has no row with the mute, and no row contains its reason.
    if (user === this.hub.me.id && (!this.listed || event === 'muted')) this.lists.settingsChanged()
    if (event === 'left') this.#hasNewPeer = false
    this.#happened(String(event), entry.seq)
  }

  /** reloadRewritten loads everything again that may show a deleted user. */
  #reloadRewritten(): void {
    this.#isReloadDue = false
    if (!this.views.isDenied) this.views.reload().catch(() => {})
    for (const watcher of this.#watchers) watcher.rewritten()
    this.hub.resources.revised(this.id)
    this.lists.filesChanged()
    this.lists.threadsChanged()
    for (const seq of this.meta?.pinned ?? []) this.emit('revised', seq)
  }

  #happened(event: string, seq: number): void {
    if (event === 'announced') this.lists.settingsChanged()
    const added = memberChanges.get(event)
    if (added === undefined) return
    const members = this.listed?.members ?? 0
    if (members > smallRoom && seq > this.#counted) this.listing.counted(members + added) // small rooms load their members again
    this.listing.membersChanged()
    this.#membersChanged()
  }

  #headed(head: Head): void {
    const old = this.listed
    const isNew = head.seq > this.#head
    this.#head = head.seq
    this.listing.received(head)
    if (old && isNew) this.#outdateLists(old, head.seq, head.n ?? 0)
  }

  /** outdateLists makes the lists of a closed room stale, since it gets no entries that would say more. */
  #outdateLists(old: Listed, seq: number, n: number): void {
    if (this.views.isOpen) return
    this.lists.filesChanged()
    this.lists.threadsChanged()
    this.lists.reactionsChanged()
    if (seq - old.head <= n - old.n) return
    this.hub.resources.revised(this.id)
    if (old.members > smallRoom) return
    this.lists.eventHappened()
    this.listing.membersChanged()
  }

  /** expireUsers reloads the lists that are in use, which sets the alarm again. Only room.get says whether a room is quiet. */
  async #expireUsers(): Promise<void> {
    const info = await this.channel.read<RoomInfo>('room.get').catch(() => undefined)
    if (!info?.quiet) return
    this.listing.counted(info.members)
    this.#membersChanged()
  }

  #membersChanged(): void {
    this.lists.eventHappened()
    if (this.views.isOpen) this.views.readers.membersChanged()
  }
}
