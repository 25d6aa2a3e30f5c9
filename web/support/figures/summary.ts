// Computes the figures. It reads no clock and makes no call.
import type { Duty, Ticket } from '../wire'
import type { Calendar } from './calendar'
import type { Round } from './rounds'

export interface Spread { median: number; p90: number }

export interface Summary {
  volume: number
  unanswered: number
  byBot: number
  waited: Spread | undefined
  response: Spread | undefined
  ratings: number
  meanScore: number | undefined
  scores: number[] // how often each of 1 to 5 was given
}

export interface Group { key: string; summary: Summary }

export interface Report {
  rounds: Round[] // newest first, without spam
  spam: number
  total: Summary
  byDay: Group[]
  byHour: Group[]
  byOperator: Group[] // the busiest first
}

export interface Present { waiting: number; longestWait: number | undefined; open: number; onDuty: number }

// percentile interpolates between the two nearest values, as PERCENTILE of a spreadsheet does.
function percentile(sorted: Float64Array, share: number): number {
  const rank = share * (sorted.length - 1)
  const below = sorted[Math.floor(rank)] ?? 0
  return Math.round(below + ((sorted[Math.ceil(rank)] ?? 0) - below) * (rank % 1))
}

function spreadOf(times: (number | undefined)[]): Spread | undefined {
  const sorted = new Float64Array(times.filter(time => time !== undefined)).sort()
  return sorted.length > 0 ? { median: percentile(sorted, 0.5), p90: percentile(sorted, 0.9) } : undefined
}

function summarize(rounds: Round[]): Summary {
  const given = rounds.map(round => round.score).filter(score => score !== undefined)
  return {
    volume: rounds.length,
    unanswered: rounds.filter(round => round.outcome === 'unanswered').length,
    byBot: rounds.filter(round => round.outcome === 'bot').length,
    waited: spreadOf(rounds.map(round => round.waited)),
    response: spreadOf(rounds.map(round => round.response)),
    ratings: given.length,
    meanScore: given.length > 0 ? given.reduce((sum, score) => sum + score) / given.length : undefined,
    scores: [1, 2, 3, 4, 5].map(score => given.filter(other => other === score).length),
  }
}

// groupsOf returns a group for each of keys, also an empty one, and then one for each other key that occurs.
function groupsOf(rounds: Round[], keys: string[], keyOf: (round: Round) => string | undefined): Group[] {
  const groups = new Map<string, Round[]>(keys.map(key => [key, []]))
  for (const round of rounds) {
    const key = keyOf(round)
    if (!key) continue
    if (!groups.has(key)) groups.set(key, [])
    groups.get(key)?.push(round)
  }
  return [...groups].map(([key, members]) => ({ key, summary: summarize(members) }))
}

const hours = Array.from({ length: 24 }, (_, hour) => String(hour))

// reportOf counts each round for the day and hour in which it began, and for its last operator.
export function reportOf(all: Round[], days: string[], calendar: Calendar): Report {
  const wanted = new Set(days)
  const inPeriod = all.filter(round => wanted.has(calendar(round.at).day))
  const rounds = inPeriod.filter(round => round.outcome !== 'spam').sort((a, b) => b.at - a.at)
  return {
    rounds,
    spam: inPeriod.length - rounds.length,
    total: summarize(rounds),
    byDay: groupsOf(rounds, days, round => calendar(round.at).day),
    byHour: groupsOf(rounds, hours, round => hours[calendar(round.at).hour]),
    byOperator: groupsOf(rounds, [], round => round.operator).sort((a, b) => b.summary.volume - a.summary.volume || (a.key < b.key ? -1 : 1)),
  }
}

// presentOf describes the queue. A visitor who had an answer and is back in the queue waits since the first message without one.
export function presentOf(tickets: Record<string, Ticket>, duty: Duty, now: number): Present {
  const all = Object.values(tickets)
  const waits = all.filter(ticket => ticket.status === 'waiting').map(({ answered, asked, queued }) => now - ((answered ? asked : queued) ?? now))
  return {
    waiting: waits.length,
    longestWait: waits.length > 0 ? Math.max(0, ...waits.filter(Number.isFinite)) : undefined,
    open: all.filter(ticket => ticket.status === 'open').length,
    onDuty: Object.values(duty).filter(Boolean).length,
  }
}
