import { markOpaque } from '../events.js'
import { PagedList, pagerOf } from '../pages.js'
import type { AuditRecord, Moderation, Restricted, Restriction, Role, User } from '../types/index.js'
import type { From } from '../wire.js'
import type { Channel } from './channel.js'

interface ListedUser extends From {
  until?: number
}

interface Audited {
  ts: number
  by: string
  act: string
  user?: string
  reason?: string
}

function paramsOf(user: string, { seconds, reason, deleteMessages }: Restriction = {}): object {
  return { user, seconds, reason, delete_messages: deleteMessages }
}

/** RoomModeration makes the calls of moderators, and has their lists. */
export class RoomModeration implements Moderation {
  readonly bans: PagedList<ListedUser, Restricted>
  readonly mutes: PagedList<ListedUser, Restricted>
  readonly invited: PagedList<ListedUser, User>
  readonly audit: PagedList<Audited, AuditRecord>

  /** acted is called after each action, which a closed room would not learn of. */
  constructor(readonly channel: Channel, readonly acted: () => void) {
    const { people, resources } = channel.hub
    const usersOf = (method: string) => people.learning(pagerOf<ListedUser>(channel, { method, items: 'users' }))
    const restricted = (listed: ListedUser) => ({ user: people.of(listed), until: listed.until })
    this.bans = new PagedList(resources, usersOf('mod.bans'), restricted)
    this.mutes = new PagedList(resources, usersOf('mod.mutes'), restricted)
    this.invited = new PagedList(resources, usersOf('room.invitations'), people.of)
    this.audit = new PagedList(resources, pagerOf<Audited>(channel, { method: 'mod.audit', items: 'acts', cursor: 'before' }), record => ({
      at: record.ts,
      by: people.of({ user: record.by }),
      act: record.act,
      user: record.user === undefined ? undefined : people.of({ user: record.user }),
      reason: record.reason,
    }))
  }

  invalidate(): void {
    for (const list of [this.bans, this.mutes, this.invited, this.audit]) list.invalidate()
  }

  ban(user: string, restriction?: Restriction): Promise<void> {
    return this.#act('mod.ban', paramsOf(user, restriction))
  }

  unban(user: string): Promise<void> {
    return this.#act('mod.unban', { user })
  }

  mute(user: string, restriction?: Restriction): Promise<void> {
    return this.#act('mod.mute', paramsOf(user, restriction))
  }

  unmute(user: string): Promise<void> {
    return this.#act('mod.unmute', { user })
  }

  kick(user: string, reason?: string): Promise<void> {
    return this.#act('mod.kick', { user, reason })
  }

  setRole(user: string, role: Role): Promise<void> {
    return this.#act('mod.role', { user, role })
  }

  freeze(on: boolean): Promise<void> {
    return this.#act(on ? 'mod.freeze' : 'mod.unfreeze', {})
  }

  setSlowMode(seconds: number): Promise<void> {
    return this.#act('mod.slow', { seconds })
  }

  setMinLevel(level: number): Promise<void> {
    return this.#act('mod.min_level', { level })
  }

  setNoRepeats(on: boolean): Promise<void> {
    return this.#act('mod.no_repeats', { on })
  }

  clear(seconds?: number): Promise<void> {
    return this.#act('mod.clear', { seconds })
  }

  pin(seq: number, on: boolean): Promise<void> {
    return this.#act('mod.pin', { seq, on })
  }

  announce(text: string): Promise<void> {
    return this.#act('mod.announce', { text })
  }

  deleteMessage(seq: number, reason?: string): Promise<void> {
    return this.#act('mod.delete', { seq, reason })
  }

  async #act(method: string, params: object): Promise<void> {
    await this.channel.call(method, params)
    this.acted()
  }
}

markOpaque(RoomModeration.prototype)
