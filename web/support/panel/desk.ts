// The two HTTP routes of the desk that this frame's address names.
import { ChatError } from '@madang/chat'
import type { DeskInfo, VisitorLogin } from '../wire'

// The panel is two levels below the API, also if a proxy serves both under a longer path.
export const url = new URL('../..', location.href).href.replace(/\/$/, '')
export const desk = new URLSearchParams(location.search).get('desk') ?? ''

async function request<T>(path: string, init: RequestInit = {}): Promise<T> {
  const answer = await fetch(`${url}/api/v1/support/${encodeURIComponent(desk)}${path}`, { ...init, signal: AbortSignal.timeout(20_000) })
    .catch(() => { throw new ChatError('offline', `${url} cannot be reached.`) })
  if (answer.ok) return await answer.json() as T
  const failure = await answer.json().catch(() => null) as { code?: string; detail?: string } | null // a proxy may answer with a page
  throw new ChatError(failure?.code ?? 'offline', failure?.detail ?? `The server answered ${answer.status}.`)
}

export const describeDesk = (): Promise<DeskInfo> => request('')

// logInVisitor renews a token, exchanges an identity, or without both creates a visitor.
export function logInVisitor({ token, identity }: { token?: string; identity?: string | undefined }): Promise<VisitorLogin> {
  const headers = { 'Content-Type': 'application/json', ...token && { Authorization: `Bearer ${token}` } }
  return request('/visitor', { method: 'POST', headers, body: JSON.stringify({ identity }) })
}

export const isEndedLogin = (error: unknown): boolean => error instanceof ChatError && ['unauthenticated', 'token_expired'].includes(error.code)
