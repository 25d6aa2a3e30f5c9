import { inTime, longestWait } from './deadline.js'
import { endsLogin } from './problem.js'

/** Round is shared by all calls that are waiting for the same result. The first one that finishes settles it. */
class Round<T> {
  settledAt: number | undefined
  readonly outcome: Promise<T>
  #resolve: (result: Promise<T>) => void = () => {}

  constructor() {
    this.outcome = new Promise(resolve => {
      this.#resolve = resolve
    })
  }

  settle(result: Promise<T>): void {
    this.settledAt ??= Date.now()
    this.#resolve(result)
  }
}

/**
 * RetriedCall waits for a token callback. Each wait times out, so that a callback that hangs is called again.
 * The result of a call that has timed out still ends the next wait, so that a slow callback connects too.
 */
export class RetriedCall<T> {
  #round: Round<T> | undefined

  /** onLateResult runs when a result arrives that nobody is waiting for. */
  constructor(
    readonly source: string,
    readonly onLateResult: () => void,
  ) {}

  async run(callback: () => T | Promise<T>, signal: AbortSignal): Promise<T> {
    // The token in an older result may have expired, and its refusal would log the user out.
    if (Date.now() - (this.#round?.settledAt ?? Infinity) > longestWait) this.discard()
    const round = (this.#round ??= new Round<T>())
    let isLate = false
    if (round.settledAt === undefined) {
      const result = Promise.resolve(callback())
      const settle = () => {
        const isNews = isLate && this.#round === round
        round.settle(result)
        if (isNews) this.onLateResult()
      }
      result.then(settle, (error: unknown) => {
        if (!isLate || endsLogin(error)) settle() // A late network error must not end the wait for a newer call.
      })
    }
    try {
      return await inTime(this.source, round.outcome, signal)
    } finally {
      isLate = true
      if (round.settledAt !== undefined && this.#round === round) this.discard()
    }
  }

  /** discard ignores the results of all calls so far. */
  discard(): void {
    this.#round = undefined
  }
}
