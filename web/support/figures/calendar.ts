// Days and hours in the time zone of the desk.

export interface LocalTime { day: string; hour: number } // day is like 2027-01-31
export type Calendar = (at: number) => LocalTime

export const dayLength = 86_400_000
const quarterHour = 900_000 // the offsets of all zones are multiples of it

// knownZone returns the zone if this browser knows it, and otherwise the browser's own.
export function knownZone(zone: string | undefined): string {
  try {
    return new Intl.DateTimeFormat('en', { timeZone: zone }).resolvedOptions().timeZone
  } catch {
    return knownZone(undefined)
  }
}

// calendarOf remembers its results, because Intl is too slow to convert each of 20,000 times after each change.
export function calendarOf(timeZone: string): Calendar {
  const format = new Intl.DateTimeFormat('en', { timeZone, year: 'numeric', month: '2-digit', day: '2-digit', hour: '2-digit', hourCycle: 'h23' })
  const known = new Map<number, LocalTime>()
  return at => {
    const quarter = Math.floor(at / quarterHour)
    let time = known.get(quarter)
    if (!time) {
      const { year, month, day, hour } = Object.fromEntries(format.formatToParts(at).map(part => [part.type, part.value]))
      time = { day: [year, month, day].join('-'), hour: Number(hour) }
      known.set(quarter, time)
    }
    return time
  }
}

// daysUntil returns count days in their order. The last one is today.
export function daysUntil(today: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => new Date(Date.parse(today) - (count - 1 - i) * dayLength).toISOString().slice(0, 10))
}
