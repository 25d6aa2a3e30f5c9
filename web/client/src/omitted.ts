// A reply over MQTT is smaller than the largest message. So history and sync omit the content of such an entry.
import { request, type Node } from './request.js'

export interface Call {
  method: string
  params: object
}

interface Part {
  rooms?: Part[]
  messages?: Part[]
  omitted?: string
}

const omits = (part: Part | null): boolean => !!part?.omitted || !!(part?.rooms ?? part?.messages)?.some(omits)

/** loadOmitted repeats a call over HTTP if its result omits an entry. After a failure it returns the first result. */
export function loadOmitted(
  { url, login }: Node,
  { method, params }: Call,
  result: unknown,
): Promise<unknown> | undefined {
  if (!login || !['history', 'sync'].includes(method) || !omits(result as Part)) return undefined
  const { room = '', ...query } = JSON.parse(JSON.stringify(params)) as Record<string, string> // without undefined
  const path = room ? `rooms/${encodeURIComponent(room)}/messages?${String(new URLSearchParams(query))}&` : 'sync?'
  return request(url, `/api/v1/${path}consistency=strong`, {
    token: login.token,
    body: room ? undefined : params,
  }).catch(() => result)
}
