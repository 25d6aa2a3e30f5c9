// The shop's own accounts and orders. A real shop has passwords, a database and a payment service here.
import { cookies } from 'next/headers'
import { notFound, redirect } from 'next/navigation'

export interface User {
  id: string
  name: string
  email: string
  picture?: string
}

export interface Order {
  id: string
  item: string
  price: number
  buyer: User
  seller: User
}

const sam = { id: 'u4', name: 'Sam', email: 'sam@example.com', picture: '/people/bicycle.svg' }
const bea = { id: 'u17', name: 'Bea', email: 'bea@example.com' }
const kim = { id: 'u18', name: 'Kim', email: 'kim@example.com' }

export const users: User[] = [bea, kim, sam]

const orders: Order[] = [
  { id: '1', item: 'Red bike', price: 120, buyer: bea, seller: sam },
  { id: '2', item: 'Red bike', price: 120, buyer: kim, seller: sam },
  { id: '3', item: 'Helmet', price: 25, buyer: bea, seller: sam },
]

// Next.js can load this module more than once in a process.
const shared = globalThis as { paidOrders?: Set<string> }
const paidOrders = (shared.paidOrders ??= new Set())

export const isPaid = (order: Order): boolean => paidOrders.has(order.id)

export const ordersOf = (user: User): Order[] => orders.filter(({ buyer, seller }) => buyer === user || seller === user)

export async function currentUser(): Promise<User | undefined> {
  const id = (await cookies()).get('user')?.value
  return users.find(user => user.id === id)
}

export async function requireUser(): Promise<User> {
  return (await currentUser()) ?? redirect('/')
}

/** withUser makes a route that responds with 401 unless a user is logged in. */
export const withUser = (respond: (user: User) => Response) => async (): Promise<Response> => {
  const user = await currentUser()
  const response = user ? respond(user) : new Response(null, { status: 401 })
  response.headers.set('Cache-Control', 'no-store')
  return response
}

/** requireOrder returns an order of the current user. */
export async function requireOrder(id: string): Promise<Order> {
  return ordersOf(await requireUser()).find(order => order.id === id) ?? notFound()
}

/** charge lets the current user pay an order that they have placed. */
export async function charge(id: string): Promise<void> {
  const order = await requireOrder(id)
  if (order.buyer !== (await requireUser())) notFound()
  paidOrders.add(id)
}
