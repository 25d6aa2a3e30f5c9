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

  /** use runs one transaction. It closes the database again, since an open one would delay its deletion. */
  async #use<T>(work: (files: IDBObjectStore) => IDBRequest<T>): Promise<T | undefined> {
    let database: IDBDatabase | undefined
    try {
      database = await this.#open()
      const transaction = database.transaction(table, 'readwrite')
      const request = work(transaction.objectStore(table))
      await new Promise((resolve, reject) => {
        transaction.oncomplete = resolve
        transaction.onabort = reject
      })
      return request.result
    } catch {
      return undefined
    } finally {
      database?.close()
    }
  }

  #open(): Promise<IDBDatabase> {
    return new Promise((resolve, reject) => {
      const opening = indexedDB.open(this.name)
      opening.onupgradeneeded = () => { opening.result.createObjectStore(table) }
      opening.onsuccess = () => { resolve(opening.result) }
      opening.onerror = reject
    })
  }
}
