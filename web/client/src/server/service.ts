import type { Arguments, Input } from '../api/call.js'
import type { HttpCalls } from '../api/types.js'
import { ChatError } from '../problem.js'
import { requestOf, send, type CallRequest } from './request.js'
import { isIdempotent, withRetries } from './retry.js'

export interface ServiceOptions {
  /** The http(s) address of the broker. */
  url: string | undefined
  /** A service key, as `madang token service` prints it. */
  key: string | undefined
  /** The longest time for a call with its retries, in ms. Default: 30 s. */
  timeout?: number
}

export type ServiceCallName = keyof HttpCalls
export type ServiceParams<Name extends ServiceCallName> = Input<HttpCalls[Name]['params']>
export type ServiceResult<Name extends ServiceCallName> = HttpCalls[Name]['result']

/** Outgoing is a message to send. The broker stores it once, however often it is sent with the same cid. */
export type Outgoing = Omit<ServiceParams<'message.post'>, 'room'>

/** Service makes calls over HTTP. It keeps no connection, and needs no closing. */
export interface Service {
  /** call makes a call of docs/reference/calls.md. It retries where that is safe, and throws a ChatError if the call fails. */
  call<Name extends ServiceCallName>(name: Name, ...params: Arguments<HttpCalls[Name]['params']>): Promise<ServiceResult<Name>>
  /** send returns when the message is stored. */
  send(room: string, message: string | Outgoing): Promise<ServiceResult<'message.post'>>
  /** as returns a service that acts as this user. The key needs the scope send_as. */
  as(user: string): Service
  /** inNamespace returns a service that acts in this namespace. The key must be one for all namespaces. */
  inNamespace(namespace: string): Service
}

const defaultTimeout = 30_000
const headerValue = /^[!-~]+$/

/**
 * createService returns the calls of a service key. If url or key is missing, each call fails instead of createService,
 * because a build loads the modules of a backend without its environment.
 */
export function createService({ url, key, timeout = defaultTimeout }: ServiceOptions): Service {
  if (url && (!/^https?:\/\//.test(url) || !URL.canParse(url))) {
    throw new ChatError('bad_payload', 'url must be the address of the broker, such as https://chat.example.com.')
  }
  if (key && (typeof key !== 'string' || !headerValue.test(key.trim()))) {
    throw new ChatError('unauthenticated', 'key must be a service key. Create one with: madang token service')
  }
  return serviceWith(async (request, headers, mayRunTwice) => {
    if (!url) throw new ChatError('bad_payload', 'url of createService is missing. madang init --app prints it as MADANG_URL.')
    if (!key) throw new ChatError('unauthenticated', 'key of createService is missing. madang init --app prints it as MADANG_KEY.')
    const base = `${url.trim().replace(/\/$/, '')}/api/v1`
    const authorized = { ...headers, Authorization: `Bearer ${key.trim()}` }
    return withRetries(timeLeft => send(base, request, authorized, timeLeft), mayRunTwice, timeout)
  }, {})
}

type Sender = (request: CallRequest, headers: Record<string, string>, mayRunTwice: boolean) => Promise<unknown>

function serviceWith(sender: Sender, headers: Record<string, string>): Service {
  async function call<Result>(name: string, params: object = {}): Promise<Result> {
    return await sender(requestOf(name, params), headers, isIdempotent(name, params)) as Result
  }

  // With an empty header the broker would act as the key itself, which has more rights, or in the default namespace.
  function withHeader(name: string, value: unknown, refusal: string): Service {
    if (typeof value !== 'string' || !headerValue.test(value)) throw new ChatError('bad_payload', refusal)
    return serviceWith(sender, { ...headers, [name]: value })
  }

  return {
    call,
    send(room, message) {
      const envelope = typeof message === 'string' ? { data: { text: message } } : message
      return call('message.post', { ...envelope, room })
    },
    as: user => withHeader('Madang-As', user, `Cannot act as ${JSON.stringify(user)}: it is not the id of a user.`),
    inNamespace: name => withHeader('Madang-Namespace', name, `Cannot act in ${JSON.stringify(name)}: it is not the name of a namespace.`),
  }
}
