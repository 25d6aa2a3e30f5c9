import { cookies } from 'next/headers'
import Link from 'next/link'
import { currentUser, ordersOf, users } from '@/lib/shop'

export default async function Home() {
  const user = await currentUser()
  if (!user) return <Login />
  return (
    <>
      <h1>Your orders</h1>
      <ul>
        {ordersOf(user).map(({ id, item, buyer, seller }) => (
          <li key={id}>
            <Link href={`/orders/${id}`}>
              {item} {buyer === user ? `from ${seller.name}` : `for ${buyer.name}`}
            </Link>
          </li>
        ))}
      </ul>
    </>
  )
}

/** Login asks for no password, so anybody can be any user. */
function Login() {
  async function logIn(form: FormData) {
    'use server'
    const jar = await cookies()
    jar.set('user', form.get('user') as string, { httpOnly: true, sameSite: 'lax' })
  }
  return (
    <form className="login" action={logIn}>
      <h1>Who are you?</h1>
      {users.map(({ id, name }) => (
        <button key={id} name="user" value={id}>
          {name}
        </button>
      ))}
    </form>
  )
}
