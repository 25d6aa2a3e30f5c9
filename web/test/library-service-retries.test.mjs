// The retries of createService, in simulated time and without a node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createService } from '@madang/chat/server'
import { settle, simulateTime } from './contract/clock.mjs'

// Each of these functions is one way in which fetch fails.
const broken = (cause) => () => Promise.reject(new TypeError('fetch failed', { cause }))
const page = (status, text = 'A page', headers = []) => async () => ({ status, headers: new Map(headers), text: async () => text })
const problem = (status, code, more) => page(status, JSON.stringify({ code, title: code, ...more }))
const silent = () => new Promise(() => {})

const refused = { code: 'ECONNREFUSED', syscall: 'connect' }
const notRun = [
  broken(refused),
  broken({ errors: [refused, refused] }),
  broken({ code: 'UND_ERR_CONNECT_TIMEOUT' }),
  broken({ code: 'ECONNRESET', message: 'Client network socket disconnected before secure TLS connection was established' }),
  problem(503, 'no_quorum'),
  problem(429, 'rate_limited'),
  page(429),
]
const unknown = [broken({ code: 'ECONNRESET', syscall: 'read' }), broken(), problem(503, 'outcome_unknown'), page(502)]
const final = [broken({ code: 'CERT_HAS_EXPIRED' }), problem(403, 'forbidden'), problem(429, 'slow_mode', { retry_after: 1 }), problem(500, 'internal'), problem(503, 'storage_full'), problem(503, 'suspended', { retry_after: 1 }), page(301)]

// callDuring makes a call whose first requests fail. It returns the ms of each request and of the end, and the error's code.
async function callDuring(t, failures, name = 'room.put', params = { room: 'r' }) {
  const clock = simulateTime(0)
  const seen = { times: [] }
  t.mock.method(Math, 'random', () => 1)
  t.mock.method(globalThis, 'fetch', () => failures[seen.times.push(Date.now()) - 1]?.() ?? Promise.resolve({ ok: true, text: async () => '{}' }))
  void createService({ url: 'https://a.invalid', key: 'key' }).call(name, params)
    .then(() => 'none', ({ code }) => code)
    .then((code) => Object.assign(seen, { code, end: Date.now() }))
  await settle()
  await clock.wait(60_000)
  clock.restore()
  t.mock.restoreAll()
  return seen
}

for (const [name, params, isIdempotent] of [
  ['room.put', { room: 'r' }, true],
  ['mod.ban', { room: 'r', user: 'bob' }, true],
  ['history', { room: 'r' }, true],
  ['sync', { rooms: {} }, true],
  ['user.set', { user: 'bob', name: 'Bob' }, true],
  ['message.post', { room: 'r', cid: 'a' }, true],
  ['message.post', { room: 'r' }, false],
  ['room.create', {}, false],
  ['room.delete', { room: 'r' }, false],
  ['state.set', { room: 'r', key: 'k', data: 1, if_ver: 0 }, false],
  ['user.set', { user: 'bob', password: 'b', old_password: 'a' }, false],
]) {
  test(`${name} with ${JSON.stringify(params)} is retried only where that is safe`, async (t) => {
    for (const [failures, isRetried] of [[notRun, true], [unknown, isIdempotent], [final, false]]) {
      for (const [i, failure] of failures.entries()) {
        const { times, code } = await callDuring(t, [failure], name, params)
        assert.deepEqual([times.length, code === 'none'], [isRetried ? 2 : 1, isRetried], `failure ${i} ends with ${code}`)
      }
    }
  })
}

test('retries back off, and end after five', async (t) => {
  const seen = await callDuring(t, Array(9).fill(broken(refused)))
  assert.deepEqual(seen, { times: [0, 250, 750, 1750, 3750, 7750], code: 'offline', end: 7750 })
})

test('a retry waits for Retry-After, unless that outlasts the timeout', async (t) => {
  const seen = await callDuring(t, [page(429, 'Wait', [['Retry-After', '20']]), problem(429, 'rate_limited', { retry_after: 20 })])
  assert.deepEqual(seen, { times: [0, 20_250], code: 'rate_limited', end: 20_250 })
})

test('the timeout covers all attempts', async (t) => {
  const seen = await callDuring(t, [problem(503, 'no_quorum', { retry_after: 5 }), silent])
  assert.deepEqual(seen, { times: [0, 5250], code: 'offline', end: 30_000 })
})

test('an unknown outcome outlasts a later refusal', async (t) => {
  const { code } = await callDuring(t, [problem(503, 'outcome_unknown'), problem(429, 'rate_limited', { retry_after: 60 })])
  assert.equal(code, 'outcome_unknown')
})
