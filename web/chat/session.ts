// Who uses this tab, and the connection of that user.
import { accounts, connect, logIn, logOut, register, renew, type Accounts, type Chat, type Login } from '@madang/chat'
import { signal } from '@preact/signals'
import { keepInTab, keptInTab } from '../ui/memory'
import { userFor } from '../ui/names'
import { go, openRoom } from './route'
import { shareLogin, type TabLogin } from './tabs'

// The page is one level below the API, also if a proxy serves both under a longer path.
const broker = new URL('..', location.href).href.replace(/\/$/, '')

export const chat = signal<Chat | null>(null)
export const isGuest = signal(false)
export const isTrial = signal(keptInTab('trial') !== null) // on a node for development, where a name is enough

let login: TabLogin | null = null

function keep(now: TabLogin | null): void {
  login = now
  keepInTab('login', JSON.stringify(now))
}

const tabs = shareLogin(() => login, keep)

// renewed returns a login with a new token: that of another tab, or one for the renewal secret, which rotates.
async function renewed(old: TabLogin): Promise<Login | null> {
  await tabs.catchUp()
  if (!login || !isCurrent(old)) return null // the user has logged out meanwhile
  if (login.token !== old.token && login.expires_at > Date.now() + 60_000) return login
  const next = await renew(broker, login, { rotate: true })
  if (isCurrent(old)) {
    keep(next)
    tabs.announce()
  }
  return next
}

const isCurrent = (one: TabLogin) => login !== null && login.id === one.id

// start connects as the user whose login is given, or as a guest. The login stays in this tab only.
function start(first: TabLogin | null): Chat {
  keep(first && { id: crypto.getRandomValues(new Uint32Array(2)).join(), ...first })
  isGuest.value = first === null
  return chat.value = connect({
    url: broker,
    async login(last) {
      if (!login) return null
      return last ?? login.expires_at < Date.now() + 60_000 ? renewed(last ?? login) : login
    },
  })
}

// resume continues after a reload.
export function resume(): void {
  const kept = keptInTab('login')
  if (kept) start(JSON.parse(kept) as TabLogin | null)
}

// waysIn returns how people can log in here.
export const waysIn = (): Promise<Accounts> => accounts(broker)

// enterByName logs in on a node for development, which accepts any password, and opens the room that each such node has.
export async function enterByName(name: string): Promise<void> {
  const user = userFor(name)
  const now = start(await logIn(broker, user, ''))
  keepInTab('trial', 'yes')
  isTrial.value = true
  await now.call('user.set', { user, name: name.trim() })
  if (openRoom.value) return
  const lobby = now.room('lobby')
  if (!lobby.role) await lobby.join()
  go(lobby.id)
}

export async function enter(user: string, password: string): Promise<void> {
  start(await logIn(broker, user, password))
}

export async function signUp(user: string, password: string, name: string, token: string): Promise<void> {
  await register(broker, { user, password, ...name && { name }, ...token && { token } })
  await enter(user, password)
}

export function lookAround(): void { start(null) }

export async function leave(): Promise<void> {
  const [old, ended] = [chat.value, login]
  login = null
  chat.value = null
  isTrial.value = false
  keepInTab('login', null)
  keepInTab('trial', null)
  go('')
  await old?.close()
  if (ended) await logOut(broker, ended).catch(() => undefined) // without a connection the login ends by itself
}
