// The entry @madang/chat/login: a login that outlives the app, and whose refresh token rotates.

import { inTime } from './deadline.js'
import { renew } from './login.js'
import type { Login } from './types/index.js'

export { endsLogin } from './problem.js'
export { claimsOf, subjectOf } from './token.js'

/** LoginStore keeps one login. It may save an empty token; the next start then renews first. */
export interface LoginStore<L extends Login = Login> {
  /** load returns the login that was last saved with success, or null if nobody is logged in. */
  load(): L | null | Promise<L | null>
  save(login: L): void | Promise<void>
  /** sync runs before a renewal. A store that has copies, as in several tabs, fetches the newest one here. */
  sync?(): Promise<void>
  onSaveError?(error: unknown): void
}

/**
 * storedLogin returns the option login of connect. It never deletes the login.
 *
 * Each renewal sends the refresh token of the store, and never one from memory. The broker accepts that token until
 * its successor is used. So the login survives a lost answer, a failed save, and a crash before the save.
 */
export function storedLogin<L extends Login>(
  url: string,
  store: LoginStore<L>,
): (last?: Login, nodeURL?: string) => Promise<L | null> {
  let pending: Promise<L | null> | undefined
  return (last, nodeURL = url) =>
    (pending ??= nextLogin(nodeURL, store, last).finally(() => {
      pending = undefined
    }))
}

async function nextLogin<L extends Login>(url: string, store: LoginStore<L>, last?: Login): Promise<L | null> {
  const source = 'The store of the login'
  const load = () => inTime(source, store.load())
  const isUsable = ({ token, expires_at }: L) =>
    !!token && expires_at > Math.max(Date.now() + 60_000, last?.expires_at ?? 0)
  let login = await load()
  if (login && !isUsable(login) && store.sync) {
    await inTime(source, store.sync())
    login = await load()
  }
  if (!login || isUsable(login)) return login

  const next = { ...login, ...(await renew(url, login, { rotate: true })) }
  try {
    const now = await load() // a logout, a new login or another tab may have changed it meanwhile
    if (now && (now.renewal === login.renewal || isOlderCopy(now, next))) await inTime(source, store.save(next))
  } catch (error) {
    store.onSaveError?.(error)
  }
  return next
}

function isOlderCopy(copy: Login, login: Login): boolean {
  return copy.user === login.user && copy.device === login.device && copy.expires_at < login.expires_at
}
