import { inTime } from '../deadline.js'
import { browser } from '../globals.js'

// A browser reports a connection that it has closed or lost with these errors. iOS does so in the background.
const lostConnection = ['InvalidStateError', 'UnknownError', 'AbortError']

const errorOf = ({ error }: IDBRequest | IDBTransaction) =>
  error ?? new DOMException('The browser has ended the transaction.', 'AbortError')

export function resultOf<T>(request: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    request.onsuccess = () => {
      resolve(request.result)
    }
    request.onerror = () => {
      reject(errorOf(request))
    }
  })
}

/**
 * deleteDatabase does not wait for the deletion. Its use at the library's start keeps this module out of a file that lazy
 * parts share, whose import loadPart could not repeat.
 */
export function deleteDatabase(name: string): void {
  browser.indexedDB?.deleteDatabase(name)
}

/** Database is a database of IndexedDB with one table. It opens again after the browser has closed its connection. */
export class Database {
  #connection: Promise<IDBDatabase> | undefined
  #hasOpened = false
  #isClosed = false

  /** After another tab has deleted the database, this one calls onDeleted and stays closed. */
  constructor(
    readonly name: string,
    readonly table: string,
    readonly onDeleted?: () => void,
  ) {}

  /** once runs one request on a connection of its own. An open connection would delay a deletion. */
  static once<T>(name: string, table: string, ask: (store: IDBObjectStore) => IDBRequest<T>): Promise<T> {
    const database = new Database(name, table)
    return database
      .transact('readwrite', store => resultOf(ask(store)))
      .finally(() => {
        database.close()
      })
  }

  /** transact returns after the commit, or fails after 30 s. It calls work a second time if the connection was lost. */
  async transact<T>(mode: IDBTransactionMode, work: (store: IDBObjectStore) => Promise<T>): Promise<T> {
    for (let isRepeat = false; ; isRepeat = true) {
      const connection = this.open()
      const run = async () => {
        const transaction = (await connection).transaction(this.table, mode)
        const committed = new Promise((resolve, reject) => {
          transaction.oncomplete = resolve
          transaction.onabort = () => {
            reject(errorOf(transaction))
          }
        })
        return (await Promise.all([work(transaction.objectStore(this.table)), committed]))[0]
      }
      try {
        return await inTime('IndexedDB', run())
      } catch (error) {
        if (this.#connection === connection) this.#disconnect()
        if (isRepeat || !lostConnection.includes((error as Error).name)) throw error
      }
    }
  }

  /** open connects before the first transaction. Only a connected tab is notified of a deletion. */
  open(): Promise<IDBDatabase> {
    return (this.#connection ??= this.#connect())
  }

  close(): void {
    this.#isClosed = true
    this.#disconnect()
  }

  #disconnect(): void {
    this.#connection?.then(
      connection => {
        connection.close()
      },
      () => {},
    )
    this.#connection = undefined
  }

  async #connect(): Promise<IDBDatabase> {
    if (this.#isClosed) throw new Error(`The database ${this.name} is closed.`)
    const noteDeletion = () => {
      if (!this.#isClosed) this.onDeleted?.()
      this.close()
    }
    const request = indexedDB.open(this.name)
    request.onupgradeneeded = () => {
      if (this.#hasOpened) {
        // A logout has deleted the database while this tab had no connection, so its rows must not return.
        request.transaction?.abort()
        noteDeletion()
      } else request.result.createObjectStore(this.table)
    }
    const connection = await resultOf(request)
    this.#hasOpened = true
    connection.onversionchange = noteDeletion
    return connection
  }
}
