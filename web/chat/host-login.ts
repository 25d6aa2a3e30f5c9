// The node and the logins that a page gives to <madang-chat>.
import { ChatError, type Login } from '@madang/chat'
import type { ChatElement } from '@madang/chat/element'
import { identityOf } from '../ui/token'

export type LoginSource = (last?: Login, url?: string) => Promise<Login | null>

const scriptNode = import.meta.url.replace(/\/lib\/.*$/, '')

export const lostLogin =
  '<madang-chat> cannot log in, because login is an attribute. Set it as a property; in Vue, write :login.prop.'

// nodeOf returns the address of an element's node, without a slash at its end.
export const nodeOf = (host: HTMLElement): string =>
  new URL(host.getAttribute('url') || scriptNode, document.baseURI).href.replace(/\/$/, '')

// givenLogin returns the element's token, and an identity that changes only for another user. It is '' without a login.
export function givenLogin(host: ChatElement): {
  token: string | null
  identity: LoginSource | string
  isLost: boolean
} {
  const isLost = host.hasAttribute('login') && !host.login
  const token = host.getAttribute('token') ?? (isLost ? '' : null)
  return { token, identity: host.login ?? (token === null ? '' : identityOf(token)), isLost }
}

// tokenLogin lets the broker name the user. With an expiry of 0 the library asks for the current token at each connection.
export const tokenLogin = (token: string | null): Promise<Login> =>
  Promise.resolve({ user: '', token: token ?? '', expires_at: 0 })

// askHost returns the login of the host page. /lib/element.js has its own copy of the library, which would take a
// ChatError of the page's copy for a failure of the network.
export async function askHost(source: LoginSource, last?: Login, url?: string): Promise<Login | null> {
  try {
    return await source(last, url)
  } catch (error) {
    const isChatError = error instanceof Error && error.name === 'ChatError'
    throw isChatError ? Object.assign(new ChatError('offline', error.message), error) : error
  }
}
