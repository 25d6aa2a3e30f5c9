// Waits that get no response, in simulated time.
import assert from 'node:assert/strict'
import { Blob, Buffer } from 'node:buffer'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { request } from '../../dist/files/request.js'
import { HttpSocket } from '../../dist/http-socket.js'
import { Database, keepTrying, loadPart } from '../../dist/parts/index.js'

const { Event, EventTarget, Response } = globalThis
Object.assign(globalThis, { window: new EventTarget(), document: {}, indexedDB: { open: () => ({}) } })
const goOnline = () => globalThis.window.dispatchEvent(new Event('online'))

// simulate returns the requests of fetch, which the test responds to, and a function that lets time pass.
function simulate(t) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'] })
  t.mock.method(performance, 'now', () => Date.now())
  const requests = []
  t.mock.method(globalThis, 'fetch', (_, { body, signal }) => new Promise((resolve, reject) => {
    signal?.addEventListener('abort', () => reject(signal.reason))
    const respond = (text, status = 200) => resolve(new Response(text, { status, headers: { 'Content-Type': 'application/mqtt' } }))
    requests.push({ verb: body instanceof Uint8Array && Buffer.from(body).toString('latin1', 0, 4), at: Date.now(), signal, respond })
  }))
  async function pass(ms) {
    await settle()
    for (let passed = 0; passed < ms; passed += 10) {
      t.mock.timers.tick(10)
      await settle()
    }
  }
  const all = (verb) => requests.filter((made) => made.verb === verb)
  async function respond(verb, ...response) {
    await settle()
    all(verb).at(-1).respond(...response)
    await settle()
  }
  return { pass, all, respond, secondsOf: (verb) => all(verb).map(({ at }) => Math.round(at / 1000)) }
}

async function openSocket({ respond, pass }, openingMs = 0) {
  const socket = new HttpSocket('http://127.0.0.1:1')
  await pass(openingMs)
  await respond('open', 'id')
  await respond('read', 'connack')
  return socket
}

test('a late send is replaced after a second, and then after twice the time', async (t) => {
  const net = simulate(t)
  const socket = await openSocket(net)
  socket.send(new Uint8Array(2))
  await net.pass(8000)
  assert.deepEqual(net.secondsOf('send'), [0, 1, 3, 7])
  assert.deepEqual(net.all('send').map(({ signal }) => signal.aborted), [true, true, true, false])
  await net.respond('send', '2')
  assert.equal(socket.bufferedAmount, 0)
})

test('a read is late only once the node has taken a ping, or after the time for which a node holds it', async (t) => {
  const net = simulate(t)
  const socket = await openSocket(net)
  await net.pass(10_000)
  socket.expectResponse()
  socket.send(new Uint8Array(2))
  await net.pass(900)
  await net.respond('send', '2')
  await net.pass(1100)
  assert.deepEqual(net.secondsOf('read'), [0, 0, 12])
  await net.respond('read', 'pong')
  await net.pass(30_000)
  assert.deepEqual(net.secondsOf('read'), [0, 0, 12, 12, 41])
})

test('a busy node gets no repeat of an opening in its queue, and a frozen one after 7 s', async (t) => {
  const net = simulate(t)
  const socket = new HttpSocket('http://127.0.0.1:1')
  await net.pass(13_000)
  await net.respond('open', '', 503)
  await net.pass(40_000)
  assert.deepEqual(net.secondsOf('open'), [0, 7])
  assert.equal(socket.retryAfter, 2)
})

test('a slow node gets four round trips', async (t) => {
  const net = simulate(t)
  const socket = await openSocket(net, 3000)
  socket.send(new Uint8Array(2))
  await net.pass(13_000)
  assert.deepEqual(net.secondsOf('send'), [3, 15])
})

const upload = () => request({ method: 'PUT', url: 'http://127.0.0.1:1', token: '', body: new Blob([]), isPart: true })
const waits = {
  'an import': () => loadPart(() => new Promise(() => {})),
  'an upload': upload,
  IndexedDB: () => Database.once('silent', 'rows', (store) => store.count()),
}
for (const [name, wait] of Object.entries(waits)) {
  test(`the wait for ${name} fails after 30 s`, async (t) => {
    const { pass } = simulate(t)
    let failedAt
    wait().catch(() => { failedAt = Date.now() })
    await pass(31_000)
    assert.equal(failedAt, 30_000)
  })
}

test('the return of the network ends an upload, and the pause between two loads', async (t) => {
  const { pass } = simulate(t)
  const ended = assert.rejects(upload(), { code: 'offline' })
  const attempts = []
  const stop = keepTrying(async () => {
    attempts.push(Date.now())
    throw new Error('offline')
  }, assert.fail)
  await pass(4000)
  goOnline()
  await ended
  stop()
  await pass(20_000)
  assert.deepEqual(attempts, [0, 1000, 3000, 4000])
})
