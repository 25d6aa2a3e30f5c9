// Gets, renews and ends logins over HTTP.

import { ChatError, logIn, renew, request, type Login } from '@madang/chat'
import { endsLogin } from '@madang/chat/login'
import type { Phone } from '../phone'
import type { DeviceLogin } from './keys'

export const loggedOutByApp = new ChatError('logged_out', 'The app has ended this login. Log in again.')
export const revoked = Object.assign(
  new ChatError('unauthenticated', 'Another device or an admin has ended this login, or the password or account has changed. Log in again.'),
  { isRevoked: true },
)
export const expired = new ChatError('token_expired', 'The login has expired. Log in again; unsent messages are kept.')

export function problemOf(thrown: unknown, code: string): ChatError {
  return thrown instanceof ChatError ? thrown : new ChatError(code, thrown instanceof Error ? thrown.message : String(thrown))
}

export function hasExpired(login: DeviceLogin, now: number): boolean {
  return now >= (login.renewal_expires_at ?? login.expires_at)
}

/** userID returns the user without their namespace. */
function userID(user: string): string {
  return user.slice(user.lastIndexOf('/') + 1)
}

/** newDevice returns another name for each login. So a delayed logout never ends the same user's next login. */
function newDevice(model: string): string {
  const suffix = Array.from(crypto.getRandomValues(new Uint8Array(4)), byte => byte.toString(16).padStart(2, '0')).join('')
  return `${model.replace(/[^\w ().,-]/g, '').trim().slice(0, 60) || 'Phone'} ${suffix}`
}

/** passwordLogin names the user as the broker does, which escapes some names of its users file. */
export async function passwordLogin({ url, model }: Phone, name: string, password: string): Promise<DeviceLogin> {
  const device = newDevice(model)
  const login = await logIn(url, name, password, { device })
  const { user } = await request<{ user: string }>(url, '/api/v1/whoami', { token: login.token })
  return { ...login, device, user: name.slice(0, name.lastIndexOf('/') + 1) + user }
}

/** issuerLogin asks the app for a token. The device keeps its name as long as the user is the same. */
export async function issuerLogin(phone: Phone, last?: DeviceLogin): Promise<DeviceLogin | null> {
  const login: Partial<Login> | null | undefined = await phone.login?.(last)
  if (!login) return null
  const { user, token, expires_at } = login
  if (!user || typeof user !== 'string' || typeof token !== 'string' || typeof expires_at !== 'number') {
    throw new ChatError('bad_payload', 'The function login must return { user, token, expires_at }, or null if nobody is logged in.')
  }
  return { ...login, user, token, expires_at, device: last?.user === user ? last.device : newDevice(phone.model) }
}

/** renewed returns the login with a new token, and does not rotate. A login without a renewal secret lasts until the broker refuses it. */
export async function renewed(url: string, login: DeviceLogin): Promise<DeviceLogin> {
  return login.renewal ? { ...login, ...await renew(url, login) } : login
}

/** endLogin ends a login with its push token. It returns false if it must be tried again. */
export async function endLogin(url: string, login: DeviceLogin): Promise<boolean> {
  try {
    await request(url, '/api/v1/auth/logout', { token: (await renewed(url, login)).token, body: { device: login.device } })
    return true
  } catch (thrown) {
    return endsLogin(thrown)
  }
}

/** eraseUser deletes an account. Where edit_window or a hook keeps its messages, they lose only their author. */
export async function eraseUser(url: string, { user, token }: Login): Promise<void> {
  const remove = (mode: string) => request(url, `/api/v1/users/${encodeURIComponent(userID(user))}?mode=${mode}`, { method: 'DELETE', token })
  try {
    await remove('erase')
  } catch (thrown) {
    if (!(thrown instanceof ChatError && thrown.code === 'forbidden')) throw thrown
    await remove('anonymise')
  }
}
