// Joins the desk's records and tickets into rounds. A round lasts from a visitor's first message to the close.
// The screen calls it a conversation, so a visitor who returns counts again.
import { jobUser, type ClosedRecord, type RatedRecord, type Ticket } from '../wire'

export interface Round {
  key: string
  conversation: string
  from: number
  head: number
  at: number // when it entered the queue; for a round that only the bot handled, its close
  outcome: 'running' | 'answered' | 'unanswered' | 'bot' | 'spam'
  operator?: string | undefined
  waited?: number | undefined   // ms within office hours; known after the close
  response?: number | undefined // likewise
  score?: number | undefined
}

// Entry is a message of the node, as far as the figures read it.
export interface Entry { seq: number; ts: number; type: string; from?: { user: string }; data?: unknown }

const keyOf = (conversation: string, seq: number): string => `${conversation}/${seq}`
const isTime = (value: unknown): value is number => typeof value === 'number' && value >= 0 && value < 8e15 // what a Date can hold
const timeOf = (value: unknown): number | undefined => isTime(value) ? value : undefined

function outcomeOf(record: Partial<ClosedRecord>): Round['outcome'] {
  if (record.status === 'spam') return 'spam'
  if (record.answered) return 'answered'
  return record.bot && !record.queued ? 'bot' : 'unanswered'
}

export class Records {
  readonly #closed = new Map<string, Round>()  // by conversation and first seq
  readonly #scores = new Map<string, number>() // by conversation and last seq

  // add ignores all but the job's records, because operators can send messages of any type.
  add({ type, ts, from: sender, data }: Entry): void {
    const record = (data ?? {}) as Partial<ClosedRecord & RatedRecord>
    const { conversation, from = 0, head = 0, close, score, operator } = record
    if (sender?.user !== jobUser || !conversation) return
    if (type === 'rated' && close !== undefined && score) this.#scores.set(keyOf(conversation, close), score)
    if (type !== 'closed') return
    const key = keyOf(conversation, from)
    // A record may omit a time of 0, as for an answer before the office opens.
    const waited = record.claimed && record.queued ? timeOf(record.waited ?? 0) : undefined
    const response = record.answered && record.queued ? timeOf(record.response ?? 0) : undefined
    this.#closed.set(key, { key, conversation, from, head, at: timeOf(record.queued) || ts, outcome: outcomeOf(record), operator, waited, response })
  }

  // rounds returns the closed and the running rounds. The job deletes a ticket after it has written the record, so the record wins.
  rounds(tickets: Record<string, Ticket>, now: number): Round[] {
    const rounds = [...this.#closed.values()]
    for (const round of rounds) round.score ??= this.#scores.get(keyOf(round.conversation, round.head))
    for (const [conversation, { status, from, head, queued, operator }] of Object.entries(tickets)) {
      const key = keyOf(conversation, from)
      const hasMessages = from > 0 && head >= from
      if (!hasMessages || this.#closed.has(key) || status === 'spam' || status === 'erase') continue
      rounds.push({ key, conversation, from, head, at: timeOf(queued) || now, outcome: 'running', operator })
    }
    return rounds
  }
}
