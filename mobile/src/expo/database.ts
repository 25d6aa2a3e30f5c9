import type { Database, SQLValue, Statement } from '../phone'

/** Connection is one open SQLite file. */
export interface Connection {
  run(sql: string, params?: readonly SQLValue[]): unknown[]
  /** breathe lets the screen work. It must not use a timer, because timers stop in the background. */
  breathe(): Promise<unknown>
  close(): Promise<void>
}

interface Write {
  readonly statements: readonly Statement[]
  next: number // -1 before BEGIN
  resolve(): void
  reject(error: unknown): void
}

// The work between two breaths. A statement counts as four units, and each of its params as one.
const slice = 125

/**
 * databaseOn runs writes in slices, on the same connection as queries. A query first finishes the waiting writes.
 * So it never joins an open transaction, and no second connection can find the file busy.
 */
export function databaseOn(connection: Connection): Database {
  const writes: Write[] = []
  let isClosed = false

  /** advance continues the oldest write, and commits it after its last statement. */
  function advance(budget: number): void {
    const [write] = writes
    if (!write) return
    try {
      if (write.next < 0) {
        connection.run('BEGIN')
        write.next = 0
      }
      for (let statement; (statement = write.statements[write.next]); write.next++) {
        if (budget <= 0) return
        connection.run(statement.sql, statement.params)
        budget -= 4 + (statement.params?.length ?? 0)
      }
      connection.run('COMMIT')
      write.resolve()
    } catch (error) {
      rollBack()
      write.reject(error)
    }
    writes.shift()
  }

  function rollBack(): void {
    try {
      connection.run('ROLLBACK')
    } catch {
      // SQLite has done it already, as it does when the disk is full
    }
  }

  function finishWrites(): void {
    if (isClosed) throw new Error('The database is closed.')
    while (writes.length > 0) advance(Infinity)
  }

  async function work(): Promise<void> {
    while (writes.length > 0) {
      await connection.breathe().catch(() => {}) // a broken connection fails the statement too
      advance(slice)
    }
  }

  return {
    query<Row>(sql: string, params?: readonly SQLValue[]): Row[] {
      finishWrites()
      return connection.run(sql, params) as Row[]
    },
    write: statements => new Promise((resolve, reject) => {
      if (isClosed) throw new Error('The database is closed.')
      if (writes.push({ statements, next: -1, resolve, reject }) === 1) void work()
    }),
    async close() {
      if (isClosed) return
      finishWrites()
      isClosed = true
      await connection.close()
    },
  }
}
