// Orders are state keys of the room. Each step names the version that it changes, so that of two dispatchers who assign the same
// order only one succeeds.
import type { Room } from '@madang/chat'

export interface Place { lat: number; lng: number }
export const steps = ['new', 'assigned', 'on the way', 'delivered'] as const
export type Step = typeof steps[number]

interface Content { goods: string; from: Place; to: Place; step: Step; rider?: string }
export interface Order extends Content { key: string; version: number; at: number }

const prefix = 'order.'

export function ordersOf(room: Room): Order[] {
  const found: Order[] = []
  for (const [key, { data, version = 0, at }] of room.state) {
    if (key.startsWith(prefix)) found.push({ ...data as Content, key, version, at })
  }
  return found
}

export const numberOf = (order: Order): number => Number(order.key.slice(prefix.length))

export async function addOrder(room: Room, number: number, content: Omit<Content, 'step'>): Promise<void> {
  await room.setState(`${prefix}${number}`, { ...content, step: 'new' }, 0)
}

export async function changeOrder(room: Room, order: Order, change: Partial<Content>): Promise<void> {
  const { goods, from, to, step, rider } = { ...order, ...change }
  await room.setState(order.key, { goods, from, to, step, ...rider && { rider } }, order.version)
}

export const assign = (room: Room, order: Order, rider: string): Promise<void> => changeOrder(room, order, { step: 'assigned', rider })

// finish deletes the order: a room has at most 1,000 keys.
export async function finish(room: Room, order: Order): Promise<void> {
  await room.setState(order.key, null, order.version)
}
