// Figures and times as the reader's language writes them. A figure that the node does not know is a dash.
import { nodeTime } from './clock'
import type { Texts } from './texts'

export const unknown = '–'

// number keeps about three digits of a small value.
export function number(value: number | undefined, t: Texts): string {
  if (value === undefined) return unknown
  return value.toLocaleString(t.code, { maximumFractionDigits: value < 1 ? 2 : value < 100 ? 1 : 0 })
}

const byteUnits = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

export function bytes(value: number | undefined, t: Texts): string {
  if (value === undefined) return unknown
  const power = Math.min(Math.floor(Math.log2(Math.max(value, 1)) / 10), byteUnits.length - 1)
  return `${number(value / 1024 ** power, t)}\u00a0${byteUnits[power] ?? ''}`
}

export const latency = (seconds: number, t: Texts): string => seconds < 1 ? `${number(seconds * 1000, t)}\u00a0ms` : `${number(seconds, t)}\u00a0s`

// cpu returns cores in use as a share of one core.
export const cpu = (cores: number | undefined, t: Texts): string => cores === undefined ? unknown : `${number(cores * 100, t)}%`

const timeUnits = [['day', 86_400], ['hour', 3600], ['minute', 60]] as const

// duration returns a time in the largest unit that it fills.
export function duration(seconds: number, t: Texts, unitDisplay: 'long' | 'short' = 'short'): string {
  const [unit, size] = timeUnits.find(([, length]) => seconds >= length) ?? ['second', 1]
  return Math.max(Math.floor(seconds / size), 0).toLocaleString(t.code, { style: 'unit', unit, unitDisplay })
}

export const age = (at: number | undefined, t: Texts): string => at ? duration((nodeTime() - at) / 1000, t) : unknown

const timeOfDay = { hour: '2-digit', minute: '2-digit', second: '2-digit', hourCycle: 'h23' } as const

export const clock = (at: number, t: Texts): string => new Date(at).toLocaleTimeString(t.code, timeOfDay)

// moment returns the time, and also the day unless it is today.
export function moment(at: number | undefined, t: Texts): string {
  if (!at) return unknown
  const date = new Date(at)
  const now = new Date()
  if (date.toDateString() === now.toDateString()) return clock(at, t)
  const year = date.getFullYear() === now.getFullYear() ? undefined : 'numeric'
  return `${date.toLocaleDateString(t.code, { year, month: 'short', day: 'numeric' })} ${clock(at, t)}`
}

// dotted joins the parts that are present.
export const dotted = (...parts: (string | false | undefined)[]): string => parts.filter(Boolean).join(' · ')
