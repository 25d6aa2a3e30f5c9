import type { Engine } from 'sql.js/dist/sql-wasm-inline.js'
import type { SQLValue } from '../phone'

/** runIn runs a statement in a database of sql.js, and returns its rows. */
export function runIn(engine: Pick<Engine, 'prepare'>, sql: string, params?: readonly SQLValue[]): unknown[] {
  const statement = engine.prepare(sql, params)
  try {
    const rows = []
    while (statement.step()) rows.push(statement.getAsObject())
    return rows
  } finally {
    statement.free()
  }
}
