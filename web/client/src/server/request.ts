// Turns a call into an HTTP request, and its answer into a result or a ChatError.
import { routes } from '../api/routes.js'
import { answerLost, ChatError } from '../problem.js'
import { request } from '../request.js'

export interface CallRequest {
  method: string
  /** The path below /api/v1, with its query. */
  target: string
  body: object | undefined
}

/** requestOf divides the params of a call among path, query and body. */
export function requestOf(name: string, params: object): CallRequest {
  if (!Object.hasOwn(routes, name)) throw new ChatError('not_found', `There is no call ${name} over HTTP. docs/reference/calls.md lists the calls.`)
  const [method, template, ...inQuery] = routes[name as keyof typeof routes]
  const rest = new Map<string, unknown>(Object.entries(params).filter(([, value]) => value !== undefined))

  const path = template.replace(/\{(\w+)\}/g, (_, param: string) => {
    const segment = segmentOf(name, param, rest.get(param))
    rest.delete(param)
    return segment
  })

  // Without a body, unknown params go into the query too. The broker then refuses them by name.
  const hasBody = method !== 'GET' && method !== 'DELETE'
  const query = new URLSearchParams()
  for (const [param, value] of rest) {
    if (hasBody && !inQuery.includes(param)) continue
    if (value !== null) query.set(param, typeof value === 'string' ? value : JSON.stringify(value))
    rest.delete(param)
  }

  const target = query.size > 0 ? `${path}?${query.toString()}` : path
  return { method, target, body: hasBody ? Object.fromEntries(rest) : undefined }
}

/** segmentOf encodes a param for the path. It refuses values with which the address would name another route. */
function segmentOf(name: string, param: string, value: unknown): string {
  if (typeof value === 'number') return String(value)
  if (typeof value === 'string' && !/^\.{0,2}$|\p{Surrogate}/u.test(value)) return encodeURIComponent(value)
  throw new ChatError('bad_payload', `${name} needs ${param}, which must be a text other than "", "." and "..".`)
}

/** send makes a request and returns its result. */
export async function send(base: string, { target, ...call }: CallRequest, headers: Record<string, string>, timeout: number): Promise<unknown> {
  try {
    return await request(base, target, { ...call, headers, timeout })
  } catch (error) {
    if (!(error instanceof ChatError && 'cause' in error)) throw error
    throw Object.assign(answerLost(`${base} did not answer. Check the address, and whether the call had its effect.`), { cause: error.cause })
  }
}
