// Riders are the positions that arrive as live values of the room.
import type { Room, Value } from '@madang/chat'
import { numberOf, type Order, type Place } from './orders'

export interface Rider extends Place { id: string; at: number; before: Place }

export const silence = 30_000 // ms without a position after which a rider counts as lost
const forgotten = 10 * silence

/** Riders keeps the last position of each rider, also after the rider's connection has ended. */
export class Riders {
  readonly all = new Map<string, Rider>()
  readonly #seen = new Map<string, Value>()

  /** read takes over new positions. moved is called for each rider that was elsewhere before. */
  read(room: Room, moved: (rider: Rider) => void): void {
    for (const [key, value] of room.live) {
      const id = riderOf(key)
      if (!id || this.#seen.get(id) === value) continue
      this.#seen.set(id, value)
      const { lat, lng } = value.data as Place
      const { lat: oldLat, lng: oldLng } = this.all.get(id) ?? { lat, lng }
      const rider = { id, lat, lng, at: value.at, before: { lat: oldLat, lng: oldLng } }
      this.all.set(id, rider)
      moved(rider)
    }
    for (const [id, { at }] of this.all) {
      if (Date.now() - at < forgotten) continue
      this.all.delete(id)
      this.#seen.delete(id)
    }
  }
}

// riderOf returns the rider of a live value. The app of a rider publishes `position`. A gateway that speaks for many riders
// publishes `position.{rider}`, since a topic ends in the name of its writer.
function riderOf(key: string): string | undefined {
  const [name = '', user] = key.split('/')
  return name === 'position' ? user : /^position\.(.+)$/.exec(name)?.[1]
}

export const isLost = ({ at }: Rider): boolean => Date.now() - at > silence

const metresPerDegree = 111_320
export function distance(a: Place, b: Place): number {
  return Math.hypot(a.lat - b.lat, (a.lng - b.lng) * Math.cos(a.lat * Math.PI / 180)) * metresPerDegree
}

/** busyRiders returns the order that each rider handles now. A rider can have several: the one on the way comes first, then the oldest. */
export function busyRiders(orders: readonly Order[]): Map<string, Order> {
  const busy = new Map<string, Order>()
  const rank = (order: Order) => numberOf(order) - (order.step === 'on the way' ? Infinity : 0)
  for (const order of orders) {
    if (!order.rider || order.step === 'delivered') continue
    const other = busy.get(order.rider)
    if (!other || rank(order) < rank(other)) busy.set(order.rider, order)
  }
  return busy
}

/** nearestFree returns the free rider who is nearest to a place. */
export function nearestFree(riders: Iterable<Rider>, busy: ReadonlyMap<string, Order>, place: Place): Rider | undefined {
  let best: Rider | undefined
  let least = Infinity
  for (const rider of riders) {
    if (busy.has(rider.id) || isLost(rider)) continue
    const away = distance(rider, place)
    if (away < least) [best, least] = [rider, away]
  }
  return best
}
