import type { ChatError } from '../problem.js'
import type { Ban } from './types.js'

/** banOf returns the ban that a refusal describes. now is the node's time. */
export function banOf({ code, reason, retryAfter }: ChatError, now: number): Ban | undefined {
  return code === 'banned' ? { reason, until: retryAfter ? now + retryAfter * 1000 : undefined } : undefined
}
