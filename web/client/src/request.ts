// The HTTP request of all clients. Only uploads have another, in files/request.ts, because they report their progress.

import { browser } from './globals.js'
import { ChatError, problemFrom } from './problem.js'
import { fromJSON } from './shape.js'
import type { Failure } from './wire.js'

const longestSilence = 20_000 // ms

/** Node is the address of the broker, and the present login. A chat on a client that was handed in has no login. */
export interface Node {
  readonly url: string
  readonly login: { token: string } | null | undefined
}

export interface RequestOptions {
  /** Default: POST with a body, and GET without one. */
  method?: string
  /** It is sent as JSON. */
  body?: object | undefined
  token?: string | undefined
  headers?: Record<string, string>
  /** The longest time until the end of the answer, in ms. Default: none, but 20 s without a byte end the request. */
  timeout?: number
  /** Default: manual, so that a redirect fails the request. With follow, its target gets the body, such as a password. */
  redirect?: 'follow' | 'manual' | undefined
}

/** request returns the JSON of the answer, or throws a ChatError. That error has a cause if no whole answer came. */
export async function request<T>(url: string, path: string, options: RequestOptions = {}, hops = 3): Promise<T> {
  const { body, token, headers, timeout, redirect = 'manual', ...rest } = options
  const stop = new AbortController() // React Native has no AbortSignal.timeout
  const init = {
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
    ...rest,
    redirect,
    headers: {
      ...headers,
      ...(body && { 'Content-Type': 'application/json' }),
      ...(token && { Authorization: `Bearer ${token}` }),
    },
    signal: stop.signal,
  }
  const [answer, text] = await new Promise<[Response, string]>((resolve, reject) => {
    const fail = (cause: unknown) => {
      reject(Object.assign(unreachable(url), { cause }))
    }
    const giveUp = () => {
      stop.abort()
      fail(stop.signal.reason) // an app may have replaced fetch with one that ignores the signal
    }
    let timer = setTimeout(giveUp, timeout ?? longestSilence)
    const heard = () => {
      if (timeout !== undefined) return
      clearTimeout(timer)
      timer = setTimeout(giveUp, longestSilence)
    }
    void fetch(url.replace(/\/$/, '') + path, init)
      .then(async response => {
        resolve([response, await readText(response, heard)])
      })
      .catch(fail)
      .finally(() => {
        clearTimeout(timer)
      })
  })
  const result = fromJSON(text)
  if (answer.ok && result) return result as T
  const moved = (result as Partial<Failure> | undefined)?.location
  if (hops && mayFollow(url, moved)) return request(moved, path, options, hops - 1)
  const error = errorOfAnswer(answer.status, result)
  const retryAfter = error.retryAfter ?? retryAfterOf(answer)
  throw retryAfter ? Object.assign(error, { retryAfter }) : error
}

/** retryAfterOf returns the seconds of the header Retry-After. An app's replacement of fetch may have no headers. */
export function retryAfterOf({ headers }: Partial<Response>): number | undefined {
  const seconds = Number(headers?.get('Retry-After'))
  return seconds > 0 ? seconds : undefined
}

/** readText calls heard whenever bytes arrive. React Native has no streams; its fetch returns with the whole body. */
async function readText(response: Response, heard: () => void): Promise<string> {
  const reader = typeof TextDecoder === 'function' && (response.body as Partial<typeof response.body>)?.getReader?.()
  if (!reader) return response.text()
  const decoder = new TextDecoder()
  for (let text = ''; ;) {
    heard()
    const { done, value } = await reader.read()
    text += decoder.decode(value, { stream: !done })
    if (done) return text
  }
}

/** mayFollow reports whether a login may go to the cluster to which its namespace has moved. It never leaves TLS. */
export function mayFollow(from: string, to: string | undefined): to is string {
  return !!to && (!/^(http|ws)s/.test(from) || to.startsWith('https'))
}

/** errorOfAnswer reads the JSON of a failed request. A proxy or the login page of a Wi-Fi answers without a code. */
export function errorOfAnswer(status: number, body: unknown): ChatError {
  const answered = status || 'with a redirect' // A browser hides the status of a redirect.
  return typeof (body as Partial<Failure> | null | undefined)?.code === 'string'
    ? problemFrom(body as Failure)
    : Object.assign(
        new ChatError('offline', `The server answered ${answered}. Check the address, or try again later.`),
        {
          status,
        },
      )
}

/** unreachable explains a failed request or connection. In a browser, a refused origin looks like a dead server. */
export function unreachable(url: string): ChatError {
  const origin = browser.location?.origin
  const hint = origin && !`${url}/`.startsWith(`${origin}/`) ? `, and that listeners.web.origins has ${origin}` : ''
  return new ChatError('offline', `${url} cannot be reached. Check the address and the network${hint}.`)
}
