// The upload of one file in parts, which continues at the node's offset after a failure.

import { ChatError, hasCode } from '../problem.js'
import type { Node } from '../request.js'
import { isCount, isText, shape } from '../shape.js'
import type { DiskFile } from '../types/index.js'
import { addressOf, queryOf, roomPath, type Host, type Params } from './host.js'
import { isOnDisk, request, type Request } from './request.js'

// Sizes of parts in bytes. Each part costs a round trip, and a proxy that buffers requests loses all of a broken one.
const smallestPart = 32 << 10
const firstPart = 4 << 20
const largestPart = 16 << 20
const largestEncodedPart = 128 << 10
const largestDiskPart = 512 << 10 // React Native encodes a body in JavaScript, and its screens wait meanwhile.
const growth = 1.25
const shrinkage = 4

const mostNodeFailures = 3 // Then the node that has the parts counts as lost.

interface Progress {
  upload: string
  offset: number
  file?: unknown
}

const isProgress = shape({ upload: isText, offset: isCount })

/** Source is a file that can be read in parts. */
type Source = Blob | Required<DiskFile>

export const isSource = (data: Blob | DiskFile): data is Source => !isOnDisk(data) || !!data.read

export interface Attempt extends Required<Pick<Request, 'signal' | 'progress' | 'isInDoubt'>> {
  data: Source
  poster: Blob | DiskFile | undefined
  facts: Params
}

/** Bookmark has the id of the unfinished upload where a reloaded page finds it. */
export interface Bookmark {
  room(): string
  get(): string | undefined
  set(id: string | undefined): void
}

export class Resumable {
  /** offset is the number of bytes that the node has confirmed. */
  offset = 0
  #partSize = firstPart
  #partLimit = largestPart // A 413 lowers it for the rest of the upload.
  #nodeFailures = 0

  constructor(
    readonly host: Host,
    readonly node: Node,
    readonly bookmark: Bookmark,
  ) {}

  /** partSize is the number of bytes in the next request. */
  get partSize(): number {
    return this.#partSize
  }

  /**
   * shrinkAfter makes later parts smaller than a body that has failed. It reports whether a 413 has refused the body, and a
   * smaller one may pass. A 413 without CORS headers, or with a reset connection, looks like any other network error.
   */
  shrinkAfter(error: unknown, bytes: number): boolean {
    if (hasCode(error, 'offline')) this.#partSize = Math.max(Math.ceil(bytes / shrinkage), smallestPart)
    if (!hasCode(error, 'too_large') || bytes <= smallestPart) return false
    this.#partSize = this.#partLimit = Math.max(Math.ceil(bytes / 2), smallestPart)
    return true
  }

  /** send returns the stored file. */
  async send(attempt: Attempt): Promise<unknown> {
    try {
      let progress = await this.#begin(attempt)
      while (!progress.file) {
        if (progress.offset > this.offset) this.#nodeFailures = 0
        this.offset = progress.offset
        attempt.progress(this.offset)
        progress = await this.#sendNext(attempt, progress)
      }
      return progress.file
    } catch (error) {
      if (hasCode(error, 'no_quorum')) this.#nodeFailures++
      if (this.#nodeFailures >= mostNodeFailures) {
        this.cancel()
        this.bookmark.set(undefined)
      }
      throw error
    }
  }

  /** cancel frees the node's space at once. If it fails, the node drops the upload later. */
  cancel(): void {
    const upload = this.bookmark.get()
    if (upload && this.node.login) this.#request({ upload, cancel: true }, { body: null }).catch(() => {})
  }

  /** begin asks for the offset of the unfinished upload, or starts a new one. */
  async #begin(attempt: Attempt): Promise<Progress> {
    const upload = this.bookmark.get()
    try {
      if (upload) return await this.#put(attempt, { upload })
    } catch (error) {
      if (!hasCode(error, 'not_found')) throw error
    }
    this.offset = this.#nodeFailures = 0
    const { data, poster, facts, signal, isInDoubt } = attempt
    const params = { ...facts, size: data.size }
    const progress = await (poster && this.node.login
      ? this.#request({ ...params, thumb_size: poster.size }, { body: poster, signal, isInDoubt })
      : this.#put(attempt, params))
    this.bookmark.set(progress.upload)
    return progress
  }

  async #sendNext(attempt: Attempt, { upload, offset }: Progress): Promise<Progress> {
    const part = await readPart(attempt.data, offset, this.#partSize)
    try {
      const progress = await this.#put(attempt, { upload, offset }, part)
      this.#partSize = Math.min(Math.ceil(this.#partSize * growth), this.#partLimit)
      return progress
    } catch (error) {
      if (hasCode(error, 'not_found')) throw new ChatError('no_quorum', 'The server has lost the upload. Try again.')
      if (this.shrinkAfter(error, part instanceof Uint8Array ? part.length : part.size)) return { upload, offset }
      throw error
    }
  }

  /** put sends a part, or its start. While the nodes copy the complete file, it asks again without the bytes. */
  async #put(attempt: Attempt, params: Params, part?: Blob | Uint8Array): Promise<Progress> {
    if (attempt.signal.aborted) throw new ChatError('closed', 'The upload was cancelled.')
    const { signal, isInDoubt } = attempt
    const { offset } = this
    const progress = (bytes: number) => {
      if (part) attempt.progress(offset + bytes)
    }
    try {
      if (this.node.login) return await this.#request(params, { body: part ?? null, signal, isInDoubt, progress })
      const encoded = { ...params, data: part && (await base64Of(part.slice(0, largestEncodedPart))) }
      return await this.host.calls.call<Progress>('files.put', { ...encoded, room: this.bookmark.room() })
    } catch (error) {
      const { upload } = params
      if (upload && hasCode(error, 'outcome_unknown')) return this.#put(attempt, { upload })
      throw error
    }
  }

  /** request takes the present address and token, since both can change during a long upload. */
  async #request(query: Params, rest: Omit<Request, 'method' | 'url' | 'token'>): Promise<Progress> {
    const url = addressOf(this.node, roomPath(this.bookmark.room(), `uploads?${queryOf(query)}`))
    const result = await request({
      method: 'PUT',
      url,
      token: this.node.login?.token ?? '',
      isPart: 'offset' in query,
      ...rest,
    })
    if (isProgress(result)) return result as Progress
    throw new ChatError('offline', 'The response to the upload has no offset. Check the address of the server.')
  }
}

async function readPart(data: Source, offset: number, most: number): Promise<Blob | Uint8Array> {
  if (!isOnDisk(data)) return data.slice(offset, offset + most)
  const length = Math.min(most, largestDiskPart, data.size - offset)
  try {
    const part = await data.read(offset, length)
    if (part.length > 0) return part
  } catch {
    // A missing file and a shorter one have the same remedy.
  }
  throw new ChatError('file_lost', 'This device can no longer read the file. Discard the message, and send it again.')
}

async function base64Of(part: Blob | Uint8Array): Promise<string> {
  // A Blob of React Native has no arrayBuffer.
  const bytes = part instanceof Uint8Array ? part : new Uint8Array(await new Response(part).arrayBuffer())
  return btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''))
}
