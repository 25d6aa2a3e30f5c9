import { Database } from '../parts/database.js'
import { listOf, maybe, shape } from '../shape.js'
import type { Attachment, Vault } from '../types/index.js'

const table = 'files'

const isBlob = (value: unknown) => value instanceof Blob
const isAttachments = listOf(shape({ data: isBlob, poster: maybe(isBlob) }))

/** Keeper is the part of a vault that uploads use. */
export type Keeper = Omit<Vault, 'clear'>

/**
 * BrowserVault keeps the files of one user's unsent messages in IndexedDB. Where that is missing, forbidden or full, the chat goes on
 * without it. The database has the name of the user's outbox, so that a logout can delete it without this module.
 */
export class BrowserVault implements Keeper {
  constructor(readonly name: string) {}

  async get(key: string): Promise<Attachment[] | undefined> {
    const found: unknown = await this.#use(files => files.get(key))
    return isAttachments(found) ? found as Attachment[] : undefined
  }

  async set(key: string, attachments: readonly Attachment[]): Promise<void> {
    await this.#use(files => files.put(attachments, key))
  }

  async remove(key: string): Promise<void> {
    await this.#use(files => files.delete(key))
  }

  async keys(): Promise<string[]> {
    return await this.#use(files => files.getAllKeys()) as string[] | undefined ?? []
  }

  #use<T>(ask: (files: IDBObjectStore) => IDBRequest<T>): Promise<T | undefined> {
    return Database.once(this.name, table, ask).catch(() => undefined)
  }
}
