// Turns a call into an HTTP request, and its answer into a result or a ChatError.
import { routes } from '../api/routes.js'
import type { Problem } from '../api/types.js'
import { answerLost, ChatError } from '../problem.js'

interface CallRequest {
  method: string
  /** The path below /api/v1, with its query. */
  target: string
  body: string | null
}

/** requestOf divides the params of a call among path, query and body. */
export function requestOf(name: string, params: object): CallRequest {
  if (!Object.hasOwn(routes, name)) throw new ChatError('not_found', `There is no call ${name} over HTTP. docs/reference.md lists the calls.`)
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
  return { method, target, body: hasBody ? JSON.stringify(Object.fromEntries(rest)) : null }
}

/** segmentOf encodes a param for the path. It refuses values with which the address would name another route. */
function segmentOf(name: string, param: string, value: unknown): string {
  if (typeof value === 'number') return String(value)
  if (typeof value === 'string' && !/^\.{0,2}$|\p{Surrogate}/u.test(value)) return encodeURIComponent(value)
  throw new ChatError('bad_payload', `${name} needs ${param}, which must be a text other than "", "." and "..".`)
}

/** send makes a request and returns its result. */
export async function send(base: string, request: CallRequest, headers: Record<string, string>, timeout: number): Promise<unknown> {
  let answer: Response
  let text: string
  try {
    answer = await fetch(base + request.target, {
      method: request.method,
      headers: request.body === null ? headers : { ...headers, 'Content-Type': 'application/json' },
      body: request.body,
      redirect: 'manual', // a redirect would turn a POST into a GET
      signal: AbortSignal.timeout(timeout),
    })
    text = await answer.text()
  } catch (cause) {
    const error = answerLost(`${base} did not answer. Check the address, and whether the call had its effect.`)
    error.cause = cause
    throw error
  }

  const result = parse(text)
  if (answer.ok && result !== undefined) return result
  const problem = result as Partial<Problem> | null | undefined
  if (typeof problem?.code === 'string') throw new ChatError(problem.code, problem.detail ?? problem.title ?? problem.code, problem.retry_after)
  throw new ChatError('offline', `${base} answered ${answer.status}, but not as a broker does. Check the address and the proxy.`)
}

/** parse returns undefined for a text that is not JSON, such as the error page of a proxy. */
function parse(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
