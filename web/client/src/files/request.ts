// HTTP requests that report how much of their body was sent.

import { longestWait, onNetworkReturn } from '../deadline.js'
import { ChatError } from '../problem.js'
import { now, slowestRate } from '../pulse.js'
import { errorOfAnswer } from '../request.js'
import { fromJSON } from '../shape.js'
import { Alarm } from '../time.js'
import type { DiskFile } from '../types/index.js'

const stallInDoubt = 10_000 // ms
const mostBuffered = 1 << 20 // bytes that the system may have taken from a request, and not sent yet
const pieceSize = 256 << 10 // bytes; a Blob in memory is read as one piece, which would show no progress
const binary = 'application/octet-stream'

export interface Request {
  method: string
  url: string
  token: string
  /** A text is sent as JSON. */
  body: Blob | DiskFile | Uint8Array | FormData | null
  signal?: AbortSignal
  progress?: (bytes: number) => void
  /** isInDoubt is true once another connection has died, so that this one has probably died too. */
  isInDoubt?: () => boolean
  /** A part gets no time for its buffered bytes, since its repeat continues behind those that have arrived. */
  isPart?: boolean
}

type Sending = Required<Omit<Request, 'isInDoubt' | 'isPart'>>

interface Answer {
  status: number
  text: string
}

/** isOnDisk also accepts the File of expo-file-system, which React Native cannot send as a Blob. */
export function isOnDisk(body: Request['body'] | undefined): body is DiskFile {
  return !!body && 'uri' in body
}

/** partOf returns a file in the form that XMLHttpRequest and FormData take. React Native reads a plain object with a uri. */
export function partOf(file: Blob | DiskFile): Blob {
  return isOnDisk(file) ? { uri: file.uri, name: 'file', type: binary } as unknown as Blob : file
}

/** request returns the JSON of the answer, or throws a ChatError. */
export async function request(wanted: Request): Promise<unknown> {
  const hasXHR = typeof XMLHttpRequest === 'function'
  if (isOnDisk(wanted.body) && !hasXHR) throw new ChatError('unsupported', 'Only React Native can send a file by its uri. Pass a Blob.')
  const stop = new AbortController()
  const abort = () => { stop.abort() }
  let stallsAt = 0
  const stall = new Alarm(() => {
    if (now() >= stallsAt || wanted.isInDoubt?.()) abort()
    else stall.set(stallInDoubt)
  })
  const progress = (bytes: number) => {
    stallsAt = now() + longestWait + (wanted.isPart ? 0 : Math.min(bytes, mostBuffered) / slowestRate)
    stall.set(stallInDoubt)
    wanted.progress?.(bytes)
  }
  const send = hasXHR ? sendByXHR : sendByFetch
  wanted.signal?.addEventListener('abort', abort)
  const unwatch = onNetworkReturn(abort)
  progress(0)
  const answer = await send({ ...wanted, signal: stop.signal, progress }).catch(() => undefined)
  abort() // a refused body may still be on its way
  stall.set(Infinity)
  unwatch()
  wanted.signal?.removeEventListener('abort', abort)
  if (!answer || answer.status === 408) throw new ChatError('offline', 'The upload was interrupted. Check the network, and try again.')
  return resultOf(answer)
}

function resultOf({ status, text }: Answer): unknown {
  const result = fromJSON(text)
  if (status >= 200 && status < 300) return result
  const error = errorOfAnswer(status, result)
  if (status === 413 && error.code === 'offline') throw new ChatError('too_large', 'A proxy in front of the server has refused the size of this upload. Raise its limit for request bodies.')
  throw error
}

/** sendByXHR is for browsers and React Native, whose fetch cannot report the progress of a body. */
function sendByXHR({ method, url, token, body, signal, progress }: Sending): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const xhr = new XMLHttpRequest()
    xhr.open(method, url)
    xhr.setRequestHeader('Authorization', `Bearer ${token}`)
    const isOneFile = body !== null && !(body instanceof FormData)
    if (isOneFile) xhr.setRequestHeader('Content-Type', binary) // Android refuses a body without it
    xhr.upload.onprogress = ({ loaded }) => { progress(loaded) }
    xhr.onload = () => { resolve({ status: xhr.status, text: xhr.responseText }) }
    xhr.onerror = reject
    xhr.onabort = reject
    xhr.ontimeout = reject // React Native reports a timeout of the system so
    signal.addEventListener('abort', () => { xhr.abort() })
    xhr.send(isOnDisk(body) ? partOf(body) : body as XMLHttpRequestBodyInit | null)
  })
}

/** sendByFetch counts the bytes that the connection takes from a stream. */
async function sendByFetch({ method, url, token, body, signal, progress }: Sending): Promise<Answer> {
  const encoded = new Response(body as BodyInit | null)
  const cutter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, next) {
      for (let at = 0; at < chunk.length; at += pieceSize) next.enqueue(chunk.subarray(at, at + pieceSize))
    },
  })
  let sent = 0
  const counter = new TransformStream<Uint8Array, Uint8Array>({
    transform(chunk, next) {
      sent += chunk.length
      progress(sent)
      next.enqueue(chunk)
    },
  })
  const described = body instanceof Blob ? { 'Content-Type': binary, 'Content-Length': String(body.size) } : Object.fromEntries(encoded.headers)
  const options = {
    method,
    signal,
    headers: { ...described, Authorization: `Bearer ${token}` },
    body: encoded.body?.pipeThrough(cutter).pipeThrough(counter) ?? null,
    duplex: 'half',
    redirect: 'error' as const, // otherwise Node keeps a copy of the whole body
  }
  const answer = await fetch(url, options)
  return { status: answer.status, text: await answer.text() }
}
