import assert from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'

// until waits for a condition, which it checks at each change of a chat or room and now and then without one.
export async function until(holds, source, limit = 60_000) {
  const end = Date.now() + limit
  while (!await holds()) {
    if (Date.now() > end) throw new Error(`after ${limit} ms this is still false: ${holds}`)
    await new Promise((resolve) => {
      const timer = setTimeout(done, 200)
      const off = source?.on('change', done)
      function done() {
        clearTimeout(timer)
        off?.()
        resolve()
      }
    })
  }
}

// shows waits until read returns what is wanted. It fails with the difference.
export async function shows(read, wanted, source, limit = 30_000) {
  await until(async () => isDeepStrictEqual(await read(), wanted), source, limit).catch(async (error) => {
    assert.deepEqual(await read(), wanted)
    throw error
  })
}

// memory returns a Storage, as browsers have it.
export function memory() {
  const values = new Map()
  return {
    get length() { return values.size },
    key: (i) => [...values.keys()][i] ?? null,
    getItem: (key) => values.get(key) ?? null,
    setItem: (key, value) => { values.set(key, String(value)) },
    removeItem: (key) => { values.delete(key) },
  }
}

// userKeys returns the keys of a storage that belong to users. The addresses of the nodes belong to none.
export const userKeys = (storage) => Array.from({ length: storage.length }, (_, i) => storage.key(i)).filter((key) => key !== 'madang:addresses')
