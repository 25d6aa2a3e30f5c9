import { asError, isTemporary } from './problem.js'
import { pause } from './time.js'

/** repeat makes a call that is safe to repeat, until it has a final answer. */
export async function repeat<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call()
    } catch (thrown) {
      const error = asError(thrown)
      if (!isTemporary(error)) throw error
      await pause((error.retryAfter ?? 1) * 1000)
    }
  }
}
