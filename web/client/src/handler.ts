import type { MadangChat } from './chat.js'
import { pause } from './events.js'
import { isMessage } from './log.js'
import { asError } from './problem.js'
import type { ChatRoom } from './room.js'
import { isCount } from './shape.js'
import type { Store } from './store.js'
import type { Message, Room } from './types.js'
import type { Entry, Synced } from './wire.js'

export type Work = (message: Message, room: Room) => Promise<void>

/** Line has the entries of one room that wait for the bot. */
interface Line { queue: Entry[]; tail: number; complete: boolean; running: boolean }

const pageSize = 100
const longestQueue = 1000 // later entries are loaded when there is room
const started = '#started' // no room has this name

/** Handler passes the messages of all joined rooms to a bot: those of a room in order, each until the bot has handled it. */
export class Handler {
  #stopped = false
  #store: Store | undefined
  readonly #lines = new Map<string, Line>()

  constructor(readonly chat: MadangChat, readonly work: Work) {}

  get store(): Store { return this.#store ??= this.chat.store('bot') } // its keys contain the user, who is known after the login

  isStopped(): boolean { return this.#stopped }
  stop(): void { this.#stopped = true }

  /** listed continues in each room where the bot has stopped. Its first start begins with new messages. */
  listed(rooms: readonly ChatRoom[]): void {
    const isFirst = !this.store.get(started)
    this.store.set(started, true)
    for (const { listed } of rooms) {
      if (!listed) continue
      const { room, head, read = head } = listed
      const stored = this.store.get(room)
      const line = this.#lines.get(room) ?? this.#begin(room, isFirst ? head : isCount(stored) ? stored : read)
      line.complete = line.tail >= head
      void this.#run(room, line)
    }
  }

  arrived(entry: Entry): void {
    const line = this.#lines.get(entry.room) ?? this.#begin(entry.room, entry.seq - 1)
    if (entry.seq <= line.tail) return
    if (line.complete && entry.seq === line.tail + 1 && line.queue.length < longestQueue) {
      line.queue.push(entry)
      line.tail = entry.seq
    } else line.complete = false
    void this.#run(entry.room, line)
  }

  #begin(room: string, position: number): Line {
    const line: Line = { queue: [], tail: position, complete: true, running: false }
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
        if (isMessage(entry) && !entry.deleted) await this.#handle(entry)
        if (!this.isStopped()) this.store.set(room, entry.seq)
      } else if (line.complete || !await this.#load(room, line)) break
    }
    line.running = false
  }

  /** load gets the next missing entries. It returns false if the room cannot be read. */
  async #load(room: string, line: Line): Promise<boolean> {
    line.complete = true // an entry that arrives during the call and does not fit makes it false again
    const answer = await this.chat.calls.read<Synced>('sync', { rooms: { [room]: line.tail }, limit: pageSize }).catch(() => null)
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

  async #handle(entry: Entry): Promise<void> {
    for (let wait = 1000; !this.isStopped(); wait = Math.min(2 * wait, 30_000)) {
      try {
        if (entry.from.user !== this.chat.me.id) await this.work(this.chat.message(entry), this.chat.room(entry.room))
        return
      } catch (error) {
        this.chat.report(asError(error))
        await pause(wait)
      }
    }
  }
}
