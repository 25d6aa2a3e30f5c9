import { longestWait } from '../deadline.js'
import { ChatError, type Login } from '../index.js'
import { retryAfterOf } from '../request.js'
import { fromJSON, isText, shape } from '../shape.js'
import { Alarm } from '../time.js'

/** fetchLogin gets a login from a route of the app. Only 401 ends the chat; it tries again after any other failure. */
export async function fetchLogin(url: string): Promise<Login | null> {
  const stop = new AbortController()
  const deadline = new Alarm(() => {
    stop.abort()
  })
  deadline.set(longestWait)
  try {
    const response = await fetch(url, { cache: 'no-store', signal: stop.signal })
    if (response.status === 401) throw new ChatError('unauthenticated', 'Nobody is logged in to the app. Log in again.')
    const login = fromJSON(await response.text())
    if (response.ok && (login === null || shape({ token: isText })(login))) return login as Login | null
    const remedy = 'It must respond with { user, token, expires_at } as JSON, or with 401.'
    throw new ChatError(
      'offline',
      `${url} has sent no login (status ${response.status}). ${remedy}`,
      retryAfterOf(response),
    )
  } finally {
    deadline.set(Infinity)
  }
}
