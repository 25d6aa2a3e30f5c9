import type { Member, Receipt } from '../wire.js'
import { smallRoom, type Channel } from './channel.js'

/** Reader is a member of a small room, with the newest messages that they have received and read. */
export interface Reader {
  user: string
  read: number
  delivered: number
  since: number // seq with which the membership began
  /** The member has written, or has got the history as unread. So a mark at or below since shows real reading. */
  isActive: boolean
}

/** hasReached reports whether a mark covers a message. Marks begin at since, so joining alone covers no earlier message. */
export function hasReached({ since, isActive }: Reader, mark: number, seq: number, hidesHistory: boolean): boolean {
  if (mark < seq) return false
  return seq > since || (!hidesHistory && (isActive || mark > since))
}

export interface ReadersOwner {
  /** moved is called with the range of seqs whose receipts have changed, without its start. */
  moved(after: number, upTo: number): void
  counted(members: number): void
}

/** Readers has the receipts of an open room. */
export class Readers {
  /** Whether all members are known. Otherwise nobody can say how many have not read a message. */
  isComplete = false
  #byUser = new Map<string, Reader>()
  #isLarge = false
  #isLoading = false
  #isWanted = false

  constructor(readonly channel: Channel, readonly owner: ReadersOwner) {}

  get all(): Reader[] {
    return [...this.#byUser.values()]
  }

  clear(): void {
    this.#byUser.clear()
    this.isComplete = false
    this.#isLarge = false
  }

  received({ seq, delivered, ...from }: Receipt): void {
    this.channel.hub.people.learn(from)
    const old = this.#byUser.get(from.user) ?? { user: from.user, read: 0, delivered: 0, since: 0, isActive: false }
    this.#byUser.set(from.user, { ...old, read: Math.max(seq, old.read), delivered: Math.max(delivered, old.delivered) })
    const startOf = (mark: number) => mark > old.since ? mark : 0 // The first move also covers the messages before the joining.
    if (seq > old.read) this.owner.moved(startOf(old.read), seq)
    if (delivered > old.delivered) this.owner.moved(startOf(old.delivered), delivered)
  }

  /** wrote records that a member has written. The broker moves the writer's mark, but sends no receipt. */
  wrote(user: string): void {
    const old = this.#byUser.get(user)
    if (!old || old.isActive) return
    this.#byUser.set(user, { ...old, isActive: true })
    if (old.read === old.since) this.owner.moved(0, old.since)
  }

  /** membersChanged loads the members again. Large rooms have too many such changes, and no receipts. */
  membersChanged(): void {
    if (!this.#isLarge) void this.load()
  }

  async load(): Promise<void> {
    this.#isWanted = true
    if (this.#isLoading) return
    this.#isLoading = true
    do {
      this.#isWanted = false
      const asked = this.channel.read<{ members: Member[]; total: number }>('members', { limit: smallRoom })
      const answer = await asked.catch(() => undefined) // guests may not list members
      if (answer) this.owner.counted(answer.total)
      this.#isLarge = (answer?.total ?? 0) > smallRoom
      this.#replace(this.#isLarge ? [] : answer?.members ?? [])
    } while (this.#isWanted as boolean)
    this.#isLoading = false
  }

  #replace(members: readonly Member[]): void {
    const before = JSON.stringify([this.isComplete, this.all])
    const known = this.#byUser
    this.#byUser = new Map()
    for (const { user, since, read, delivered = 0, ...from } of members) {
      this.channel.hub.people.learn({ ...from, user })
      if (read === undefined) continue // the user may not see this member's marks
      const old = known.get(user) // a receipt may be newer than the answer
      const marks = { read: Math.max(read, old?.read ?? 0), delivered: Math.max(delivered, old?.delivered ?? 0) }
      const isActive = read < since || (old?.since === since && old.isActive)
      this.#byUser.set(user, { user, since, ...marks, isActive })
    }
    const { id } = this.channel.hub.me
    this.isComplete = this.all.some(({ user }) => user !== id) || members.length === 1
    if (JSON.stringify([this.isComplete, this.all]) !== before) this.owner.moved(0, Infinity)
  }
}
