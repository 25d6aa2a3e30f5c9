// What the key store keeps for one broker.

import type { Login } from '@madang/chat'
import type { Phone } from '../phone'
import { nameOf } from '../saved'
import { inTime } from './deadline'

export interface DeviceLogin extends Login {
  device: string
  renewal_expires_at?: number
}

/** Keys is one value in the key store, so a killed app never finds half of a change. */
export interface Keys {
  /** The user whose saved data is on the phone. It outlives an expired login. */
  readonly owner?: string | undefined
  readonly login?: DeviceLogin | undefined
  /** The owner's data must still be deleted. */
  readonly isErasing?: boolean
  /** Logins that the broker must still end. */
  readonly logouts: readonly DeviceLogin[]
}

/** keyOf uses only the characters that every key store accepts. */
function keyOf(phone: Phone): string {
  return `madang.${nameOf(phone).replace(/[^A-Za-z0-9.]/g, character => `_${character.charCodeAt(0).toString(16)}-`)}`
}

function fromStore<T>(result: Promise<T>): Promise<T> {
  return inTime('The key store', result, 'storage')
}

function isLogin(value: unknown): value is DeviceLogin {
  const { user, token, device } = (value ?? {}) as Partial<Record<string, unknown>>
  return [user, token, device].every(field => typeof field === 'string')
}

/** readKeys treats a damaged value as none. */
export async function readKeys(phone: Phone): Promise<Keys> {
  const text = await fromStore(phone.secrets.get(keyOf(phone)))
  try {
    const { owner, login, isErasing, logouts } = JSON.parse(text ?? '') as Partial<Record<keyof Keys, unknown>>
    return {
      owner: typeof owner === 'string' ? owner : undefined,
      login: isLogin(login) ? login : undefined,
      isErasing: isErasing === true,
      logouts: Array.isArray(logouts) ? logouts.filter(isLogin) : [],
    }
  } catch {
    return { logouts: [] }
  }
}

export async function writeKeys(phone: Phone, keys: Keys): Promise<void> {
  if (keys.owner === undefined && keys.logouts.length === 0) return fromStore(phone.secrets.remove(keyOf(phone)))
  // A token that can be renewed is left out, because some key stores refuse values above 2 KB.
  const shorten = (login: DeviceLogin) => login.renewal ? { ...login, token: '', expires_at: 0 } : login
  const text = JSON.stringify({ ...keys, login: keys.login && shorten(keys.login), logouts: keys.logouts.map(shorten) })
  await fromStore(phone.secrets.set(keyOf(phone), text))
}
