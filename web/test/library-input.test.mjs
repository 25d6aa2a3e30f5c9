// Nothing that the client library is given may stop it: no argument, stored item, topic or payload.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import fc from 'fast-check'
import mqtt from 'mqtt'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, until } from './until.mjs'

let node
before(async () => { node = await start({ set: ['limits.packet=1MiB'] }) })
after(() => node.stop())

const seed = Number(process.env.MADANG_SEED ?? 1)
const own = ['cid', 'room', 'type', 'at', 'payload', 'follows', 'seq', 'problem', 'refused']
const name = fc.oneof(fc.string({ unit: 'binary', maxLength: 6 }), fc.constantFrom('', '+', '#', 'c#', 'a/b', 'a+b@example.com', '\0', '\ud800', 'x'.repeat(70_000)))
const anything = fc.oneof(name, fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(undefined, NaN, Infinity, -1, 1n))

// A wrong call may throw or fail. Nothing else may happen.
const calls = [
  (chat, _, a) => chat.room(a).send('x'),
  (chat, _, a) => chat.room(a).open(),
  (chat, _, a) => { chat.room(a).close() },
  (chat, _, a) => chat.direct(a).post('x'),
  (chat, _, a) => { chat.room(a).startTyping() },
  (chat, _, a, b) => chat.call(a, b),
  (_, room, a) => room.send(a),
  (_, room, a, b) => room.send({ type: a, data: b }),
  (_, room, a, b) => room.post({ type: 'note', data: a, cid: b }),
  (_, room, a, b) => room.send({ data: { text: 'x' }, mentions: a, replyTo: b, ttl: b }),
  (_, room, a, b) => { room.react(room.messages.at(-1), a, b) },
  (_, room, a) => { room.edit(room.messages.at(-1), a) },
  (_, room, a, b) => room.setLive(a, b),
  (_, room, a, b) => room.setState(a, b),
  (_, room, a) => { room.markRead(a) },
]

