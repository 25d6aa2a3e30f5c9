// The databases of the web. SQLite runs in memory, IndexedDB has a copy of the file, and localStorage the queries since that copy.
// The synchronous calls of expo-sqlite fail on the web: they keep only the low byte of a result's length (its web/WorkerChannel.ts).

import { Database as BrowserDatabase } from '@madang/chat/parts'
import loadSQLite from 'sql.js/dist/sql-wasm-inline.js'
import type { Database, Databases, Statement } from '../phone'
import { databaseOn } from './database'
import { runIn } from './memory'

/** A copy has all changes up to its version. */
interface Copy { version: number; file: Uint8Array }
interface Change extends Statement { version: number }

const lockPatience = 10_000 // ms; a page that reloads releases its lock earlier
const keyOf = (name: string) => `madang:sqlite:${name}`

const inFiles = <T>(ask: (files: IDBObjectStore) => IDBRequest<T>) => BrowserDatabase.once('madang:sqlite', 'files', ask)

/** lock keeps other tabs from overwriting the file, and returns the function that ends that. Pages without https have no locks. */
function lock(name: string): Promise<() => void> {
  const { locks } = navigator as Partial<Navigator>
  if (!locks) return Promise.resolve(() => {})
  return new Promise((resolve, reject) => {
    locks.request(keyOf(name), { signal: AbortSignal.timeout(lockPatience) }, () => new Promise<void>(release => { resolve(release) }))
      .catch(() => { reject(new Error('The chat is open in another tab. Close that tab, and return to this one.')) })
  })
}

async function open(name: string, unlock: () => void): Promise<Database> {
  const [{ Database }, copy] = await Promise.all([loadSQLite(), inFiles(files => files.get(name) as IDBRequest<Copy | undefined>)])
  const engine = new Database(copy?.file)
  let version = copy?.version ?? 0
  let changes = (JSON.parse(localStorage.getItem(keyOf(name)) ?? '[]') as Change[]).filter(change => change.version > version)
  for (const change of changes) {
    runIn(engine, change.sql, change.params)
    version = change.version
  }
  const database = databaseOn({ run: (sql, params) => runIn(engine, sql, params), breathe: () => Promise.resolve(), close: () => Promise.resolve() })

  function keep(next: Change[]): void {
    localStorage.setItem(keyOf(name), JSON.stringify(next))
    changes = next
  }

  let saving: Promise<void> = Promise.resolve()
  let waiting: Promise<void> | undefined
  /** save copies the file. Calls that wait for the same copy share it. */
  function save(): Promise<void> {
    return waiting ??= saving = saving.catch(() => {}).then(async () => {
      waiting = undefined
      database.query('SELECT 1') // ends an open transaction, which the export would drop
      const next: Copy = { version, file: engine.export() }
      database.query('PRAGMA secure_delete = ON') // the export has reset it
      await inFiles(files => files.put(next, name))
      keep(changes.filter(change => change.version > next.version))
    })
  }

  return {
    query<Row>(sql: string, params: Statement['params'] = []): Row[] {
      const rows = database.query<Row>(sql, params)
      if (/^\s*SELECT/i.test(sql)) return rows
      keep([...changes, { sql, params, version: ++version }])
      if (changes.length >= 50) save().catch(() => {}) // localStorage still has the changes
      return rows
    },
    async write(statements) {
      await database.write(statements)
      await save()
    },
    async close() {
      await save().catch(() => {})
      await database.close()
      engine.close()
      unlock()
    },
  }
}

export const databases: Databases = {
  async open(name) {
    const unlock = await lock(name)
    return open(name, unlock).catch((error: unknown) => {
      unlock()
      throw error
    })
  },
  async remove(name) {
    localStorage.removeItem(keyOf(name))
    await inFiles(files => files.delete(name))
  },
}
