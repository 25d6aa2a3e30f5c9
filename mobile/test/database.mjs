// The interface Databases on a real SQLite, for tests in Node.
import { setImmediate } from 'node:timers/promises'
import initSqlJs from 'sql.js'
import { importBuilt } from './built.mjs'

export const { runIn } = await importBuilt('expo/memory')

// memoryDatabases returns databases whose files stay in memory, by name in files. A file outlasts close, as on a phone.
// crash ends all open databases as the end of the process does: transactions that have not run yet are lost.
export async function memoryDatabases() {
  const { Database } = await initSqlJs()
  const files = new Map()
  const opened = new Set()

  function open(name) {
    const file = files.get(name) ?? new Database()
    files.set(name, file)
    const database = {
      query(sql, params = []) {
        if (!opened.has(database)) throw new Error('the database is closed')
        return runIn(file, sql, params)
      },
      async write(statements) {
        await setImmediate()
        database.query('BEGIN')
        try {
          for (const { sql, params } of statements) database.query(sql, params)
          database.query('COMMIT')
        } catch (error) {
          database.query('ROLLBACK')
          throw error
        }
      },
      async close() { opened.delete(database) },
    }
    opened.add(database)
    return database
  }

  return {
    files,
    open: async (name) => open(name),
    async remove(name) { files.delete(name) },
    crash() { opened.clear() },
  }
}
