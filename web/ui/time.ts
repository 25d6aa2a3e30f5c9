// Times and days as the reader's language writes them.
import type { Texts } from './texts'

const formats = new Map<string, Intl.DateTimeFormat>()

function format(t: Texts, kind: string, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const key = t.code + kind
  let found = formats.get(key)
  if (!found) formats.set(key, found = new Intl.DateTimeFormat(t.code, options))
  return found
}

export const timeOf = (at: number, t: Texts): string => format(t, 'time', { hour: 'numeric', minute: '2-digit' }).format(at)
export const isSameMinute = (a: number, b: number): boolean => Math.floor(a / 60_000) === Math.floor(b / 60_000)

// A feed asks for hundreds of neighbours, nearly always of the same day, so the last day is kept.
let dayStart = 0
let dayEnd = 0

export function isSameDay(a: number, b: number): boolean {
  if (a < dayStart || a >= dayEnd) {
    const day = new Date(a)
    dayStart = day.setHours(0, 0, 0, 0)
    dayEnd = day.setDate(day.getDate() + 1)
  }
  return b >= dayStart && b < dayEnd
}

export function dayOf(at: number, t: Texts): string {
  const sameYear = new Date(at).getFullYear() === new Date().getFullYear()
  return sameYear
    ? format(t, 'day', { weekday: 'long', month: 'long', day: 'numeric' }).format(at)
    : format(t, 'year', { year: 'numeric', month: 'long', day: 'numeric' }).format(at)
}

// shortTime is for lists: the time of today, the day of other messages.
export function shortTime(at: number, t: Texts): string {
  if (isSameDay(at, Date.now())) return timeOf(at, t)
  return format(t, 'short', { month: 'short', day: 'numeric' }).format(at)
}

export const exactTime = (at: number, t: Texts): string => format(t, 'exact', { dateStyle: 'long', timeStyle: 'medium' }).format(at)
