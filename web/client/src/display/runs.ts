// Decides which neighbours in a feed share a row, a name, a time or a date.

import type { Message } from '../types/index.js'

const maxRun = 20 // events in one row; so each page of history adds rows, and the feed can scroll
const maxPause = 5 * 60_000 // ms between two messages that share a name

export interface FeedRows {
  /** One for each row. The first event of a run stands for all. */
  messages: readonly Message[]
  /** By the key of their first event. */
  runs: ReadonlyMap<string, readonly Message[]>
}

// A feed asks for hundreds of neighbours, nearly always of the same day, so the last day is kept.
let dayStart = 0
let dayEnd = 0

/** isSameDay reports whether two times have the same date on this device. */
export function isSameDay(a: number, b: number): boolean {
  if (a < dayStart || a >= dayEnd) {
    const day = new Date(a)
    dayStart = day.setHours(0, 0, 0, 0)
    dayEnd = day.setDate(day.getDate() + 1)
  }
  return b >= dayStart && b < dayEnd
}

function haveSameWriter(above: Message, below: Message): boolean {
  return !above.event && !below.event && above.from.id === below.from.id
}

/** sharesName reports whether a message stands under the name and picture of the one above: one user wrote both within five minutes. */
export function sharesName(above: Message, below: Message): boolean {
  return haveSameWriter(above, below) && below.at - above.at < maxPause && isSameDay(above.at, below.at)
}

/** sharesTime reports whether the time of the message below stands for both: one user wrote them in the same minute. */
export function sharesTime(above: Message, below: Message): boolean {
  return haveSameWriter(above, below) && Math.floor(above.at / 60_000) === Math.floor(below.at / 60_000)
}

const subjectOf = ({ event, from }: Message) => (event?.user ?? from).id

function continuesRun(run: readonly Message[], next: Message): boolean {
  const [first] = run
  const type = next.event?.type
  if (!first || first.event?.type !== type || run.length >= maxRun || !isSameDay(first.at, next.at)) return false
  if (subjectOf(first) === subjectOf(next)) return false
  return type === 'joined' || (type === 'invited' && first.from.id === next.from.id)
}

/** rowsOf puts up to 20 neighbouring joins, and invitations by one user, into one row. It leaves out deleted events. */
export function rowsOf(all: readonly Message[]): FeedRows {
  const messages: Message[] = []
  const runs = new Map<string, Message[]>()
  let run: Message[] = []
  for (const message of all) {
    if (message.event && message.deleted) continue
    if (continuesRun(run, message)) {
      run.push(message)
      continue
    }
    messages.push(message)
    run = [message]
    if (message.event) runs.set(message.key, run)
  }
  return { messages, runs }
}
