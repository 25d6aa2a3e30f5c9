// Retries the calls of a service where that cannot apply a change twice.
import { idempotentCalls } from '../api/routes.js'
import { ChatError } from '../problem.js'
import { now } from '../pulse.js'
import { pause } from '../time.js'

const mostRetries = 5
const firstJitter = 250 // ms; it doubles with each retry
const conditions = ['if_ver', 'old_password'] // The first success changes what they compare, so a retry would fail.
const gatewayFailures: unknown[] = [408, 502, 503, 504]

/** NetworkError has the fields that Node gives to the cause of a failed fetch. */
interface NetworkError {
  code?: string
  syscall?: string
  message?: string
  errors?: NetworkError[] // one for each address of the host
}

/** Failure has the status of a proxy's page, or the cause if no response came. */
type Failure = ChatError & { status?: number; cause?: { cause?: NetworkError } }

export function isIdempotent(name: string, params: object): boolean {
  const given = params as Record<string, unknown>
  return !!given['cid'] || (idempotentCalls.includes(name) && conditions.every(key => (given[key] ?? null) === null))
}

/** withRetries returns the result of the first attempt that succeeds. attempt gets the ms that are left of timeout. */
export async function withRetries<T>(
  attempt: (timeLeft: number) => Promise<T>,
  mayRunTwice: boolean,
  timeout: number,
): Promise<T> {
  const deadline = now() + timeout
  let uncertain: ChatError | undefined // The caller must learn that an earlier attempt may have had its effect.
  for (let retries = 0; ; retries++) {
    try {
      return await attempt(deadline - now())
    } catch (error) {
      if (!(error instanceof ChatError)) throw error
      const outcome = outcomeOf(error as Failure)
      if (outcome === 'final' || (outcome === 'unknown' && !mayRunTwice)) throw error
      if (outcome === 'unknown') uncertain = error
      const wait = (error.retryAfter ?? 0) * 1000 + Math.random() * firstJitter * 2 ** retries
      if (retries === mostRetries || now() + wait >= deadline) throw uncertain ?? error
      await pause(wait)
    }
  }
}

function outcomeOf(error: Failure): 'not run' | 'unknown' | 'final' {
  const { code, status, cause } = error
  if (code === 'slow_mode') return 'final' // A rule of the room is for the caller to see, and waiting would defeat it.
  if (status === 429 || ['no_quorum', 'rate_limited'].includes(code)) return 'not run'
  if (code === 'outcome_unknown' || gatewayFailures.includes(status)) return 'unknown'
  if (!cause) return 'final'
  const failure = cause.cause ?? {}
  if (/CERT|SIGNATURE|^ERR_SSL/.test(failure.code ?? '')) return 'final'
  return hasNeverConnected(failure) ? 'not run' : 'unknown'
}

function hasNeverConnected({ code, syscall, message = '', errors }: NetworkError): boolean {
  if (errors?.length) return errors.every(hasNeverConnected)
  const isInHandshake = code === 'UND_ERR_CONNECT_TIMEOUT' || message.includes('before secure TLS connection')
  return isInHandshake || syscall === 'connect' || syscall === 'getaddrinfo'
}
