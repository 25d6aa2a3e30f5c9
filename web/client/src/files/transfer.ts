// One attempt to upload one file.

import { isFile } from '../file.js'
import { ChatError } from '../problem.js'
import type { Node } from '../request.js'
import type { Attachment, MessageFile } from '../types/index.js'
import { addressOf, roomPath, type Host } from './host.js'
import { isOnDisk, partOf, request, type Request } from './request.js'

const partSize = 128 << 10

export interface Transfer {
  room: string
  name: string
  attachment: Attachment
  signal: AbortSignal
  progress: (bytes: number) => void
}

/** transfer returns the file as the node has stored it. Without a token it uploads over the MQTT connection. */
export async function transfer(host: Host, node: Node, wanted: Transfer): Promise<MessageFile> {
  const file = await (node.login ? post(host, node, node.login.token, wanted) : putParts(host, wanted))
  if (isFile(file) && (file as MessageFile).id) return file as MessageFile
  throw new ChatError('offline', 'The answer to the upload is not a file. Check the address of the server.')
}

/** factsOf returns what the app has said about a file, as the params of an upload. */
function factsOf({ name, attachment: { width, height, duration, blurhash, original } }: Transfer): [string, string | number | boolean][] {
  return Object.entries({ name, width, height, duration, blurhash, original }).flatMap(([key, value]) => value ? [[key, value]] : [])
}

function post({ resources }: Host, node: Node, token: string, wanted: Transfer): Promise<unknown> {
  const { room, attachment, signal, progress } = wanted
  const query = new URLSearchParams(factsOf(wanted).map(([key, value]) => [key, String(value)]))
  const url = addressOf(node, roomPath(room, `files?${query.toString()}`))
  const { losses } = resources
  return request({ method: 'POST', url, token, body: bodyOf(attachment), signal, progress, isInDoubt: () => resources.losses > losses })
}

function bodyOf({ data, poster }: Attachment): Request['body'] {
  if (!poster) return data
  const form = new FormData()
  form.append('thumb', partOf(poster))
  form.append('file', partOf(data))
  return form
}

async function putParts({ calls }: Host, wanted: Transfer): Promise<unknown> {
  const { room, attachment: { data }, signal, progress } = wanted
  if (isOnDisk(data)) throw new ChatError('unsupported', 'A file with a uri needs a token. Connect with the options url and login.')
  let params: object = { ...Object.fromEntries(factsOf(wanted)), size: data.size }
  let offset = 0
  while (!signal.aborted) {
    const part = await base64Of(data.slice(offset, offset + partSize))
    const answer = await calls.call<{ upload: string; offset: number; file?: unknown }>('files.put', { ...params, room, offset, data: part })
    if (answer.file) return answer.file
    params = { upload: answer.upload }
    offset = answer.offset
    progress(offset)
  }
  return undefined
}

async function base64Of(part: Blob): Promise<string> {
  const bytes = new Uint8Array(await part.arrayBuffer())
  return btoa(Array.from(bytes, byte => String.fromCharCode(byte)).join(''))
}
