import type { PushList, PushTarget } from '../phone'

export interface Payload extends PushTarget {
  /** A clear shows nothing. It says that a message was read elsewhere, or deleted. Without a seq it has only the badge. */
  readonly isClear: boolean
  /** An edit replaces the text of its notification, silently. */
  readonly isEdit?: boolean
  /** The tag stands for the room of a request, or of a message whose room the push hides. */
  readonly tag?: string
}

const lists = new Map<unknown, PushList>([['invitation', 'chats'], ['contact_request', 'people']])

/** Request has the parts of a notification in which expo-notifications passes on a push. */
interface Request {
  readonly content: { readonly data?: Record<string, unknown> | null }
  readonly trigger: unknown
}

/** payloadOf returns what a node has put into a push. It returns undefined for the app's other notifications. */
export function payloadOf({ content, trigger }: Request): Payload | undefined {
  const apple = (trigger as { payload?: Record<string, unknown> | null } | null)?.payload
  const found = apple?.madang ?? content.data?.madang
  const { type, user, room, seq, edited, tag } = (typeof found === 'string' ? parse(found) : found) as Record<string, unknown> | null ?? {}
  if (typeof user !== 'string') return undefined
  const tagged = typeof tag === 'string' && typeof seq === 'number' && { tag, seq }
  if (type !== 'message' && type !== 'clear') { // the user may be unable to read the room of another type
    const list = lists.get(type)
    return { user, room: '', isClear: false, ...list && { list }, ...tagged }
  }
  return {
    user, room: typeof room === 'string' ? room : '', isClear: type === 'clear',
    ...typeof seq === 'number' && { seq }, ...edited === true && { isEdit: true }, ...tagged,
  }
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
