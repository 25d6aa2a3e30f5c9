// What a viewer has typed, and when they last sent a message. It outlives the field, which a replay removes.
import { signal } from '@preact/signals'
import { keepInTab, keptInTab } from '../../ui/memory'

export class Draft {
  readonly text = signal('')
  readonly sentAt = signal(0) // node time in ms; slow mode counts from it, also after a reload
  readonly #key: string
  #isForgotten = false

  constructor(
    readonly room: string,
    readonly user: string,
  ) {
    this.#key = `live:sent:${user}`
    const [at, sentTo] = keptInTab(this.#key)?.split(' ') ?? []
    if (sentTo === room) this.sentAt.value = Number(at) || 0
  }

  sent(at: number): void {
    this.sentAt.value = at
    if (!this.#isForgotten) keepInTab(this.#key, `${at} ${this.room}`)
  }

  // restore appends a refused message, so that neither it nor a newer text is lost.
  restore(text: string): void {
    this.text.value = `${this.text.value} ${text}`.trimStart()
  }

  // forget removes the user's id from the browser's storage.
  forget(): void {
    this.#isForgotten = true
    keepInTab(this.#key, null)
  }
}
