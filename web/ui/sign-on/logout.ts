// After a logout, the provider must ask for the account. Its own session would log the same user in again.
import { keep, kept } from '../memory'

const key = 'logged-out'

export const hasLoggedOut = (): boolean => kept(key) !== null

export function setLoggedOut(isLoggedOut: boolean): void {
  keep(key, isLoggedOut ? 'yes' : null)
}
