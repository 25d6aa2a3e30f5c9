// The cacheable responses of a room. chat/cdn/DESIGN.md describes the protocol.
import { readEntry } from '../../incoming.js'
import { ChatError } from '../../problem.js'
import { errorOfAnswer } from '../../request.js'
import { fromJSON, isCount, isNumber, isText, listOf, mapOf, maybe, shape } from '../../shape.js'
import type { ClearedRange, Entry } from '../../wire.js'

const longestRead = 10_000 // ms
const longestCaching = 8000 // ms; an older response is a stale copy
const probeTime = 900 // ms; a cache fetches at most once within it

export interface Recent {
  time: number
  poll_ms: number
  generation: string
  position: number
  erased: number
  head: number
  first: number
  after: number
  skipped?: number
  messages: Entry[]
  deleted?: number[]
  frozen?: boolean
  slow_mode?: number
  max_length?: number
  edit_window?: number
  min_level?: number
  no_repeats?: boolean
  cleared?: ClearedRange
  extras: string
  pin?: Entry | undefined
  staff?: number[]
  viewers: number
  share: number
  cheers?: { time: number; counts: Record<string, number> }[]
}

const isRecent = shape({
  time: isNumber,
  poll_ms: isCount,
  generation: isText,
  position: isCount,
  head: isCount,
  messages: Array.isArray,
  deleted: maybe(listOf(isCount)),
  staff: maybe(listOf(isCount)),
  cheers: maybe(listOf(shape({ time: isNumber, counts: mapOf(isCount) }))),
})

const isRefusal = shape({ code: isText, title: isText, status: isCount })

/** get sends no header of its own, so it needs no preflight and fits every cache. */
async function get(url: string, init?: { cache: 'no-store' }): Promise<[Response, unknown]> {
  try {
    const response = await fetch(url, { ...init, credentials: 'omit', signal: AbortSignal.timeout(longestRead) })
    return [response, fromJSON(await response.text())]
  } catch {
    const causes = 'Check the address in cdn and the network, and that the CDN passes on Access-Control-Allow-Origin.'
    throw new ChatError('offline', `${url} cannot be read. ${causes}`)
  }
}

/** RecentReader reads one URL, and accepts only fresh responses of a node. */
export class RecentReader {
  #time = 0 // of the last response
  #advancedAt = 0 // when that time last rose
  #hasWarned = false

  constructor(private readonly url: string) {}

  /** read throws a node's refusal, or `offline` for a stale copy and for a CDN's own error page. */
  async read(): Promise<Recent> {
    const [{ ok, status, headers }, body] = await get(this.url)
    if (Number(headers.get('Age')) * 1000 > longestCaching) throw this.#stale()
    if (!ok && isRefusal(body)) throw errorOfAnswer(status, body)
    if (!ok || !isRecent(body)) {
      const remedy = 'cdn must be the address of a CDN or proxy that forwards /api/v1/ to a running node.'
      throw new ChatError('offline', `${this.url} has responded with ${status}, but not as a Madang node. ${remedy}`)
    }
    const recent = body as Recent
    if (recent.time > this.#time) this.#advancedAt = Date.now()
    this.#time = recent.time
    if (Date.now() - this.#advancedAt > longestCaching) throw this.#stale() // Not every cache sends Age.
    return { ...recent, messages: recent.messages.filter(readEntry), pin: readEntry(recent.pin) }
  }

  #stale(): ChatError {
    const causes = 'The nodes are down, or the CDN caches it longer than its header Cache-Control says.'
    const error = new ChatError('offline', `${this.url} has not changed for ${longestCaching / 1000} s. ${causes}`)
    if (!this.#hasWarned) console.warn(error.title)
    this.#hasWarned = true
    return error
  }
}

/** warnIfUncached logs a warning if three quick reads all reach a node, which gives each response another Madang-Read. */
export async function warnIfUncached(url: string): Promise<void> {
  const began = Date.now()
  const ids = new Set<string | null>()
  // The browser's own cache would answer quick reads, because it obeys stale-while-revalidate too.
  for (let i = 0; i < 3; i++) ids.add((await get(url, { cache: 'no-store' }))[0].headers.get('Madang-Read'))
  if (ids.size < 3 || Date.now() - began > probeTime) return
  console.warn(
    `${url} does not seem to be cached, so each viewer's poll reaches the node. ` +
      'Make the CDN or proxy cache it as its header Cache-Control says.',
  )
}

/** follows reports whether a response has all deletions since the last one, and no erasure since the first page. */
export function follows(next: Recent, last: Recent, firstPage: Recent): boolean {
  return next.generation === last.generation && next.after <= last.head && next.erased <= firstPage.position
}

/** isOlder reports whether a response comes from a slower cache or node than the last one. */
export function isOlder(next: Recent, last: Recent): boolean {
  const isSameLog = next.generation === last.generation
  return isSameLog && next.position !== last.position ? next.position < last.position : next.time < last.time
}

/** staffHash returns the low 16 bits of the FNV-1a hash of a user id, which has only ASCII characters. */
export function staffHash(user: string): number {
  let hash = 0x811c9dc5
  for (let i = 0; i < user.length; i++) hash = Math.imul(hash ^ user.charCodeAt(i), 0x01000193)
  return hash & 0xffff
}
