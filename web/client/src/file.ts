// The descriptions of files. Uploads and links are in files/, which loads at its first use.

import { ChatError } from './problem.js'
import { is, isBoolean, isCount, isNumber, isText, listOf, maybe, shape } from './shape.js'
import type { Attachment, MessageFile } from './types/index.js'

export const isFile = shape({
  id: maybe(isText),
  name: isText,
  type: isText,
  size: isCount,
  sha256: maybe(isText),
  width: maybe(isCount),
  height: maybe(isCount),
  duration: maybe(isNumber),
  blurhash: maybe(isText),
  thumb: maybe(isBoolean),
  progress: maybe(isNumber),
  local: is(undefined),
})

/** filesOf returns the well-formed files of an entry. */
export function filesOf(files: unknown): MessageFile[] {
  return Array.isArray(files) ? files.filter(isFile) as MessageFile[] : []
}

/** attach returns the fields of an item for the files of a draft. */
export function attach(given: readonly (Blob | Attachment)[]): { files: MessageFile[]; local: Attachment[] } {
  const local = given.map(file => file instanceof Blob ? { data: file } : { ...file }) // IndexedDB refuses a Proxy, as from Vue.
  const files = local.map(({ data, name = (data as Partial<File> | undefined)?.name || 'file', width, height, duration, blurhash }) => (
    (data instanceof Blob || shape({ uri: isText })(data)) && { name, type: data.type, size: data.size, width, height, duration, blurhash, progress: 0 }
  ))
  if (!listOf(isFile)(files)) throw new ChatError('bad_payload', 'A file must be a Blob or an Attachment.')
  return { files: files as MessageFile[], local }
}
