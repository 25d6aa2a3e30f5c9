// The two halves of a login at the provider, between which the page is unloaded. Package sso of the node describes them.
import type { Login } from '@madang/chat'
import { defaultDevice, request } from '@madang/chat/parts'
import { keep, keepInTab, kept, keptInTab } from '../memory'
import { hasLoggedOut, noteSignOn } from './logout'

// Wanted says which kind of login a page needs.
export interface Wanted {
  namespace?: string | undefined // of a support desk
  isBrief?: boolean // the login gets no refresh token
  link?: string // token of a password link, whose account the user gets
}

interface Attempt extends Wanted {
  state: string
  verifier: string
  rest: string // query and fragment of the page, such as the room of a link
}

// ProviderError has the provider's reason for a refusal.
export class ProviderError extends Error {}
export class StaleAttempt extends Error {}

// The tab's copy survives an attempt in another tab. The shared one serves a provider whose mail opens a new tab.
const attemptKey = 'sign-on'

export async function goToProvider(url: string, wanted: Wanted): Promise<void> {
  const page = new URL('.', location.href).href
  const body = { page, again: hasLoggedOut() || !!wanted.link } // linking is permanent, so ask which account
  const { url: provider, ...secrets } = await request<Attempt & { url: string }>(url, '/api/v1/auth/oidc/start', {
    body,
  })
  const attempt = JSON.stringify({ ...secrets, ...wanted, rest: location.search + location.hash })
  keepInTab(attemptKey, attempt)
  keep(attemptKey, attempt)
  location.assign(provider)
}

// takeAttempt returns the stored attempt with this state, and deletes it.
function takeAttempt(state: string | null): Attempt | undefined {
  const [ofTab, shared] = [keptInTab(attemptKey), kept(attemptKey)].map(text => {
    const attempt = JSON.parse(text ?? 'null') as Attempt | null
    return attempt?.state === state ? attempt : undefined
  })
  if (ofTab) keepInTab(attemptKey, null)
  if (shared) keep(attemptKey, null)
  return ofTab ?? shared
}

function setAddress(rest = ''): void {
  history.replaceState(null, '', location.pathname + rest)
  dispatchEvent(new HashChangeEvent('hashchange'))
}

// returnFromProvider replaces the provider's response in the address by what was there before, and returns the login.
export async function returnFromProvider(url: string): Promise<Login> {
  const response = new URLSearchParams(location.hash.slice(1))
  const attempt = takeAttempt(response.get('sso'))
  setAddress(attempt?.rest)
  if (!attempt) throw new StaleAttempt()
  const code = response.get('code')
  if (!code) throw new ProviderError(response.get('error') ?? '')
  const { verifier, namespace, isBrief, link } = attempt
  const body = { code, verifier, namespace, link, device: isBrief ? undefined : defaultDevice(undefined) }
  noteSignOn()
  const login = await request<Login>(url, '/api/v1/auth/oidc/finish', { body })
  if (link) setAddress() // after a failure, the link's page opens again
  return login
}
