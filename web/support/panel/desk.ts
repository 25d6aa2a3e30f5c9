// The HTTP routes of the desk that this frame's address names.
import { ChatError, request } from '@madang/chat'
import type { DeskInfo, VisitorLogin } from '../wire'

// The panel is two levels below the API, also if a proxy serves both under a longer path.
export const url = new URL('../..', location.href).href.replace(/\/$/, '')
export const desk = new URLSearchParams(location.search).get('desk') ?? ''
const path = `/api/v1/support/${encodeURIComponent(desk)}`

export const describeDesk = (node: string): Promise<DeskInfo> => request(node, path)

// logInVisitor renews a token, exchanges an identity, or without both creates a visitor. With both, the customer may keep
// the conversation of the token.
export function logInVisitor(node: string, { token, identity }: { token?: string; identity?: string | undefined }): Promise<VisitorLogin> {
  return request(node, `${path}/visitor`, { token, body: { identity } })
}

export const unsubscribe = (token: string): Promise<unknown> => request(url, `${path}/unsubscribe`, { body: { token } })

// isUnavailable reports whether the node has answered that the desk is suspended or does not exist.
export const isUnavailable = (error: unknown): boolean => error instanceof ChatError && ['suspended', 'not_found'].includes(error.code)

export const isEndedLogin = (error: unknown): boolean => error instanceof ChatError && ['unauthenticated', 'token_expired'].includes(error.code)
