import type { PushTarget } from '../phone'

export interface Payload extends PushTarget {
  /** A clear shows nothing. It says that a message was read elsewhere, or deleted. */
  readonly isClear: boolean
}

/** Request has the parts of a notification in which expo-notifications passes on a push. */
interface Request {
  readonly content: { readonly data?: Record<string, unknown> | null }
  readonly trigger: unknown
}

/** payloadOf returns what a node has put into a push. It returns undefined for the app's other notifications. */
export function payloadOf({ content, trigger }: Request): Payload | undefined {
  const apple = (trigger as { payload?: Record<string, unknown> | null } | null)?.payload
  const found = apple?.madang ?? content.data?.madang
  const { type, user, room, seq } = (typeof found === 'string' ? parse(found) : found) as Record<string, unknown> | null ?? {}
  if (typeof user !== 'string') return undefined
  return { user, room: typeof room === 'string' ? room : '', ...typeof seq === 'number' && { seq }, isClear: type === 'clear' }
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
