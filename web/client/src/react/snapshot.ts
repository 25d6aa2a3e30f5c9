// The library changes its objects in place. React needs values that never change, and a new identity after each change.
import { useCallback, useSyncExternalStore } from 'react'
import type { Events } from '../index.js'

/** Source is an object of the library with the event change. */
type Source = Events<{ change: void }>

/** Getters build their values anew at most this deep, as in room.last.from. Deeper values keep their identity. */
const comparedDepth = 3

const trackers = new WeakMap<object, Tracker<object>>()

/** Tracker makes the snapshots of one object. A snapshot takes each field at its first read, since some getters start a call. */
class Tracker<T extends object> {
  readonly #methods = new Map<PropertyKey, unknown>()
  #fields = new Map<PropertyKey, unknown>() // those that were read from the newest snapshot
  #snapshot: T

  constructor(readonly source: T) {
    this.#snapshot = this.#take()
  }

  /** current returns the last snapshot, or a new one if a field that was read from it has changed. */
  current(): T {
    for (const [name, value] of this.#fields) {
      if (isSame(value, Reflect.get(this.source, name), comparedDepth)) continue
      this.#fields = new Map()
      this.#snapshot = this.#take()
      break
    }
    return this.#snapshot
  }

  #take(): T {
    const fields = this.#fields
    return new Proxy({} as T, {
      get: (_, name) => this.#read(fields, name),
      has: (_, name) => name in this.source,
    })
  }

  #read(fields: Map<PropertyKey, unknown>, name: PropertyKey): unknown {
    if (fields.has(name)) return fields.get(name)
    const value: unknown = Reflect.get(this.source, name)
    if (typeof value === 'function') {
      if (!this.#methods.has(name)) this.#methods.set(name, value.bind(this.source))
      return this.#methods.get(name)
    }
    fields.set(name, value instanceof Map ? new Map(value) : value) // the library changes its maps in place
    return fields.get(name)
  }
}

/** isSame compares maps, arrays and plain objects by their content, and all other values by identity. */
function isSame(one: unknown, other: unknown, depth: number): boolean {
  if (Object.is(one, other)) return true
  if (depth === 0) return false
  const ones = entriesOf(one)
  const others = entriesOf(other)
  if (!ones || ones.length !== others?.length) return false
  return ones.every(([key, value], i) => key === others[i]?.[0] && isSame(value, others[i]?.[1], depth - 1))
}

function entriesOf(value: unknown): [unknown, unknown][] | undefined {
  if (value instanceof Map || Array.isArray(value)) return [...value.entries()]
  const isPlain = typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype
  return isPlain ? Object.entries(value) : undefined
}

/** snapshotOf returns the present snapshot of an object. All components share it. */
export function snapshotOf<T extends object>(source: T): T {
  const tracker = trackers.get(source) ?? new Tracker(source)
  trackers.set(source, tracker)
  return tracker.current() as T
}

/** useChanges returns what read returns, and renders again when that differs after a change of the source. */
export function useChanges<T>(source: Source, read: () => T): T {
  const subscribe = useCallback((changed: () => void) => source.on('change', changed), [source])
  return useSyncExternalStore(subscribe, read, read)
}

/**
 * useSnapshot follows an object of the library, such as chat.settings or room.memberList. Its result has the same fields and
 * methods. The result is replaced when a field that was read has changed, and the methods keep their identity.
 */
export function useSnapshot<T extends Source>(source: T): T {
  return useChanges(source, () => snapshotOf(source))
}
