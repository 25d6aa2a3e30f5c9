// Reads records and visitors' texts from the node. The calls share the operator's quota and connection, so at most three run at once.
import type { Chat } from '@madang/chat'
import { textOfData } from '@madang/chat/display'
import { deskRoom, roomOf, visitorOf } from '../wire'
import { Records, type Entry, type Round } from './rounds'
import { wordsOf } from './words'

interface Page { messages: Entry[]; head: number; more: boolean; next?: number }
interface Synced { rooms: { room: string; to?: number; live?: boolean; messages?: Entry[]; error?: unknown }[] }

export const wordRounds = 1000 // the top words come from this many of the newest rounds
const wordEntries = 20         // and from this many entries at the start of each
const roomsPerSync = 100       // the node's limit

export class RecordReader {
  readonly records = new Records()
  readonly #read = { closed: 0, rated: 0 } // the seq up to which each type has been read

  constructor(readonly chat: Chat, readonly since: number) {}

  // read fetches the records that are new since its last call. After a failure it continues at the same place.
  async read(signal: AbortSignal): Promise<void> {
    const results = await Promise.allSettled([this.#readType('closed', signal), this.#readType('rated', signal)])
    for (const result of results) if (result.status === 'rejected') throw result.reason
  }

  async #readType(type: 'closed' | 'rated', signal: AbortSignal): Promise<void> {
    for (let more = true; more && !signal.aborted;) {
      const page = await this.chat.call<Page>('history', { room: deskRoom, type, from_ts: this.since, after: this.#read[type], limit: 1000 })
      for (const entry of page.messages) this.records.add(entry)
      this.#read[type] = page.next ?? page.head
      more = page.more
    }
  }
}

interface Reading { round: Round; read: number; words: Set<string> }

const endOf = ({ from, head }: Round): number => Math.min(head, from + wordEntries - 1)

export class WordReader {
  #readings = new Map<string, Reading>()

  constructor(readonly chat: Chat) {}

  // read returns the visitor's words of each round. It fetches only messages that it has not seen.
  async read(rounds: Round[], signal: AbortSignal): Promise<Set<string>[]> {
    const readings = rounds.map(round => ({ read: round.from - 1, words: new Set<string>(), ...this.#readings.get(round.key), round }))
    this.#readings = new Map(readings.map(reading => [reading.round.key, reading]))
    while (!signal.aborted) {
      const unread = readings.filter(({ read, round }) => read < endOf(round))
      if (unread.length === 0) break
      await this.#sync(new Map(unread.slice(0, roomsPerSync).map(reading => [roomOf(reading.round.conversation), reading])))
    }
    return readings.map(({ words }) => words)
  }

  async #sync(byRoom: Map<string, Reading>): Promise<void> {
    const rooms = Object.fromEntries([...byRoom].map(([room, { read }]) => [room, read]))
    const answer = await this.chat.call<Synced>('sync', { rooms, limit: wordEntries })
    for (const { room, to = 0, live, messages, error } of answer.rooms) {
      const reading = byRoom.get(room)
      if (!reading) continue
      const end = endOf(reading.round)
      for (const { seq, type, from, data } of messages ?? []) {
        if (seq > end || type !== 'text' || from?.user !== visitorOf(reading.round.conversation)) continue
        const text = textOfData(data)
        if (typeof text === 'string') for (const word of wordsOf(text)) reading.words.add(word)
      }
      reading.read = error || live ? end : Math.min(to, end) // an erased room has an error
    }
  }
}
