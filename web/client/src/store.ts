import { deleteDatabase } from './parts/database.js'

/**
 * Store keeps values under keys that begin with a prefix. Where storage is forbidden or full, the app goes on without it.
 * failed is called for each value that could not be written.
 */
export class Store {
  readonly #storage: Storage | undefined

  constructor(storage: Storage | undefined, readonly prefix: string, readonly failed?: (error: unknown) => void) {
    this.#storage = storage ?? attempt(() => globalThis.localStorage)
  }

  /** isAvailable is false where the app has passed no storage and the platform has none, as in Node. */
  get isAvailable(): boolean {
    return typeof this.#storage?.getItem === 'function'
  }

  /** get returns undefined if there is no value. */
  get(key: string): unknown {
    return attempt(() => JSON.parse(this.#storage?.getItem(this.prefix + key) ?? 'null') as unknown) ?? undefined
  }

  /** isMissing reports whether a key has no value. A failed read says nothing, so it returns false. */
  isMissing(key: string): boolean {
    return attempt(() => !this.#storage?.getItem(this.prefix + key)) ?? false
  }

  set(key: string, value: unknown): void {
    attempt(() => { this.#storage?.setItem(this.prefix + key, JSON.stringify(value)) }, this.failed)
  }

  remove(key: string): void {
    attempt(() => { this.#storage?.removeItem(this.prefix + key) })
  }

  /** moveTo gives another store the values that it lacks, and removes them here. */
  moveTo(other: Store): void {
    for (const key of this.keys().filter(key => other.isMissing(key))) {
      other.set(key, this.get(key))
      if (!other.isMissing(key)) this.remove(key)
    }
  }

  /** clear also deletes the database of this name, which has the files of unsent messages. */
  clear(): void {
    attempt(() => { deleteDatabase(this.prefix) })
    for (const key of this.keys()) this.remove(key)
  }

  keys(): string[] {
    return attempt(() => {
      const storage = this.#storage
      const all = Array.from({ length: storage?.length ?? 0 }, (_, i) => storage?.key(i) ?? '')
      return all.filter(key => key.startsWith(this.prefix)).map(key => key.slice(this.prefix.length))
    }) ?? []
  }
}

function attempt<T>(use: () => T, failed?: (error: unknown) => void): T | undefined {
  try {
    return use()
  } catch (error) {
    failed?.(error)
    return undefined // private windows throw
  }
}
