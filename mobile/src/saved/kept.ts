import type { Database } from '../phone'

/** KeptStorage is the table kept as a Storage. A value is on the disk when setItem returns. */
export class KeptStorage implements Storage {
  #database: Database | undefined
  #keys: string[] | undefined
  // #values caches reads. Screens read at each render, and each query would first finish all waiting writes.
  readonly #values = new Map<string, string | null>()

  constructor(database: Database) {
    this.#database = database
  }

  get length(): number {
    return this.#allKeys().length
  }

  key(index: number): string | null {
    return this.#allKeys()[index] ?? null
  }

  getItem(key: string): string | null {
    let value = this.#values.get(key)
    if (value === undefined) {
      value = this.#database?.query<{ value: string }>('SELECT value FROM kept WHERE key = ?', [key])[0]?.value ?? null
      this.#values.set(key, value)
    }
    return value
  }

  setItem(key: string, value: string): void {
    if (!this.#database) throw new Error('The database of saved messages is closed.')
    this.#change('INSERT OR REPLACE INTO kept (key, value) VALUES (?, ?)', [key, value])
  }

  removeItem(key: string): void {
    this.#change('DELETE FROM kept WHERE key = ?', [key])
  }

  clear(): void {
    this.#change('DELETE FROM kept', [])
  }

  /** close makes the storage appear empty. setItem throws from now on. */
  close(): void {
    this.#database = this.#keys = undefined
    this.#values.clear()
  }

  #change(sql: string, params: string[]): void {
    this.#keys = undefined
    this.#values.clear()
    this.#database?.query(sql, params)
  }

  #allKeys(): string[] {
    return this.#keys ??= this.#database?.query<{ key: string }>('SELECT key FROM kept ORDER BY key').map(({ key }) => key) ?? []
  }
}
