import { PagedList, pagerOf } from '../pages.js'
import type { List, Message, User } from '../types/index.js'
import type { Entry, From } from '../wire.js'
import type { Channel } from './channel.js'
import { Details } from './details.js'
import { memberListOf, type MemberList } from './members.js'
import { foundMessage } from './messages.js'
import { RoomModeration } from './moderation.js'

/** Lists has the resources of one room, and decides which of them an entry makes stale. Most rooms never make one. */
export class Lists {
  #details: Details | undefined
  #members: MemberList | undefined
  #moderation: RoomModeration | undefined
  #threads: PagedList<Entry, Message> | undefined

  /** changed is called when the details of the room have loaded. */
  constructor(readonly channel: Channel, readonly changed: () => void) {}

  get details(): Details {
    return this.#details ??= new Details(this.channel, this.changed)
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

  /** reactions is a list of the moment. The counts of the message say when to load it again. */
  reactions(seq: number | undefined, emoji: string | undefined): List<{ user: User; emoji: string }> {
    const { people, resources } = this.channel.hub
    const pager = pagerOf<From & { emoji: string }>(this.channel, { method: 'reactions', params: { seq, emoji }, items: 'reactions' })
    const none = () => Promise.resolve({ items: [], next: undefined }) // the message is not stored yet
    return new PagedList(resources, seq ? people.learning(pager) : none, found => ({ user: people.of(found), emoji: found.emoji }))
  }

  arrived({ type, thread, target }: Entry): void {
    if (type === 'system') this.eventHappened()
    else if (thread ?? target) this.threadsChanged()
  }

  /** eventHappened is called when members, restrictions or the announcement may have changed. */
  eventHappened(): void {
    this.#members?.invalidate()
    this.#moderation?.invalidate()
    this.settingsChanged()
  }

  settingsChanged(): void {
    this.#details?.invalidate()
  }

  threadsChanged(): void {
    this.#threads?.invalidate()
  }

  closed(): void {
    this.#details?.stop()
  }
}
