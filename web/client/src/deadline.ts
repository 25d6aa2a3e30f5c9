import { browser } from './globals.js'
import { ChatError } from './problem.js'
import { Alarm } from './time.js'

/** longestWait is the time in ms that the library gives a function of the app or the browser. */
export const longestWait = 30_000

/** inTime fails if a result takes too long, or when the signal ends the wait. source names where the result must come from. */
export function inTime<T>(source: string, result: T | Promise<T>, signal?: AbortSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const giveUp = () => {
      alarm.set(Infinity)
      reject(new ChatError('offline', `${source} has not responded in time. Try again.`))
    }
    const alarm = new Alarm(giveUp)
    alarm.set(longestWait)
    signal?.addEventListener('abort', giveUp)
    void Promise.resolve(result)
      .then(resolve, reject)
      .finally(() => {
        alarm.set(Infinity)
      })
  })
}

/** onNetworkReturn calls a listener when a browser is online again, until its result is called. */
export function onNetworkReturn(listener: () => void): () => void {
  browser.window?.addEventListener?.('online', listener)
  return () => browser.window?.removeEventListener?.('online', listener)
}
