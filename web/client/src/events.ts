import type { Events } from './types/index.js'

const frame = 16 // ms

/** markOpaque tags a class whose objects an app gets. Private fields throw behind a Proxy, and Vue wraps no object with a tag. */
export function markOpaque(prototype: object): void {
  Object.defineProperty(prototype, Symbol.toStringTag, { value: 'Madang' })
}

/** Emitter calls the listeners of events. A listener that throws does not stop the others. */
export class Emitter<T extends { change: void } = { change: void }> implements Events<T> {
  readonly #listeners = new Map<keyof T, Set<(value: any) => void>>()
  #isPlanned = false

  on<K extends keyof T>(event: K, listener: (value: T[K]) => void): () => void {
    const listeners = this.#listeners.get(event) ?? new Set()
    this.#listeners.set(event, listeners)
    listeners.add(listener)
    return () => {
      listeners.delete(listener)
    }
  }

  /** changed emits one change for all calls of a frame. It uses a timer, because hidden pages get no frames. */
  changed(): void {
    if (this.#isPlanned) return
    this.#isPlanned = true
    setTimeout(() => {
      this.#isPlanned = false
      this.emit('change')
    }, frame)
  }

  protected get hasListeners(): boolean {
    return (this.#listeners.get('change')?.size ?? 0) > 0
  }

  protected emit<K extends keyof T>(event: K, value?: T[K]): void {
    for (const listener of [...this.#listeners.get(event) ?? []]) {
      try {
        listener(value)
      } catch (error) {
        setTimeout(() => { throw error }) // reported as an uncaught error, like that of a DOM listener
      }
    }
  }
}

markOpaque(Emitter.prototype)
