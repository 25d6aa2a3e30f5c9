// The pauses of the search for a healthy node, and the order of referred addresses.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { Addresses } from '../../dist/addresses.js'
import { Failover } from '../../dist/failover.js'

test('searches back off, also across connections, and start afresh after a calm time', async (t) => {
  let second = 0
  t.mock.timers.enable({ apis: ['setTimeout'] })
  t.mock.method(performance, 'now', () => second * 1000)
  t.mock.method(Math, 'random', () => 1)
  const [failover, searches] = [new Failover(), []]
  failover.search = () => {
    searches.push(second)
    return { result: Promise.reject(new Error('no node is healthy')), stop() {} }
  }
  for (const [isBehind, end] of [[true, 100], [false, 110], [true, 150], [false, 300], [true, 310]]) {
    failover.setBehind(isBehind)
    while (second < end) {
      second++
      t.mock.timers.tick(1000)
      await settle()
    }
  }
  assert.deepEqual(searches, [5, 13, 27, 53, 85, 142, 305])
})

test('a reference puts one address first, and never leaves TLS', () => {
  const addresses = new Addresses({ url: 'https://a' })
  addresses.refer('ws://plain/mqtt b:8883 wss://b/mqtt wss://c/mqtt')
  assert.deepEqual(addresses.all, ['https://b', 'https://a', 'https://c'])
  assert.equal(addresses.isTrusted('https://b'), false)
  addresses.use('https://a')
  assert.deepEqual(addresses.all, ['https://a'])
})
