// The login of the chat page in this browser. The console takes part in it like another tab of that page, and stores no copy.
import { ChatError, endsLogin } from '@madang/chat/api'
import { keptInTab } from '../ui/memory'
import { SharedLogin } from '../ui/shared-login'
import { nodeTime } from './clock'

export interface ChatLogin {
  // token renews the login when that is due.
  token: () => Promise<string>
  shared: SharedLogin
}

// joinChatLogin returns undefined if no user is logged in there. loggedOut is called at a logout in another tab.
export function joinChatLogin(url: string, loggedOut: () => void): ChatLogin | undefined {
  const shared = new SharedLogin(url, 'login', { loggedIn: () => undefined, loggedOut })
  const stored = shared.stored()
  if (!stored) {
    shared.close()
    return undefined
  }
  shared.begin(stored, keptInTab('trial') !== null)
  const next = shared.source()
  const token = async () => {
    const { current } = shared
    const isEnding = current && current.expires_at < nodeTime() + 60_000
    const login = await next(isEnding ? current : undefined).catch((error: unknown) => {
      if (endsLogin(error)) return null
      if (!shared.current?.token) throw error
      return shared.current // a renewal needs a majority, and the console must work without one
    })
    if (!login) throw new ChatError('unauthenticated', '')
    return login.token
  }
  return { token, shared }
}
