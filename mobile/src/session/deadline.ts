import { ChatError } from '@madang/chat'

const patience = 20_000 // The app's function login and the phone's stores get this many ms.

/** inTime fails if an answer takes too long. source names where it must come from. */
export function inTime<T>(source: string, answer: Promise<T>, code: 'offline' | 'storage' = 'offline'): Promise<T> {
  const remedy = code === 'offline' ? 'Check the network and try again.' : 'Restart the app.'
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => {
      reject(new ChatError(code, `${source} does not answer. ${remedy}`))
    }, patience)
    void answer.then(resolve, reject).finally(() => {
      clearTimeout(timer)
    })
  })
}
