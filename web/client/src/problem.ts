import type { Problem } from './types/index.js'
import type { Failure } from './wire.js'

/** ChatError is what a failed call throws. Its code is one of docs/reference/calls.md, or "offline" or "closed". */
export class ChatError extends Error implements Problem {
  readonly code: string
  readonly title: string
  readonly retryAfter?: number
  declare readonly mayHaveEffect?: boolean
  declare readonly isRevoked?: boolean
  /** With banned: the reason that the moderator has given. */
  declare readonly reason?: string
  /** The user whose login could not be renewed. */
  declare readonly user?: string
  /** The broker has refused a stream, and would refuse its repeat too. */
  declare readonly isFinal?: boolean

  constructor(code: string, title: string, retryAfter?: number) {
    super(title)
    this.name = 'ChatError'
    this.code = code
    this.title = title
    if (retryAfter !== undefined) this.retryAfter = retryAfter
  }
}

export function problemFrom(failure: Failure): ChatError {
  const error = new ChatError(failure.code, failure.detail ?? failure.title, failure.retry_after)
  if (typeof failure.reason === 'string') Object.assign(error, { reason: failure.reason })
  return failure.revoked ? Object.assign(error, { isRevoked: true }) : error
}

export function hasCode(thrown: unknown, ...codes: string[]): thrown is ChatError {
  return thrown instanceof ChatError && codes.includes(thrown.code)
}

/** endsLogin reports whether the broker has refused a login for good. Keep the login after any other error. */
export function endsLogin(thrown: unknown): boolean {
  return hasCode(thrown, 'unauthenticated', 'token_expired', 'forbidden', 'banned')
}

/** isTemporary reports whether the same request can succeed later. */
export function isTemporary({ code }: Problem): boolean {
  return ['slow_mode', 'rate_limited', 'no_quorum', 'storage_full', 'outcome_unknown', 'suspended'].includes(code)
}

/** asError returns an error that has a code, whatever was thrown. */
export function asError(thrown: unknown): ChatError {
  if (thrown instanceof ChatError) return thrown
  return new ChatError('offline', thrown instanceof Error ? thrown.message : String(thrown))
}

/** sendError returns why MQTT.js could not publish: a PUBACK with a reason code, or a lost connection. */
export function sendError(error: unknown): ChatError {
  return typeof (error as { code?: unknown }).code === 'number'
    ? new ChatError('refused', 'The server did not accept this.')
    : answerLost('The connection was lost. Check whether the call had its effect.')
}

/** answerLost returns the error of a request that may have reached the broker. */
export function answerLost(title: string): ChatError {
  return Object.assign(new ChatError('offline', title), { mayHaveEffect: true })
}
