import { defaultDevice } from './device.js'
import { asError, ChatError } from './problem.js'
import { request } from './request.js'
import type { Accounts, Login, LoginOptions } from './types/index.js'

/** logIn exchanges a password for a token. The login belongs to a device, and replaces that device's renewal secret. */
export async function logIn(url: string, user: string, password: string, options?: LoginOptions): Promise<Login> {
  const device = options?.device ?? defaultDevice(options?.storage)
  return { device, ...await request<Login>(url, '/api/v1/auth/login', { body: { user, password, device }, redirect: options?.redirect }), user }
}

/**
 * renew returns a new token for a login that has a renewal secret, also after its token has ended. The secret stays the
 * same unless rotate is set. Then keep only the returned login: the use of an older one ends the login.
 */
export async function renew(url: string, last: Login, { rotate, redirect }: { rotate?: boolean; redirect?: 'follow' | 'manual' } = {}): Promise<Login> {
  if (!last.renewal) throw new ChatError('unauthenticated', 'Log in again.')
  const plain = { renewal: last.renewal }
  try {
    return { ...last, ...await request<Login>(url, '/api/v1/auth/renew', { body: rotate ? { ...plain, rotate } : plain, redirect }) }
  } catch (error) {
    throw Object.assign(asError(error), { user: last.user })
  }
}

/** logOut ends a login: its token, its renewal secret and the connections that use it. */
export async function logOut(url: string, login: Login): Promise<void> {
  await request(url, '/api/v1/auth/logout', { body: {}, token: login.token })
}

/** register creates a user who can then log in. The broker's settings say who may do that. */
export async function register(url: string, user: { user: string; password: string; name?: string; token?: string }): Promise<void> {
  await request(url, '/api/v1/users', { body: user })
}

/** accounts returns how people can come in, so that a page shows the right form. */
export async function accounts(url: string): Promise<Accounts> {
  const answer = await request<{ accounts: Accounts & { min_password_length?: number } }>(url, '/api/v1/connect')
  const { min_password_length: minPasswordLength, ...ways } = answer.accounts
  return minPasswordLength ? { ...ways, minPasswordLength } : ways
}

/** whyRefused asks the broker why it has refused a token, since a CONNACK only has a number. */
export async function whyRefused(url: string, token: string): Promise<ChatError | undefined> {
  const problem = await request(url, '/api/v1/whoami', { token }).then(() => undefined, asError)
  return problem?.code === 'offline' ? undefined : problem
}
