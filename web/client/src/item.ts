import { isFile } from './file.js'
import { fromJSON, is, isCount, isNumber, isText, listOf, maybe, shape } from './shape.js'
import type { Attachment, MessageFile, Problem } from './types/index.js'

/** Item is a message, edit, deletion or reaction on its way to the broker. */
export interface Item {
  cid: string
  room: string
  type: string
  at: number
  payload: string // the bytes that are sent, also when they are sent again
  follows?: string // cid of a message that has no seq yet: the target, which is added when it is known
  files?: readonly MessageFile[] // the payload gets their ids when all are uploaded
  local?: readonly Attachment[] | undefined // their content, which the storage does not have
  upload?: { id: string; index: number } | undefined // The node has the start of the file with that index.
  problem?: Problem | undefined
  refused?: boolean // it is sent again only when the user wants it
  seq?: number // set when the broker has stored it
}

/** Content is the envelope inside a payload. */
export interface Content {
  cid: string
  data: unknown
  target?: number | undefined
  reply_to?: number | undefined
  thread?: number | undefined
  mentions?: string[] | undefined
  meta?: unknown
  ttl?: number | undefined
  silent?: boolean | undefined
}

export function contentOf(item: Item): Content {
  return JSON.parse(item.payload) as Content
}

export function isUploading({ files = [] }: Item): boolean {
  return files.some(({ id }) => !id)
}

/** keyOf returns the key of an item in the storage. A cid is unique only within its room. */
export function keyOf({ room, cid }: Item): string {
  return [room, cid].join('/')
}

const hasFields = shape({
  cid: isText,
  room: isText,
  type: isText,
  at: isNumber,
  payload: isText,
  follows: maybe(isText),
  files: maybe(listOf(isFile)),
  upload: maybe(shape({ id: isText, index: isCount })),
  local: is(undefined),
  seq: is(undefined),
  problem: maybe(shape({ code: isText, title: isText })),
})

/** isItem checks what is stored under a key. Other programs share the storage, and older versions used the cid as key. */
export function isItem(key: string, stored: unknown): stored is Item {
  if (!hasFields(stored)) return false
  const item = stored as Item
  const isOwnKey = key === keyOf(item) || key === item.cid
  return isOwnKey && shape({ cid: is(item.cid), target: maybe(isCount) })(fromJSON(item.payload))
}