// shared connects ann with a client of her own app. packets collects what it receives.
async function shared(t, storage) {
  const client = await mqtt.connectAsync(node.mqtt, { username: 'ann', password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  const packets = []
  client.on('message', (topic, payload) => { packets.push([topic, String(payload)]) })
  const chat = connect({ mqtt: client, storage })
  const problems = []
  chat.on('problem', ({ title }) => { problems.push(title) })
  const close = async () => {
    await chat.close()
    await client.endAsync()
  }
  t.after(close)
  await until(() => chat.status === 'online', chat)
  return { chat, client, packets, problems, close }
}

// checkAlive sends a message, and compares what the room shows with its log.
async function checkAlive({ chat, client, problems }, room) {
  const { seq } = await room.post('alive')
  await until(() => room.messages.some((message) => message.seq === seq && message.status === 'sent'), room)
  const stored = room.messages.filter((message) => message.seq)
  const { messages } = await chat.call('history', { room: room.id, limit: 1000, after: stored[0].seq - 1 })
  assert.deepEqual(stored.map(({ seq, type }) => [seq, type]), messages.map(({ seq, type }) => [seq, type]))
  assert.ok(client.connected)
  assert.ok(Number.isInteger(chat.unread) && Number.isInteger(room.readUntil) && Number.isInteger(room.online))
  for (const { name, last } of chat.rooms) assert.ok(typeof name === 'string' && typeof (last?.text ?? '') === 'string')
  assert.deepEqual(problems.filter((title) => title.includes('was left out')), [], 'the library has thrown')
}

test('no argument stops a chat', async (t) => {
  const app = await shared(t, memory())
  const room = await app.chat.create('arguments', { kind: 'private' })
  await room.open()
  await fc.assert(fc.asyncProperty(fc.array(fc.tuple(fc.constantFrom(...calls), anything, anything), { minLength: 5 }), async (steps) => {
    await Promise.allSettled(steps.map(async ([call, a, b]) => call(app.chat, room, a, b)))
    await checkAlive(app, room)
  }), { seed, numRuns: 40, endOnFailure: true })
})

test('no packet stops a chat, or appears as a message', async (t) => {
  const [app, bob] = await Promise.all([shared(t, memory()), openChat(t, node, 'bob')])
  const room = await app.chat.create('packets', { kind: 'public' })
  const same = bob.room(room.id)
  await Promise.all([room.open(), same.join(), same.open()])
  await same.setState('key', 1)
  same.setLive('place', 1)
  same.react(await same.post({ data: { text: 'hi' }, mentions: ['ann'] }), '👍', true)
  same.markRead()
  room.markRead()
  const kinds = ['msg/text', 'msg/reaction', 'head', 'meta', 'presence', 'occupancy', 'receipts', 'state/key', 'place/bob', 'inbox', 'reply', 'me/rooms']
  await until(() => kinds.every((kind) => app.packets.some(([topic]) => topic.endsWith(kind))))
  const real = fc.constantFrom(...app.packets)
  const future = (payload) => payload.replace(/"seq":\d+/, '"seq":1000000')
  const wrongType = fc.constantFrom(null, true, [], [null], { user: 1 }, -0.5)
  const packet = fc.oneof(
    fc.tuple(fc.array(name).map((levels) => `chat/${levels.join('/')}`), fc.json()),
    fc.tuple(real, fc.oneof(fc.string(), fc.json())).map(([[topic], payload]) => [topic, payload]),
    fc.tuple(real, fc.constantFrom('other/$1', 'chat/$1/more', '$1')).map(([[topic, payload], form]) => [topic.replace(/^chat\/(.*)/, form), future(payload)]),
    real.filter(([topic]) => topic.includes('/msg/')).map(([topic, payload]) => [topic, future(payload).replace('"packets"', '"other"')]),
    fc.tuple(real, fc.nat(), wrongType).map(([[topic, payload], n, wrong]) => {
      const value = JSON.parse(payload || '{}')
      const fields = Object.keys(value)
      return [topic, JSON.stringify({ ...value, [fields[n % fields.length]]: wrong })]
    }),
  )
  await fc.assert(fc.asyncProperty(fc.array(packet, { minLength: 20, maxLength: 40 }), fc.jsonValue(), async (packets, data) => {
    for (const [topic, payload] of packets) app.client.emit('message', topic, Buffer.from(payload))
    await same.post({ type: 'note', data }).catch(() => {}) // the broker refuses some
    await checkAlive(app, room)
  }), { seed, numRuns: 60, endOnFailure: true })
})

test('no stored item stops a chat', async (t) => {
  const first = await shared(t, memory())
  await first.chat.create('items', { kind: 'private' })
  const item = fc.oneof(fc.string(), fc.json(), fc.tuple(fc.constantFrom(...own), fc.oneof(name, fc.jsonValue())))
  await fc.assert(fc.asyncProperty(fc.array(item, { minLength: 5 }), fc.uuid(), async (items, run) => {
    const storage = memory()
    for (const [i, item] of items.entries()) {
      const cid = `${run}-${i}`
      const good = { cid, room: 'items', type: 'text', at: Date.now(), payload: JSON.stringify({ cid, data: { text: 'kept' } }) }
      storage.setItem(`madang::chat:ann:out:${cid}`, typeof item === 'string' ? item : JSON.stringify({ ...good, [item[0]]: item[1] }))
    }
    const payload = JSON.stringify({ cid: run, data: { text: run } })
    storage.setItem(`madang::chat:ann:out:${run}`, JSON.stringify({ cid: run, room: 'items', type: 'text', at: Date.now(), payload }))
    const app = await shared(t, storage)
    const room = app.chat.room('items')
    await room.open()
    await checkAlive(app, room)
    assert.ok(room.messages.some(({ data, status }) => data?.text === run && status === 'sent'), 'the sound item is sent')
    await app.close()
  }), { seed, numRuns: 15, endOnFailure: true })
})

test('a name with a wildcard and a message above the packet size are refused with their reasons, also after a reload', async (t) => {
  const storage = memory()
  const chat = await openChat(t, node, 'cat', { storage })
  await assert.rejects(chat.direct('bob+work@example.com').post('hi'), { code: 'bad_payload', message: /bob\+work@example\.com.* is not a name/ })
  await assert.rejects(chat.room('big').post('가'.repeat(400_000)), { code: 'too_large' })
  assert.equal(chat.room('c#').send('x').status, 'refused')
  await chat.close()
  const again = await openChat(t, node, 'cat', { storage })
  assert.equal(again.room('c#').messages[0].problem.code, 'bad_payload')
  assert.equal((await again.direct('bob').post('hi')).status, 'sent')
})

test('a login says what is wrong with it', async (t) => {
  const problemOf = async (login) => {
    const chat = connect({ url: node.url, login })
    t.after(() => chat.close())
    return (await new Promise((resolve) => { chat.on('problem', resolve) })).title
  }
  const { token } = await logIn(node.url, 'dan', 'x')
  assert.match(await problemOf(async () => token), /must return \{ user, token, expires_at \}/)
  assert.match(await problemOf(() => logIn('http://127.0.0.1:1', 'dan', 'x')), /127\.0\.0\.1:1 cannot be reached/)
  const chat = await openChat(t, node, '', { login: async () => ({ token }) })
  assert.equal(chat.me.id, 'dan')
})
