import { BotMarks } from './bot-marks.js'
import { repeat, type Calls } from './calls.js'
import { asError, ChatError } from './problem.js'
import { isMessage } from './room/row.js'
import { isCount } from './shape.js'
import type { Store } from './store.js'
import { pause } from './time.js'
import type { HandleOptions, Message, Problem, Room } from './types/index.js'
import type { Entry, Listed, Page, StateValue, Synced } from './wire.js'

export type Work = (message: Message, room: Room) => Promise<void>

/** Bot is what a handler needs of its chat. */
export interface Bot {
  readonly calls: Calls
  me(): string
  store(): Store
  report(problem: Problem): void
  /** work passes a message to the bot's function, or to another one. */
  work(entry: Entry, use?: Work): Promise<void>
}

/** Line has the entries of one room that wait for the bot. */
interface Line {
  queue: Entry[]
  tail: number
  complete: boolean
  running: boolean
  isNew: boolean // a conversation of a support desk in which the bot has no position yet
}

const pageSize = 100
const longestQueue = 1000 // later entries are loaded when there is room
const longestDelay = 30 // seconds between two tries
const mayBeConversation = (room: string): boolean => room.startsWith('talk.')
const started = '#started' // no room has this name

/** Handler passes the messages of all joined rooms to a bot: those of a room in order, each until the bot has handled it. */
export class Handler {
  #stopped = false
  #store: Store | undefined
  #marks: BotMarks | undefined // only without a storage
  #beginning: Promise<boolean> | undefined // It resolves to true for the first run.
  #hasList = false
  readonly #lines = new Map<string, Line>()
  #working = 0
  readonly #waiting: (() => void)[] = [] // rooms that wait because of options.concurrency

  constructor(readonly bot: Bot, readonly options: HandleOptions = {}) {}

  get store(): Store {
    return this.#store ??= this.bot.store() // its keys contain the user, who is known after the login
  }

  isStopped(): boolean {
    return this.#stopped
  }

  stop(): void {
    this.#stopped = true
  }

  /** successor returns the handler that continues with the positions of another store. */
  successor(): Handler {
    if (this.isStopped()) return this
    this.stop()
    return new Handler(this.bot, this.options)
  }

