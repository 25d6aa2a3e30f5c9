// One attempt to upload one file.

import { isFile } from '../file.js'
import { ChatError } from '../problem.js'
import type { Node } from '../request.js'
import type { Attachment, MessageFile } from '../types/index.js'
import { addressOf, queryOf, roomPath, type Host, type Params } from './host.js'
import { partOf, request, type Request } from './request.js'
import { isSource, type Resumable } from './resumable.js'

const largestWhole = 1 << 20 // A file with more bytes goes up in parts.

export interface Transfer {
  room: string
  name: string
  attachment: Attachment
  resumable: Resumable
  signal: AbortSignal
  progress: (bytes: number) => void
}

/** transfer returns the file as the node has stored it. Without a token it uploads over the MQTT connection. */
export async function transfer(host: Host, node: Node, wanted: Transfer): Promise<MessageFile> {
  const file = await send(host, node, wanted)
  if (isFile(file) && (file as MessageFile).id) return file as MessageFile
  throw new ChatError('offline', 'The answer to the upload is not a file. Check the address of the server.')
}

/** factsOf returns what the app has said about a file, as the params of an upload. */
function factsOf({ name, attachment: { width, height, duration, blurhash, original } }: Transfer): Params {
  const facts = Object.entries({ name, width, height, duration, blurhash, original })
  return Object.fromEntries(facts.filter(([, value]) => value)) as Params
}

async function send(host: Host, node: Node, wanted: Transfer): Promise<unknown> {
  const { resources } = host
  const { room, attachment, signal, progress, resumable } = wanted
  const { data } = attachment
  const poster = node.login ? attachment.poster : undefined
  const { losses } = resources
  const watching = { signal, progress, isInDoubt: () => resources.losses > losses }
  const facts = factsOf(wanted)
  const wantsParts = !node.login || data.size > Math.min(largestWhole, resumable.partSize)
  if (wantsParts && isSource(data)) return resumable.send({ data, poster, facts, ...watching })
  if (!node.login) throw new ChatError('unsupported', 'A file with a uri needs a token. Connect with the options url and login.')
  const url = addressOf(node, roomPath(room, `files?${queryOf(facts)}`))
  try {
    return await request({ method: 'POST', url, token: node.login.token, body: bodyOf(attachment), ...watching })
  } catch (error) {
    if (!isSource(data) || !resumable.shrinkAfter(error, data.size)) throw error
    return send(host, node, wanted) // If the 413 is the node's limit for a file, the first request of the parts gets it again.
  }
}

function bodyOf({ data, poster }: Attachment): Request['body'] {
  if (!poster) return data
  const form = new FormData()
  form.append('thumb', partOf(poster))
  form.append('file', partOf(data))
  return form
}
