import { keepTrying, loadPart } from '../parts/load.js'
import { asError } from '../problem.js'
import type {
  Announcement, Draft, EditOptions, DiskFile, FileLink, Hold, LinkListener, List, Member, Message, Moderation, Notify, Room, RoomFeed, RoomChange, RoomFile,
  ReportReason, StreamSource, TextDraft, Thread, User, Value, WriterOptions,
} from '../types/index.js'
import type { ClearedRange, Listed, RoomInfo } from '../wire.js'
import { History } from './history.js'
import { memberListOf } from './members.js'
import { foundMessage } from './messages.js'
import { textOf } from './row.js'
import { draftOf } from './sender.js'
import { RoomState } from './state.js'

const noAttributes = {}
const noPins: readonly number[] = []

/** ChatRoom is what an app sees of a room, and what it can do there. */
export class ChatRoom extends RoomState implements Room {
  get name(): string { return (this.managed && this.described?.name) || (this.peer?.name ?? (this.described?.name || this.id)) }
  get managed(): boolean { return this.described?.managed ?? false }
  get parent(): string | undefined { return this.described?.parent }
  get mentionAll(): Room['mentionAll'] { return this.described?.mention_all ?? 'members' }
  get kind(): Room['kind'] { return this.described?.kind }
  get members(): number | undefined { return (this.listed ?? this.#details)?.members }
  get attributes(): Room['attributes'] { return this.described?.attributes ?? noAttributes }

  get denied(): boolean { return this.views.isDenied }

  get peer(): User | undefined {
    const users = /^dm~(.*)~(.+)$/.exec(this.id)?.slice(1)
    const { me, people } = this.hub
    if (!users) return this.listed?.peer && people.of(this.listed.peer)
    const user = users.find(user => user && user !== me.id)
    return user === undefined ? me : people.of(this.listed?.peer ?? { user })
  }

  get role(): string | undefined { return (this.hub.isViewer ? this.#details : this.listed)?.role }
  get unread(): number { return this.listed?.unread ?? 0 }
  get mentions(): number { return this.listed?.mentions ?? 0 }
  get readUntil(): number { return this.listing.readUntil }
  get badge(): number { return this.listing.badge }
  get markedUnread(): boolean { return this.listed?.marked_unread ?? false }
  get notify(): Notify { return this.listed?.notify ?? 'all' }
  get notifyOwn(): Notify | undefined { return this.listed?.notify_own }
  get notifyUntil(): number | undefined { return this.listed?.notify_until }
  get pinnedAt(): number | undefined { return this.listed?.pinned_at }
  get archived(): boolean { return this.listed?.archived ?? false }
  get hidden(): boolean { return this.listed?.hidden ?? false }
  get muted(): boolean { return (this.listed ?? this.#details)?.muted ?? false }
  get mutedUntil(): number | undefined { return (this.listed ?? this.#details)?.muted_until }
  get muteReason(): string | undefined { return this.muted ? this.#details?.mute_reason : undefined }
  get visibleFrom(): number | undefined { return this.listed?.visible_from }

  get last(): Room['last'] {
    const last = this.listed?.last
    return last?.from && { from: this.hub.people.of(last.from), text: last.text ?? '', at: last.ts, type: last.type, ...last.file && { file: last.file } }
  }

  get frozen(): boolean { return this.meta?.frozen ?? this.listed?.frozen ?? false }
  get onHold(): boolean { return (this.meta ?? this.listed)?.hold ?? false }
  get slowMode(): number { return this.meta?.slow_mode ?? 0 }
  get minLevel(): number { return this.meta?.min_level ?? 0 }
  get noRepeats(): boolean { return this.meta?.no_repeats ?? false }
  get cleared(): ClearedRange | undefined { return this.meta?.cleared }
  get pinned(): readonly number[] { return this.meta?.pinned ?? noPins }
  get guests(): Room['guests'] { return this.meta?.guest }
  get history(): Room['history'] { return this.meta?.history ?? 'all' }
  get maxLength(): number | undefined { return (this.meta ?? this.listed)?.max_length || undefined }
  get allowsFiles(): boolean { return !(this.meta ?? this.listed)?.no_files }
  get notifyDefault(): Notify | undefined { return this.#details?.notify_default }
  get online(): number { return this.presence.online }
  get viewers(): number { return this.presence.viewers }
  get people(): readonly User[] | undefined { return this.presence.people }
  get typing(): readonly User[] { return this.presence.typing }
  get state(): ReadonlyMap<string, Value> { return this.values.state }
  get live(): ReadonlyMap<string, Value> { return this.values.live }

  get announcement(): Announcement | undefined {
    const newest = this.#details?.announcement
    if (!newest) return undefined
    const data = newest.data.announcement
    return { seq: newest.seq, at: newest.ts, from: this.hub.people.of(newest.from), text: textOf(data), data }
  }

  get #details(): RoomInfo | undefined {
    return this.isShown ? this.lists.details.watch() : undefined
  }

  get messages(): readonly Message[] { return this.views.chat.messages }
  get hasOlder(): boolean { return this.views.chat.hasOlder }
  get hasNewer(): boolean { return this.views.chat.hasNewer }
  get timeline(): RoomFeed { return this.views.timeline }
  get threads(): List<Message> { return this.lists.threads }
  get files(): List<RoomFile> { return this.lists.files }
  get memberList(): List<Member> { return this.lists.members }
  get moderation(): Moderation { return this.lists.moderation }

  open(around?: number): Promise<void> {
    return this.views.chat.open(around)
  }

  older(): Promise<void> {
    return this.views.chat.older()
  }

  newer(): Promise<void> {
    return this.views.chat.newer()
  }

  close(): void {
    this.views.chat.close()
  }

  hold(): Hold {
    return this.views.chat.hold()
  }

  keepPlace(seq: number): () => void {
    return this.views.chat.keepPlace(seq)
  }

  thread(seq: number): Thread {
    return this.views.thread(seq)
  }

  async message(seq: number): Promise<Message | undefined> {
    const { messages: [entry] } = await new History(this.channel).one(seq)
    return entry && foundMessage(entry, this.hub)
  }

  whoReacted(message: Message, emoji?: string): List<{ user: User; emoji: string }> {
    return this.lists.reactions(message.seq, emoji)
  }

  findMembers(text: string): List<Member> {
    return memberListOf(this.channel, text)
  }

  async link(file: string): Promise<FileLink> {
    return (await this.hub.transfers()).link(this.id, file)
  }

  followLink(file: string, listener: LinkListener): () => void {
    let stop = keepTrying(
      () => this.hub.transfers(),
      files => { stop = files.followLink(this.id, file, listener) },
      error => { listener(undefined, asError(error)) },
    )
    return () => { stop() }
  }

  send(message: string | Draft | TextDraft): Message {
    const sent = this.views.sender.send(draftOf(message))
    return this.messages.find(({ key }) => key === sent.key) ?? sent
  }

  async post(message: string | Draft | TextDraft): Promise<Message> {
    return this.views.sender.post(draftOf(message))
  }

  async stream(source: StreamSource, options: WriterOptions = {}): Promise<Message> {
    return (await loadPart(() => import('./stream-writer.js'), 'writeStream')).writeStream(this, this.channel, source, options)
  }

  async stopStream({ seq }: Message): Promise<void> {
    await this.channel.read('stream.stop', { seq })
  }

  edit(message: Message, data: unknown, options?: EditOptions): void {
    this.views.sender.change(message, 'edit', data, options)
  }

  delete(message: Message): void {
    this.views.sender.change(message, 'delete', {})
  }

  react(message: Message, emoji: string, on: boolean): void {
    this.views.sender.change(message, 'reaction', { emoji, on })
  }

  async report(seq: number, reason: ReportReason, text?: string): Promise<void> {
    await this.channel.call('report', { seq, reason, text })
  }

  retry(message: Message): void {
    this.views.sender.retry(message)
  }

  discard(message: Message): void {
    this.views.sender.discard(message)
  }

  startTyping(): void {
    this.views.sender.startTyping()
  }

  setLive(name: string, data: unknown): boolean {
    return this.views.sender.setLive(name, data)
  }

  cheer(name: string): boolean {
    return this.channel.publish(['cheer', name], undefined)
  }

  async setState(key: string, data: unknown, ifVersion?: number): Promise<Value> {
    const { ver, ts } = await this.channel.call<{ ver: number; ts: number }>('state.set', { key, data: data ?? null, if_ver: ifVersion })
    return { data, from: this.hub.me, at: ts, version: ver }
  }

  markRead(seq = Math.max(this.views.seen, this.listed?.head ?? 0), options: { threads?: boolean } = {}): void {
    this.listing.markRead(seq, options.threads ?? !this.views.isTimelineOpen)
  }

  markUnread(): Promise<void> {
    return this.listing.markUnread()
  }

  setNotify(level: Notify | 'default', seconds?: number): Promise<void> {
    return this.listing.write('push.room', { notify: level, seconds })
  }

  async arrange({ pinned, archived, hidden }: Parameters<Room['arrange']>[0]): Promise<void> {
    await this.listing.write('list.set', { pinned, archived, hidden })
  }

  clear(seq?: number): Promise<void> {
    return this.listing.write('room.clear', { seq })
  }

  async join(): Promise<void> {
    await this.channel.call('room.join')
    this.hub.list.add(await this.channel.call<Listed>('room.get'))
  }

  async leave(): Promise<void> {
    await this.channel.call('room.leave')
    this.hub.list.put({ room: this.id, removed: true })
  }

  async invite(user: string): Promise<void> {
    await this.channel.call('room.invite', { user })
    this.lists.eventHappened()
  }

  async update({ name, kind, attributes, guests, history, notifyDefault, maxLength, allowsFiles }: RoomChange): Promise<void> {
    const limits = { max_length: maxLength, no_files: allowsFiles === undefined ? undefined : !allowsFiles }
    const change = { name, kind, attributes, guest: guests, history, notify: notifyDefault, ...limits }
    let before = this.described
    let info: RoomInfo | undefined = await this.channel.call<RoomInfo>('room.set', change)
    while (info && this.described !== before) { // a packet has come, which may be older or newer than the answer
      before = this.described
      info = await this.channel.read<RoomInfo>('room.get').catch(() => undefined)
    }
    if (info) this.described = info
    this.lists.settingsChanged()
    this.changed()
  }

  async setAvatar(picture: Blob | DiskFile | null): Promise<void> {
    return (await this.hub.transfers()).setAvatar(picture, this.id)
  }

  async destroy(): Promise<void> {
    await this.channel.call('room.delete')
    this.hub.list.put({ room: this.id, removed: true })
  }
}
