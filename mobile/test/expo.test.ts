// The parts of expoPhone that have logic of their own. Mocks replace the native modules.

import loadSQLite from 'sql.js/dist/sql-wasm-inline.js'
import { AppState, type AppStateStatus } from 'react-native'
import { expoPhone } from '../src/expo'
import { databaseOn } from '../src/expo/database'
import { runIn } from '../src/expo/memory'

const mockNetwork: { report?: (state: object) => void } = {}
jest.mock('expo-network', () => ({ addNetworkStateListener: (report: () => void) => Object.assign(mockNetwork, { report }) }))
jest.mock('expo-sqlite', () => ({}))
jest.mock('expo-notifications', () => ({}))
jest.mock('expo-image-manipulator', () => ({}))
jest.mock('expo-crypto', () => ({ getRandomValues: (bytes: Uint8Array) => bytes.fill(7) }))

const url = 'https://chat.example.com'
const insert = (n: number) => ({ sql: 'INSERT INTO numbers VALUES (?)', params: [n] })
const inserts = (count: number) => Array.from({ length: count }, (_, n) => insert(n))

/** slowDatabase returns a database whose writes advance only when the test calls breathe. */
async function slowDatabase() {
  const engine = new (await loadSQLite()).Database()
  const breaths: (() => void)[] = []
  const database = databaseOn({
    run: (sql, params) => runIn(engine, sql, params),
    breathe: () => new Promise<void>(resolve => breaths.push(resolve)),
    close: () => Promise.resolve(),
  })
  database.query('CREATE TABLE numbers (n INTEGER PRIMARY KEY)')
  const breathe = async () => {
    breaths.shift()?.()
    await new Promise(setImmediate)
  }
  return { database, breathe, count: () => runIn(engine, 'SELECT n FROM numbers').length }
}

test('a long write lets the screen work between its slices', async () => {
  const { database, breathe, count } = await slowDatabase()
  const written = database.write(inserts(60))
  const counts = [count()]
  for (let i = 0; i < 3; i++) counts.push(await breathe().then(count))
  await written
  expect(counts).toEqual([0, 25, 50, 60])
})

test('a query outlives the failure of the write that it interrupts', async () => {
  const { database, breathe } = await slowDatabase()
  const failing = database.write([...inserts(60), insert(0)])
  const next = database.write([insert(500)])
  await breathe()
  database.query('INSERT INTO numbers VALUES (1000)')
  await expect(failing).rejects.toThrow('UNIQUE')
  await next
  expect(database.query('SELECT n FROM numbers')).toEqual([{ n: 500 }, { n: 1000 }])
})

test('close finishes the waiting writes and refuses later ones', async () => {
  const { database, count } = await slowDatabase()
  await Promise.all([database.write(inserts(60)), database.close()])
  expect(count()).toBe(60)
  await expect(database.write([])).rejects.toThrow('closed')
  expect(() => database.query('SELECT 1')).toThrow('closed')
})

test.each(['chat.example.com', 'wss://chat.example.com', 'https://', undefined])('the url %s is refused', bad => {
  expect(() => expoPhone({ url: bad as string })).toThrow('url must be the http(s) address')
})

test('expoPhone gives Hermes random values', () => {
  Object.defineProperty(globalThis, 'crypto', { value: undefined, writable: true })
  expoPhone({ url })
  expect([...crypto.getRandomValues(new Uint8Array(2))]).toEqual([7, 7])
})

test('an inactive app stays in the foreground', () => {
  const changes: boolean[] = []
  const listen = jest.spyOn(AppState, 'addEventListener')
  expoPhone({ url }).lifecycle.onForeground(isInForeground => changes.push(isInForeground))
  const states: AppStateStatus[] = ['inactive', 'active', 'inactive', 'background', 'active']
  for (const state of states) listen.mock.lastCall?.[1](state)
  expect(changes).toEqual([false, true])
})

test('only a new network is reported', () => {
  const listener = jest.fn()
  expoPhone({ url }).lifecycle.onNetwork(listener)
  for (const type of ['WIFI', 'WIFI', 'NONE', 'WIFI', 'CELLULAR']) mockNetwork.report?.({ type, isConnected: type !== 'NONE' })
  expect(listener).toHaveBeenCalledTimes(3)
})
