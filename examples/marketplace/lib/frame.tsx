// The parts that the shop's pages share.
import { refresh } from 'next/cache'
import { cookies } from 'next/headers'
import Link from 'next/link'
import { redirect } from 'next/navigation'
import { Suspense, type ReactNode } from 'react'
import { isPaid, requireOrder, requireUser, type User } from './shop'
import './style.css'

export function Document({ children }: { children: ReactNode }) {
  return (
    <html lang="en">
      <body>
        <title>Marketplace</title>
        <Suspense>{children}</Suspense>
      </body>
    </html>
  )
}

export function Navigation({ user, badge }: { user: User | undefined; badge: ReactNode }) {
  async function logOut() {
    'use server'
    const jar = await cookies()
    jar.delete('user')
    redirect('/')
  }
  return (
    <nav>
      <Link href="/">Marketplace</Link>
      {user && (
        <>
          <Link href="/inbox">Inbox {badge}</Link>
          <form action={logOut}>
            <button>Log out</button>
          </form>
        </>
      )}
    </nav>
  )
}

export async function OrderSummary({ id, pay }: { id: string; pay: (id: string) => Promise<void> }) {
  const order = await requireOrder(id)
  const mayPay = !isPaid(order) && order.buyer === (await requireUser())
  async function submit() {
    'use server'
    await pay(id)
    refresh()
  }
  return (
    <form className="order" action={submit}>
      <h1>
        {order.item}, {order.price} €
      </h1>
      {mayPay && <button>Pay</button>}
    </form>
  )
}