  /** listed continues in each room where the bot has stopped. Its first start begins with new messages. */
  listed(rooms: readonly Listed[]): void {
    if (this.store.isAvailable) {
      const isFirst = !this.store.get(started)
      this.store.set(started, true)
      this.#begun(rooms, isFirst)
      return
    }
    this.#marks ??= new BotMarks(this.bot.calls)
    this.#beginning ??= this.#marks.begin(rooms)
    void this.#beginning.then(isFirst => {
      if (!this.isStopped()) this.#begun(rooms, isFirst && !this.#hasList)
    })
  }

  #begun(rooms: readonly Listed[], isFirst: boolean): void {
    this.#hasList = true
    this.#continue(rooms, isFirst)
    // That list is older than the bot's subscription. A message between the two has put its room at the top.
    repeat(() => this.bot.calls.call<{ rooms: Listed[] }>('rooms.list', { sort: 'newest', limit: pageSize })).then(page => {
      if (!this.isStopped()) this.#continue(page.rooms, false)
    }, () => {}) // the next connection lists the rooms again
  }

  #continue(rooms: readonly Listed[], isFirst: boolean): void {
    for (const { room, head, read = head } of rooms) {
      const stored = this.store.get(room)
      const line = this.#lines.get(room) ?? this.#begin(room, isFirst ? head : isCount(stored) ? stored : read, !isFirst && !isCount(stored))
      line.complete &&= line.tail >= head
      void this.#run(room, line)
    }
  }

  arrived(entry: Entry): void {
    if (this.isStopped()) return
    if (!this.#hasList && !this.store.isAvailable) return // The position comes with the list, which leads to this entry too.
    const line = this.#lines.get(entry.room) ?? this.#beginBefore(entry)
    if (entry.seq <= line.tail) return
    if (line.complete && entry.seq === line.tail + 1 && line.queue.length < longestQueue) {
      line.queue.push(entry)
      line.tail = entry.seq
    } else line.complete = false
    void this.#run(entry.room, line)
  }

  /** beginBefore keeps a stored position, since an entry of an open room can arrive before the list. */
  #beginBefore({ room, seq }: Entry): Line {
    const stored = this.store.get(room)
    return isCount(stored) && stored < seq ? this.#begin(room, stored, false) : this.#begin(room, seq - 1, true)
  }

  #begin(room: string, position: number, hasJoined: boolean): Line {
    const isNew = hasJoined && mayBeConversation(room)
    const line: Line = { queue: [], tail: position, complete: !isNew, running: false, isNew }
    this.#lines.set(room, line)
    this.store.set(room, position)
    return line
  }

  async #run(room: string, line: Line): Promise<void> {
    if (line.running) return
    line.running = true
    while (!this.isStopped()) {
      const entry = line.queue.shift()
      if (entry) {
        const message = entry.end ? await this.#streamOf(entry) : entry
        const isWork = message && isMessage(message) && !message.deleted && !message.open
        if (isWork) await this.#handle(message)
        if (this.isStopped()) break
        this.store.set(room, entry.seq)
        if (isWork && message.from.user !== this.bot.me()) await this.#marks?.set(room, entry.seq)
      } else if (line.complete || !await this.#load(room, line)) break
    }
    line.running = false
  }

  /** load gets the next missing entries. It returns false if the room cannot be read. */
  async #load(room: string, line: Line): Promise<boolean> {
    const closed = mayBeConversation(room) ? await this.#lastClose(room) : undefined
    if (line.isNew && await this.#marks?.hasMoved(room, this.bot.me())) line.isNew = false
    if (closed !== undefined) line.tail = line.isNew ? closed : Math.max(line.tail, closed)
    line.isNew = false
    line.complete = true // an entry that arrives during the call and does not fit makes it false again
    const answer = await repeat(() => this.bot.calls.read<Synced>('sync', { rooms: { [room]: line.tail }, limit: pageSize })).catch(() => null)
    const part = answer?.rooms[0]
    if (!part || part.error) {
      this.#lines.delete(room)
      return false
    }
    line.queue.push(...part.messages.filter(entry => entry.seq > line.tail))
    line.tail = Math.max(line.tail, part.to)
    if (!part.live) line.complete = false
    return true
  }

  /**
   * lastClose returns the seq at which a support desk has last closed a conversation, and undefined for any other room.
   * The desk admits its bot only after a returning visitor's message, and operators have answered all earlier ones.
   */
  async #lastClose(room: string): Promise<number | undefined> {
    const status = await this.bot.calls.read<StateValue>('state.get', { room, key: 'status' }).catch(() => null)
    if (status?.from.user !== 'svc~support') return undefined
    const seq = (status.data as { seq?: unknown } | undefined)?.seq
    return isCount(seq) ? seq : 0
  }

  /** streamOf returns the message that an edit has ended, unless it is the bot's own or cannot be read. */
  async #streamOf({ room, from, seq: end, target = 1 }: Entry): Promise<Entry | undefined> {
    while (from.user !== this.bot.me() && !this.isStopped()) {
      const page = await repeat(() => this.#pageAt(room, target)).catch(() => null)
      if (!page || page.head >= end) return page?.messages.find(({ seq }) => seq === target)
      await pause(1000) // the node of a new connection is behind
    }
    return undefined
  }

  async #handle(entry: Entry): Promise<void> {
    if (entry.from.user === this.bot.me()) return
    const { tries = Infinity, retryDelay = 1, maxChain = 4 } = this.options
    if (await this.#endsChain(entry, maxChain)) {
      const title = `The bot skips message ${entry.seq} of ${entry.room}, which ends a chain of ${maxChain} streams; maxChain sets that limit.`
      this.bot.report(new ChatError('limit', title))
      return
    }
    for (let tried = 1; !this.isStopped(); tried++) {
      try {
        await this.#work(entry)
        return
      } catch (error) {
        this.bot.report(asError(error))
        if (asError(error).isFinal || tried >= tries) {
          await this.#giveUp(entry, error)
          return
        }
        await pause(Math.min(retryDelay * 2 ** (tried - 1), longestDelay) * 1000)
        if (await this.#isDeleted(entry)) return
      }
    }
  }

  /** work runs the bot's function as soon as options.concurrency allows it. */
  async #work(entry: Entry): Promise<void> {
    const { concurrency = Infinity } = this.options
    if (this.#working < Math.max(1, concurrency)) this.#working++
    else await new Promise<void>(go => { this.#waiting.push(go) })
    try {
      if (!this.isStopped()) await this.bot.work(entry)
    } finally {
      const next = this.#waiting.shift()
      if (next) next()
      else this.#working--
    }
  }

  async #giveUp(entry: Entry, error: unknown): Promise<void> {
    if (this.isStopped()) return // the next start gets the message again
    try {
      await this.bot.work(entry, async (message, room) => { await this.options.onFailure?.(message, room, error) })
    } catch (thrown) {
      this.bot.report(asError(thrown))
    }
  }

  /** endsChain reports whether a message is the last of this many streams, each a reply to the one before. */
  async #endsChain(entry: Entry, length: number): Promise<boolean> {
    if (length === Infinity || !(entry.end ?? entry.open)) return false
    if (length <= 1) return true
    const { room, reply_to: parent } = entry
    if (!parent || parent >= entry.seq) return false
    const page = await repeat(() => this.#pageAt(room, parent)).catch(() => null)
    const earlier = page?.messages.find(({ seq }) => seq === parent)
    return !!earlier && this.#endsChain(earlier, length - 1)
  }

  /** isDeleted asks the node, since the bot may have missed the deletion's entry. */
  async #isDeleted({ room, seq }: Entry): Promise<boolean> {
    const page = await this.#pageAt(room, seq).catch(() => null)
    return !!page?.messages.some(message => message.seq === seq && message.deleted)
  }

  #pageAt(room: string, seq: number): Promise<Page> {
    return this.bot.calls.read<Page>('history', { room, after: seq - 1, limit: 1 })
  }
}
