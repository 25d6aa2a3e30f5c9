// A small town for the demo: streets between crossings, with a park and a river that few streets cross.
import type { Place } from './orders'

const columns = 18
const rows = 20
const block = 100 // metres between two crossings
const centre = { lat: 37.5563, lng: 126.9236 }
const metre = 1 / 111_320

export const crossings = columns * rows

const inPark = (x: number, y: number) => x > 10 && x < 15 && y > 3 && y < 8
const riverRow = 12
const bridges = [2, 7, 12, 16]

/** placeOf returns where a crossing is. The streets are slightly bent. */
export function placeOf(crossing: number): Place {
  const x = crossing % columns
  const y = Math.floor(crossing / columns)
  const east = (x - columns / 2 + 0.35 * Math.sin(y / 2.3)) * block
  const north = (rows / 2 - y + 0.45 * Math.sin(x / 3.1)) * block
  return { lat: centre.lat + north * metre, lng: centre.lng + east * metre / Math.cos(centre.lat * Math.PI / 180) }
}

export const streets: readonly (readonly number[])[] = Array.from({ length: crossings }, (_, at) => {
  const x = at % columns
  const y = Math.floor(at / columns)
  if (inPark(x, y)) return []
  const next: number[] = []
  const add = (toX: number, toY: number) => {
    if (toX >= 0 && toX < columns && toY >= 0 && toY < rows && !inPark(toX, toY)) next.push(toY * columns + toX)
  }
  add(x - 1, y)
  add(x + 1, y)
  if (y !== riverRow + 1 || bridges.includes(x)) add(x, y - 1)
  if (y !== riverRow || bridges.includes(x)) add(x, y + 1)
  return next
})

/** routeTo returns for each crossing the next one on the shortest way to a target. */
export function routeTo(target: number): Int16Array {
  const next = new Int16Array(crossings).fill(-1)
  next[target] = target
  const queue = [target]
  for (const at of queue) {
    for (const from of streets[at] ?? []) {
      if (next[from] !== -1) continue
      next[from] = at
      queue.push(from)
    }
  }
  return next
}

/** crossingAt returns the crossing of a place. */
export function crossingAt({ lat, lng }: Place): number {
  let best = 0
  let least = Infinity
  for (let at = 0; at < crossings; at++) {
    const place = placeOf(at)
    const away = Math.abs(place.lat - lat) + Math.abs(place.lng - lng)
    if (streets[at]?.length && away < least) [best, least] = [at, away]
  }
  return best
}
