// The traffic, the writes and the memory of an app on the Swift or the Dart SDK. sdk/DESIGN.md has the figures.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logIn, request } from '@madang/chat'
import { startProxy } from '../proxy.mjs'
import { shows, until } from '../until.mjs'
import { launch, startNode } from './app.mjs'

const text = 'Shall we meet at the station at half past six?'
const unlimited = ['', 'room_', 'address_'].flatMap((scope) => ['messages', 'bytes'].map((unit) => `limits.${scope}${unit}_per_second=0`))

async function startBob(t) {
  const node = await startNode(t, { set: unlimited })
  const { token } = await logIn(node.url, 'bob', 'x')
  const post = (path, body) => request(node.url, `/api/v1${path}`, { token, body })
  const say = (room, payload, count = 1) => post('/publish/bulk', Array(count).fill({ topic: `chat/rooms/${room}/send`, payload }))
  return { node, say, create: (room) => post('/rooms', { room, name: `The ${room}`, members: ['ann'] }) }
}

test('among 500 rooms, a return and a new message take under 10 kB', async (t) => {
  const { node, say, create } = await startBob(t)
  const expectLittle = (what, bytes) => {
    t.diagnostic(`${what}: ${bytes} bytes`)
    assert.ok(bytes < 10_000, `${what}: ${bytes} bytes`)
  }
  for (let n = 1; n <= 500; n++) {
    await create(`room-${n}`)
    await say(`room-${n}`, text, n <= 4 ? 50 : 1)
  }
  for (let i = 0; i < 3; i++) await say('room-500', text, 74)
  const proxy = await startProxy(t, node)
  let ann = launch(t, proxy.url)
  const pause = async () => {
    await ann.do('pause')
    await until(async () => (await (await fetch(`${node.ops}/cluster`)).json()).nodes[0].connections === 0)
  }
  await ann.do('logIn', 'ann')
  await ann.resume()
  await pause()
  t.diagnostic(`first connect: ${proxy.bytes} bytes`)

  // These rooms are the oldest, so the store has none of their messages.
  for (const [what, changed] of [['reconnect', [1, 2]], ['new process', [3, 4]]]) {
    const before = proxy.bytes
    for (const n of changed) await say(`room-${n}`, `${text} before the ${what}`)
    if (what === 'new process') {
      await ann.kill()
      ann = launch(t, proxy.url, { dir: ann.dir })
    }
    await ann.resume()
    await shows(() => ann.countSaved(what), 4) // The store has each message and its preview.
    await pause()
    expectLittle(what, proxy.bytes - before)
    await ann.shows('rooms', [500, 51, 51], (rows) => [rows.length, rows[0].unread, rows[1].unread])
  }

  await ann.do('open', 'room-500')
  await ann.resume()
  await ann.shows('isCurrent', true)
  for (let page = 0; page < 4; page++) await ann.do('loadOlder')
  assert.equal((await ann.do('texts')).length, 223)
  await pause()
  await ann.resume()
  const before = await ann.do('written')
  await say('room-500', `${text} at last`)
  await shows(() => ann.countSaved('at last'), 2)
  await ann.do('read', `${text} at last`)
  await ann.shows('rooms', true, ([row]) => row.read === row.head)
  await pause()
  expectLittle('saved for a message and its read mark', await ann.do('written') - before)
})

test('memory is level over 100,000 messages', async (t) => {
  const { node, say, create } = await startBob(t)
  await create('busy')
  const ann = await launch(t, node.url).enter('ann', 'busy')
  const megabytes = []
  for (let sent = 100; sent <= 100_000; sent += 100) {
    await say('busy', text, 100)
    if (sent % 500 === 0) await ann.shows('newest', sent, (entry) => entry?.n)
    if (sent % 10_000 === 0) megabytes.push(ann.megabytes())
  }
  t.diagnostic(`resident MB after each 10,000: ${megabytes.join(' ')}`)
  assert.equal((await ann.do('texts')).length, 1000)
  const growth = Math.min(...megabytes.slice(-3)) - Math.max(...megabytes.slice(0, 3))
  assert.ok(growth <= 3, `the memory has grown by ${growth} MB`)
})
