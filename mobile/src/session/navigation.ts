import type { PushList } from '../phone'

/** Tap is the id of a room, or a list. */
type Tap = string | { list: PushList }

/** Navigation connects notifications and screens: it knows the shown room, and passes on taps. */
export class Navigation {
  #shown: { room: string }[] = [] // a navigator keeps the lower screens of its stack mounted
  #tapped: Tap | undefined
  readonly #listeners = new Set<(tap: Tap) => void>()

  shownRoom(): string | undefined {
    return this.#shown.at(-1)?.room
  }

  /** show returns a function that ends the showing. */
  show(room: string): () => void {
    const entry = { room }
    this.#shown.push(entry)
    return () => { this.#shown = this.#shown.filter(other => other !== entry) }
  }

  /** open passes a tap to the listeners, or keeps it for the first one. */
  open(tap: Tap): void {
    this.#tapped = this.#listeners.size > 0 ? undefined : tap
    for (const listener of this.#listeners) listener(tap)
  }

  onTap(listener: (tap: Tap) => void): () => void {
    this.#listeners.add(listener)
    if (this.#tapped !== undefined) this.open(this.#tapped)
    return () => { this.#listeners.delete(listener) }
  }

  /** dropTap discards a waiting tap, which the next user must not get. */
  dropTap(): void {
    this.#tapped = undefined
  }
}
