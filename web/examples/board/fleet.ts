// The demo: 500 riders and their orders, driven by this page. It needs a node for development, which accepts any user.
import { connect, logIn, type Chat, type Room } from '@madang/chat'
import { addOrder, assign, changeOrder, finish, numberOf, ordersOf, type Order, type Place } from './orders'
import { busyRiders, distance, nearestFree, type Rider } from './riders'
import { codeOf } from './session'
import { t } from './texts'
import { crossingAt, crossings, placeOf, routeTo, streets } from './town'

const riderCount = 500
const depotCount = 5        // each has a connection that publishes the positions of its riders
const speed = 12            // metres a second
const second = 1000
const parts = 10            // positions are published in ten parts, so that no task is long
const mostOrders = 60
const mostWaiting = 12
const patience = 60 * second // after which the demo assigns an order itself
const afterwards = 10 * second // for which a delivered order is shown

const goods = Object.keys(t.goods)
const pick = <T>(from: readonly T[]): T => from[Math.floor(Math.random() * from.length)] as T

interface Courier { id: string; depot: Chat; at: number; next: number; way: number; route?: Int16Array; target?: number }

/** isLocal reports whether the page comes from this machine. The demo never writes to another one. */
export const isLocal = ['localhost', '127.0.0.1', '[::1]'].includes(location.hostname)

export class Fleet {
  #couriers: Courier[] = []
  #timer: ReturnType<typeof setInterval> | undefined
  #part = 0
  #last = 0
  #ordersAt = 0
  readonly #writing = new Set<string>() // orders whose change has no answer yet

  private constructor(readonly room: Room, readonly depots: readonly Chat[]) {}

  /** start logs the depots in, invites them to the room and sends out their riders. */
  static async start(url: string, room: Room): Promise<Fleet> {
    const names = Array.from({ length: depotCount }, (_, i) => `depot-${i + 1}`)
    await logIn(url, 'depot-1', '').catch((error: unknown) => {
      if (codeOf(error) !== 'unauthenticated') throw error
      throw new Error(t.noDemo)
    })
    await Promise.all(names.map(name => room.invite(name)))
    const depots = names.map(name => connect({ url, login: () => logIn(url, name, '') }))
    await Promise.all(depots.map(online))
    const fleet = new Fleet(room, depots)
    const busy = busyRiders(ordersOf(room)) // of an earlier demo
    fleet.#couriers = Array.from({ length: riderCount }, (_, i) => {
      const id = `R${String(i + 1).padStart(3, '0')}`
      const at = crossingAt(busy.get(id)?.from ?? placeOf(Math.floor(Math.random() * crossings)))
      return { id, depot: depots[i % depotCount] as Chat, at, next: pick(streets[at] ?? [at]), way: Math.random() }
    })
    fleet.#last = Date.now()
    fleet.#timer = setInterval(() => { fleet.#turn() }, second / parts)
    return fleet
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all(this.depots.map(depot => depot.close()))
  }

  #turn(): void {
    const now = Date.now()
    const metres = speed * Math.min(now - this.#last, 2 * second) / second // a hidden page has few turns
    this.#last = now
    const all = this.#couriers
    for (const courier of all) ride(courier, metres)
    this.#part = (this.#part + 1) % parts
    for (let i = this.#part; i < all.length; i += parts) {
      const { id, depot, ...courier } = all[i] as Courier
      const { lat, lng } = position(courier)
      depot.room(this.room.id).setLive(`position.${id}`, { lat: round(lat), lng: round(lng) })
    }
    if (now - this.#ordersAt < second) return
    this.#ordersAt = now
    this.#handleOrders(now)
  }

  #handleOrders(now: number): void {
    const orders = ordersOf(this.room)
    const busy = busyRiders(orders)
    const couriers = new Map(this.#couriers.map(courier => [courier.id, courier]))
    const waiting = orders.filter(({ step }) => step === 'new')
    if (orders.length < mostOrders && waiting.length < mostWaiting) this.#add(orders)
    for (const order of orders) {
      if (this.#writing.has(order.key)) continue
      const { step, rider = '' } = order
      if (step === 'new' && (now - order.at > patience || orders.length < mostOrders / 2)) this.#assign(order, busy)
      if (step === 'delivered' && now - order.at > afterwards) this.#write(order, room => finish(room, order))
      const courier = couriers.get(rider)
      if (!courier || busy.get(rider) !== order) continue
      if (step === 'assigned' && arrived(courier, order.from)) this.#write(order, room => changeOrder(room, order, { step: 'on the way' }))
      if (step === 'on the way' && arrived(courier, order.to)) this.#write(order, room => changeOrder(room, order, { step: 'delivered' }))
    }
    for (const courier of this.#couriers) if (!busy.has(courier.id)) delete courier.route // rides anywhere
  }

  #add(orders: readonly Order[]): void {
    const from = crossingAt(placeOf(Math.floor(Math.random() * crossings)))
    let to = from
    for (let i = 0; i < 6 || to === from; i++) to = pick(streets[to] ?? [from])
    const number = Math.max(1000, ...orders.map(numberOf)) + 1
    this.#write({ key: String(number) }, room => addOrder(room, number, { goods: pick(goods), from: placeOf(from), to: placeOf(to) }))
  }

  #assign(order: Order, busy: Map<string, Order>): void {
    const riders = this.#couriers.map((courier): Rider => {
      const place = position(courier)
      return { ...place, id: courier.id, at: Date.now(), before: place }
    })
    const rider = nearestFree(riders, busy, order.from)
    if (!rider) return
    busy.set(rider.id, order)
    this.#write(order, room => assign(room, order, rider.id))
  }

  // write makes a change as the first depot. If a dispatcher was faster, the next turn sees the new state of the order.
  #write({ key }: { key: string }, change: (room: Room) => Promise<void>): void {
    const depot = this.depots[0]
    if (!depot || this.#writing.has(key)) return
    this.#writing.add(key)
    change(depot.room(this.room.id)).catch(() => undefined).finally(() => { this.#writing.delete(key) })
  }
}

function online(chat: Chat): Promise<void> {
  return new Promise(resolve => {
    const stop = chat.on('change', () => {
      if (chat.status !== 'online') return
      stop()
      resolve()
    })
  })
}

const round = (degrees: number) => Math.round(degrees * 1e6) / 1e6

function position({ at, next, way }: Pick<Courier, 'at' | 'next' | 'way'>): Place {
  const a = placeOf(at)
  const b = placeOf(next)
  return { lat: a.lat + (b.lat - a.lat) * way, lng: a.lng + (b.lng - a.lng) * way }
}

// arrived reports whether the courier has stopped at the crossing of a place, and otherwise sends them there.
function arrived(courier: Courier, place: Place): boolean {
  const target = crossingAt(place)
  if (courier.target !== target || !courier.route) {
    courier.target = target
    courier.route = routeTo(target)
  }
  return courier.at === target && courier.next === target
}

// ride moves a courier along the streets: on the way to a target, otherwise anywhere but back.
function ride(courier: Courier, metres: number): void {
  const length = distance(placeOf(courier.at), placeOf(courier.next)) || 1
  courier.way += metres / length
  if (courier.way < 1) return
  const before = courier.at
  courier.at = courier.next
  const onward = (streets[courier.at] ?? []).filter(next => next !== before)
  const ahead = 2 * courier.at - before
  courier.next = courier.route?.[courier.at] ?? (onward.includes(ahead) && Math.random() < 0.7 ? ahead : pick(onward.length ? onward : [before]))
  courier.way = courier.next === courier.at ? 0 : courier.way - 1
}
