import type { Events } from './types.js'

/** Emitter calls the listeners of events. A listener that throws does not stop the others. */
export class Emitter<T extends { change: void }> implements Events<T> {
  readonly #listeners = new Map<keyof T, Set<(value: any) => void>>()
  #planned = false

  on<K extends keyof T>(event: K, listener: (value: T[K]) => void): () => void {
    const listeners = this.#listeners.get(event) ?? new Set()
    this.#listeners.set(event, listeners)
    listeners.add(listener)
    return () => { listeners.delete(listener) }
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

  /** notify emits one change for all calls of a frame. Hidden pages get no frames, but their title shows the unread count. */
  notify(): void {
    if (this.#planned) return
    this.#planned = true
    setTimeout(() => {
      this.#planned = false
      this.emit('change')
    }, 16)
  }
}

export const pause = (ms: number): Promise<void> => new Promise(resolve => { setTimeout(resolve, ms) })
