// The databases of Android and iOS.

import { deleteDatabaseAsync, openDatabaseAsync } from 'expo-sqlite'
import type { Databases } from '../phone'
import { databaseOn } from './database'

export const databases: Databases = {
  async open(name) {
    const file = await openDatabaseAsync(name)
    // With these settings a commit costs one sync of the disk.
    await file.execAsync('PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL').catch(async (error: unknown) => {
      await file.closeAsync()
      throw error
    })
    return databaseOn({
      run: (sql, params = []) => file.getAllSync(sql, [...params]),
      breathe: () => file.isInTransactionAsync(), // any call that answers from a native thread
      close: () => file.closeAsync(),
    })
  },

  /** remove opens the file first. Expo refuses to delete a missing file, and would leave the log of a killed app behind. */
  async remove(name) {
    const file = await openDatabaseAsync(name)
    await file.execAsync('PRAGMA journal_mode = DELETE').catch(() => {}) // a damaged file is deleted too
    await file.closeAsync()
    await deleteDatabaseAsync(name)
  },
}
