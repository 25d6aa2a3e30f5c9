import { PagedList, pagerOf } from '../pages.js'
import type { List, Message, RoomFile, User } from '../types/index.js'
import type { Entry, From } from '../wire.js'
import type { Channel } from './channel.js'
import { Details } from './details.js'
import { memberListOf, type MemberList } from './members.js'
import { foundMessage } from './messages.js'
import { RoomModeration } from './moderation.js'

const mostReactionLists = 20

type ListedReaction = From & { emoji: string }

type ListedFile = Omit<RoomFile, 'at' | 'from'> & { ts: number; from?: From } // a deleted user has no from

interface Reaction {
  user: User
  emoji: string
}

/** Lists has the resources of one room, and decides which of them an entry makes stale. Most rooms never make one. */
export class Lists {
  #details: Details | undefined
  #files: PagedList<ListedFile, RoomFile> | undefined
  #members: MemberList | undefined
  #moderation: RoomModeration | undefined
  #threads: PagedList<Entry, Message> | undefined
  #reactions: { seq: number | undefined; emoji: string | undefined; list: PagedList<ListedReaction, Reaction> }[] = []

  /** changed is called when the details of the room have loaded. */
  constructor(readonly channel: Channel, readonly changed: () => void) {}

  get details(): Details {
    return this.#details ??= new Details(this.channel, this.changed)
  }

  get files(): PagedList<ListedFile, RoomFile> {
    const { people, resources } = this.channel.hub
    const pager = pagerOf<ListedFile>(this.channel, { method: 'files.list', items: 'files', cursor: 'before' })
    const show = ({ ts, from = { user: 'deleted~' }, ...file }: ListedFile) => ({ ...file, at: ts, from: people.of(from) })
    return this.#files ??= new PagedList(resources, pager, show)
  }

  get members(): MemberList {
    return this.#members ??= memberListOf(this.channel)
  }

  get moderation(): RoomModeration {
    return this.#moderation ??= new RoomModeration(this.channel, () => { this.eventHappened() })
  }

  get threads(): PagedList<Entry, Message> {
    const { hub } = this.channel
    const pager = pagerOf<Entry>(this.channel, { method: 'threads.list', items: 'messages' })
    return this.#threads ??= new PagedList(hub.resources, pager, entry => foundMessage(entry, hub))
  }

  /** reactions returns one list for each message and emoji, among the last ones that were asked for. */
  reactions(seq: number | undefined, emoji: string | undefined): List<Reaction> {
    const known = this.#reactions.find(found => found.seq === seq && found.emoji === emoji)
    if (known) return known.list

    const { people, resources } = this.channel.hub
    const pager = pagerOf<ListedReaction>(this.channel, { method: 'reactions', params: { seq, emoji }, items: 'reactions' })
    const none = () => Promise.resolve({ items: [], next: undefined }) // the message is not stored yet
    const show = (found: ListedReaction) => ({ user: people.of(found), emoji: found.emoji })
    const list = new PagedList(resources, seq ? people.learning(pager) : none, show)
    this.#reactions = [...this.#reactions, { seq, emoji, list }].slice(-mostReactionLists)
    return list
  }

  arrived({ type, thread, target, files }: Entry): void {
    if (files || type === 'delete') this.filesChanged()
    if (type === 'system') this.eventHappened()
    if (thread ?? target) this.threadsChanged()
    if (target) this.reactionsChanged(target)
  }

  /** reactionsChanged is called for one message, or without a seq for all. */
  reactionsChanged(changed?: number): void {
    for (const { seq, list } of this.#reactions) {
      if (changed === undefined || changed === seq) list.invalidate()
    }
  }

  /** eventHappened is called when members or restrictions may have changed. */
  eventHappened(): void {
    this.#members?.invalidate()
    this.#moderation?.invalidate()
  }

  settingsChanged(): void {
    this.#details?.invalidate()
  }

  filesChanged(): void {
    this.#files?.invalidate()
  }

  threadsChanged(): void {
    this.#threads?.invalidate()
  }

  /** forgetDetails drops what room.get has said to the last user. */
  forgetDetails(): void {
    this.#details?.stop()
    this.#details = undefined
  }

  closed(): void {
    this.#details?.stop()
  }
}
