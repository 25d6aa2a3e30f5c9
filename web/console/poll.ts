// Loads what a screen shows, again every 5 s while the page is visible.
import { hasCode } from '@madang/chat/api'
import { batch, signal } from '@preact/signals'

const interval = 5000
const staleAfter = 3 * interval

// After these refusals the last answer is wrong, and not only old.
const finalCodes = ['not_found', 'forbidden', 'not_member', 'banned', 'bad_payload', 'unsupported']

// Source loads the data. It gets its last answer, if there is one.
export type Source<T> = (last: T | undefined) => Promise<T>

export class Poll<T> {
  readonly data = signal<T | undefined>(undefined)
  readonly error = signal<unknown>(undefined)
  readonly loadedAt = signal(0)
  readonly isStale = signal(false)
  private source: Source<T> | undefined
  private isNewSource = false
  private timer = 0
  private turn = 0 // an answer counts only if no newer request has begun

  // start loads from a source. The data of the last source stays until the answer comes, so that a list does not flicker.
  start(source: Source<T>): void {
    this.source = source
    this.isNewSource = true
    this.reload()
  }

  stop(): void {
    this.source = undefined
    this.turn++
    clearTimeout(this.timer)
  }

  reload(): void {
    clearTimeout(this.timer)
    if (!this.source || document.hidden) return
    if (this.data.peek() !== undefined && Date.now() - this.loadedAt.peek() > staleAfter) this.isStale.value = true
    void this.load(this.source, ++this.turn)
  }

  private async load(source: Source<T>, turn: number): Promise<void> {
    let data = this.isNewSource ? undefined : this.data.peek()
    let error: unknown
    try {
      data = await source(data)
    } catch (thrown) {
      error = thrown
      if (hasCode(thrown, ...finalCodes)) data = undefined
    }
    if (turn !== this.turn) return
    this.isNewSource = false
    batch(() => {
      this.data.value = data
      this.error.value = error
      this.isStale.value = error !== undefined && data !== undefined
      if (error === undefined) this.loadedAt.value = Date.now()
    })
    this.timer = window.setTimeout(() => { this.reload() }, interval)
  }
}

type AnyPoll = Pick<Poll<unknown>, 'error' | 'loadedAt' | 'isStale' | 'reload'>

// Polls has the polls of the open screen.
export class Polls {
  readonly all = signal<readonly AnyPoll[]>([])

  // add returns the function that removes the poll.
  add(poll: AnyPoll): () => void {
    this.all.value = [...this.all.peek(), poll]
    return () => { this.all.value = this.all.peek().filter(other => other !== poll) }
  }

  readonly reload = (): void => {
    for (const poll of this.all.peek()) poll.reload()
  }
}
