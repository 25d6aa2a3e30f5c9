// Saved messages and the outbox of one user, in one SQLite file.

import type { Cache } from '@madang/chat'
import { createCache } from '@madang/chat/cache'
import type { Databases, Phone } from '../phone'
import { KeptStorage } from './kept'
import { createTables, fileIDsIn, shelfOn } from './tables'

export interface Saved {
  /** The options storage and cache of connect. Pass the option user too. */
  readonly storage: Storage
  readonly cache: Cache
  /** fileIDs returns the ids of the files of all saved messages. It reads the whole table, so call it rarely. */
  readonly fileIDs: () => Set<string>
  /**
   * flush writes the waiting changes now, and removes deleted text from SQLite's write-ahead log.
   * Call it when the app goes to the background, where timers can stop.
   */
  flush(): Promise<void>
  /** close writes the waiting changes and closes the file. Close the chat first. */
  close(): Promise<void>
  /** remove closes the file and deletes it. */
  remove(): Promise<void>
}

/** openSaved opens the file of a user of a broker, and creates it if it does not exist. */
export async function openSaved(databases: Databases, url: string, user: string): Promise<Saved> {
  const name = fileName(url, user)
  const database = await databases.open(name)
  createTables(database)
  const storage = new KeptStorage(database)
  const cache = createCache(shelfOn(database), user)
  let closed: Promise<void> | undefined
  const close = () => {
    storage.close()
    return closed ??= cache.close().finally(() => database.close())
  }
  return {
    storage,
    cache,
    fileIDs: () => fileIDsIn(database),
    async flush() {
      await cache.flush()
      if (!closed) database.query('PRAGMA wal_checkpoint(TRUNCATE)')
    },
    close,
    async remove() {
      await close().catch(() => {}) // a full disk must not keep the file
      await databases.remove(name)
    },
  }
}

/** nameOf returns the address that names the login and the saved data of a phone. */
export const nameOf = ({ url, formerUrl }: Pick<Phone, 'url' | 'formerUrl'>): string => formerUrl ?? url

export const fileName = (url: string, user: string): string => `${folderName(url, user)}.db`

/** folderName returns a short name of lowercase letters and digits: file systems limit the length, and some ignore the case. */
export function folderName(url: string, user: string): string {
  let hash = 0xcbf29ce484222325n // FNV-1a
  for (const character of `${url.replace(/\/$/, '')} ${user}`) {
    hash = BigInt.asUintN(64, (hash ^ BigInt(character.codePointAt(0) ?? 0)) * 0x100000001b3n)
  }
  return `madang-${hash.toString(16)}`
}
