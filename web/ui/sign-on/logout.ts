// After a logout, the provider must ask for the account. Its own session would log the same user in again.
import { keep, kept } from '../memory'

const key = 'provider-session' // stored only in a browser that has used single sign-on

export const hasLoggedOut = (): boolean => kept(key) === 'left'

export function noteSignOn(): void {
  keep(key, 'used')
}

export function noteLogout(): void {
  if (kept(key)) keep(key, 'left')
}
