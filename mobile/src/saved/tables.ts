import { cacheFormat, type Shelf, type ShelfChange } from '@madang/chat/cache'
import type { Database, SQLValue, Statement } from '../phone'

const schema = 1 // rises when a table changes
const version = 1000 * schema + cacheFormat
const rowsPerStatement = 200 // older SQLites take at most 999 params

const tables = {
  rooms: 'id TEXT PRIMARY KEY, json TEXT NOT NULL, seen INTEGER NOT NULL',
  messages: 'room TEXT NOT NULL, seq INTEGER NOT NULL, ts INTEGER NOT NULL, json TEXT NOT NULL, PRIMARY KEY (room, seq)',
  people: 'id TEXT PRIMARY KEY, json TEXT NOT NULL',
}

/** createTables prepares a file. Of a file with another version only kept stays, because no broker has its content. */
export function createTables(database: Database): void {
  database.query('PRAGMA secure_delete = ON') // deleted text would otherwise stay in the free pages of the file
  if (database.query<{ user_version: number }>('PRAGMA user_version')[0]?.user_version === version) return
  database.query('CREATE TABLE IF NOT EXISTS kept (key TEXT PRIMARY KEY, value TEXT NOT NULL)')
  for (const [name, columns] of Object.entries(tables)) {
    database.query(`DROP TABLE IF EXISTS ${name}`)
    database.query(`CREATE TABLE ${name} (${columns})`)
  }
  database.query(`PRAGMA user_version = ${version}`)
}

export function shelfOn(database: Database): Shelf {
  return {
    rooms: () => database.query('SELECT id, json, seen FROM rooms'),
    people: () => database.query('SELECT id, json FROM people'),
    messages: room => database.query('SELECT json FROM messages WHERE room = ? ORDER BY seq', [room]),
    write: change => database.write(statementsOf(change)),
  }
}

export function fileIDsIn(database: Database): Set<string> {
  const rows = database.query<{ json: string }>(`SELECT json FROM messages WHERE instr(json, '"files":')`)
  const filesOf = (json: string) => (JSON.parse(json) as { entry: { files?: { id: string }[] } }).entry.files ?? []
  return new Set(rows.flatMap(({ json }) => filesOf(json).map(({ id }) => id)))
}

function statementsOf(change: ShelfChange): Statement[] {
  return [
    ...change.emptiedRooms.map(room => ({ sql: 'DELETE FROM messages WHERE room = ?', params: [room] })),
    ...change.removedRooms.map(id => ({ sql: 'DELETE FROM rooms WHERE id = ?', params: [id] })),
    ...change.removedMessages.map(({ room, seq }) => ({ sql: 'DELETE FROM messages WHERE room = ? AND seq = ?', params: [room, seq] })),
    ...change.removedPeople.map(id => ({ sql: 'DELETE FROM people WHERE id = ?', params: [id] })),
    ...inserts('rooms (id, json, seen)', change.rooms.map(({ id, json, seen }) => [id, json, seen])),
    ...inserts('messages (room, seq, ts, json)', change.messages.map(({ room, seq, ts, json }) => [room, seq, ts, json])),
    ...inserts('people (id, json)', change.people.map(({ id, json }) => [id, json])),
  ]
}

function inserts(table: string, rows: SQLValue[][]): Statement[] {
  const statements: Statement[] = []
  for (let i = 0; i < rows.length; i += rowsPerStatement) {
    const part = rows.slice(i, i + rowsPerStatement)
    const values = part.map(row => `(${row.map(() => '?').join()})`).join()
    statements.push({ sql: `INSERT OR REPLACE INTO ${table} VALUES ${values}`, params: part.flat() })
  }
  return statements
}
