// Times and days as the reader's language writes them.
import { isSameDay } from '@madang/chat/display'
import type { Texts } from './texts'

const formats = new Map<string, Intl.DateTimeFormat>()

function format(t: Texts, kind: string, options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const key = t.locale + kind
  let found = formats.get(key)
  if (!found) formats.set(key, found = new Intl.DateTimeFormat(t.locale, options))
  return found
}

export const timeOf = (at: number, t: Texts): string => format(t, 'time', { hour: 'numeric', minute: '2-digit' }).format(at)

function isYesterday(at: number): boolean {
  return isSameDay(new Date().setHours(0, 0, 0, 0) - 1, at)
}

const isThisYear = (at: number): boolean => new Date(at).getFullYear() === new Date().getFullYear()

export function dayOf(at: number, t: Texts): string {
  if (isSameDay(Date.now(), at)) return t.today
  if (isYesterday(at)) return t.yesterday
  return isThisYear(at)
    ? format(t, 'day', { weekday: 'long', month: 'long', day: 'numeric' }).format(at)
    : format(t, 'year', { year: 'numeric', month: 'long', day: 'numeric' }).format(at)
}

// shortTime is for lists: the time of today, the day of other messages, and the year if it is not this one.
export function shortTime(at: number, t: Texts): string {
  if (isSameDay(at, Date.now())) return timeOf(at, t)
  if (isYesterday(at)) return t.yesterday
  const day = { month: 'short', day: 'numeric' } as const
  return (isThisYear(at) ? format(t, 'short', day) : format(t, 'short year', { ...day, year: 'numeric' })).format(at)
}

export const exactTime = (at: number, t: Texts): string => format(t, 'exact', { dateStyle: 'long', timeStyle: 'medium' }).format(at)

// endOf returns the end of a mute or a ban. It has the day too, so that it stays right while it is on the screen.
export function endOf(at: number, t: Texts): string {
  const dayAndTime = { month: 'short', day: 'numeric', hour: 'numeric', minute: '2-digit' } as const
  return (isThisYear(at) ? format(t, 'end', dayAndTime) : format(t, 'far end', { ...dayAndTime, year: 'numeric' })).format(at)
}

const units = [['day', 86_400], ['hour', 3600], ['minute', 60]] as const

// durationOf returns a time in the largest unit that divides it.
export function durationOf(seconds: number, t: Texts): string {
  const [unit, size] = units.find(([, length]) => seconds % length === 0) ?? ['second', 1]
  return new Intl.NumberFormat(t.locale, { style: 'unit', unit, unitDisplay: 'long' }).format(seconds / size)
}
