// Nothing that the client library is given may stop it: no argument, stored item, topic or payload.
import assert from 'node:assert/strict'
import { Blob, Buffer } from 'node:buffer'
import { after, before, test } from 'node:test'
import { connect, logIn, logOut } from '@madang/chat'
import * as fc from 'fast-check'
import mqtt from 'mqtt'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, shows, until } from './until.mjs'

let node
before(async () => { node = await start({ set: ['limits.packet=1MiB'] }) })
after(() => node.stop())

const seed = Number(process.env.MADANG_SEED ?? 1)
const own = ['cid', 'room', 'type', 'at', 'payload', 'follows', 'seq', 'problem', 'refused', 'files', 'local']
const name = fc.oneof(fc.string({ unit: 'binary', maxLength: 6 }), fc.constantFrom('', '+', '#', 'c#', 'a/b', 'a+b@example.com', '\0', '\ud800', 'x'.repeat(70_000)))
const anything = fc.oneof(name, fc.jsonValue({ maxDepth: 2 }), fc.constantFrom(undefined, NaN, Infinity, -1, 1n))

const read = (list) => list.more().then(() => list.items)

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
  (_, room, a, b) => room.send({ data: { text: 'x' }, thread: a, meta: b, inRoom: b }),
  (_, room, a, b) => { room.edit(room.messages.at(-1), { text: 'x' }, { mentions: a, meta: b }) },
  (_, room, a, b) => room.send({ text: a, files: b }),
  (_, room, a, b) => room.send({ files: [a, { data: b }] }),
  (_, room, a, b) => room.send({ files: [{ data: new Blob(['x']), name: a, width: b }] }),
  (_, room, a, b) => room.send({ files: [{ data: new Blob(['x']), poster: a, original: b }] }),
  (_, room, a) => room.link(a),
  (chat, _, a) => read(chat.room(a).files),
  (chat, _, a) => chat.setAvatar(a),
  (_, room, a) => room.timeline.open(a),
  (_, room, a, b) => room.thread(a).open(b),
  (_, room, a, b) => room.thread(a).post(b),
  (_, room, a, b) => { room.thread(a).markRead(b) },
  (_, room, a) => room.message(a),
  (_, room, a, b) => read(room.whoReacted({ seq: a }, b)),
  (_, room, a) => read(room.findMembers(a)),
  (_, room, a) => room.cheer(a),
  (_, room, a, b) => room.setNotify(a, b),
  (_, room, a, b) => room.arrange({ pinned: a, hidden: b }),
  (_, room, a, b) => room.update({ name: a, attributes: b }),
  (_, room, a, b) => room.moderation.mute(a, b),
  (_, room, a) => room.moderation.announce(a),
  (chat, _, a) => chat.room(a).timeline.open(),
  (chat, _, a) => read(chat.room(a).memberList),
  (chat, _, a) => read(chat.room(a).threads),
  (chat, _, a, b) => chat.room(a).clear(b),
  (chat, _, a, b) => chat.create(a, { kind: 'private', members: b, attributes: b }),
  (chat, _, a) => chat.user(a).load().then(() => chat.user(a).user),
  (chat, _, a) => read(chat.findUsers(a)),
  (chat, _, a) => read(chat.findRooms(a)),
  (chat, _, a, b) => read(chat.findMessages(a, b)),
  (chat, _, a, b) => chat.setProfile({ name: a, avatar: b }),
  (chat, _, a, b) => chat.signal(a, b, b),
  (chat, _, a) => chat.contacts.add(a),
  (chat, _, a) => chat.blocks.remove(a),
  (chat, _, a, b) => chat.settings.set(a, b),
  (chat, _, a) => chat.settings.setPrivacy({ hidePresence: a }),
  (chat, _, a) => chat.inbox.markRead(a),
  (chat, _, a) => chat.invitations.accept(a),
  (chat, _, a) => chat.rules.set(a),
  (chat, _, a, b) => chat.broadcasts.post(a, b),
  (chat, _, a, b) => { chat.local.set(a, b) },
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
  const after = room.messages.find((message) => message.seq).seq - 1
  const { messages } = await chat.call('history', { room: room.id, limit: 1000, after })
  const last = messages.at(-1).seq // a message with a file can be stored after later ones
  await until(() => room.messages.some((message) => message.seq === last), room)
  const stored = room.messages.filter((message) => message.seq && message.seq <= last)
  assert.deepEqual(stored.map(({ seq, type }) => [seq, type]), messages.map(({ seq, type }) => [seq, type]))
  assert.ok(client.connected)
  assert.ok(Number.isInteger(chat.unread) && Number.isInteger(room.readUntil) && Number.isInteger(room.online))
  for (const { name, last, attributes, mentions, notify, archived, hidden, muted, markedUnread } of chat.rooms) {
    assert.ok([name, last?.text ?? '', last?.type ?? ''].every((text) => typeof text === 'string'))
    assert.ok([archived, hidden, muted, markedUnread].every((flag) => typeof flag === 'boolean'))
    assert.ok(attributes.constructor === Object && Number.isInteger(mentions) && ['all', 'mentions', 'none'].includes(notify))
  }
  assert.ok(Number.isInteger(chat.badge))
  for (const { event, answers, meta = {} } of room.timeline.messages) {
    assert.ok(typeof (event?.type ?? '') === 'string' && Number.isInteger(answers?.unread ?? 0) && !Array.isArray(meta))
  }
  for (const { name, type, size, width = 0 } of room.messages.flatMap(({ files }) => files)) {
    assert.ok(typeof name === 'string' && typeof type === 'string' && size >= 0 && width >= 0)
  }
  assert.deepEqual(problems.filter((title) => title.includes('was left out')), [], 'the library has thrown')
}

test('no argument stops a chat', async (t) => {
  const app = await shared(t, memory())
  const room = await app.chat.create('arguments', { kind: 'private' })
  await room.open()
  await fc.assert(fc.asyncProperty(fc.array(fc.tuple(fc.constantFrom(...calls), anything, anything), { minLength: 10, maxLength: 20 }), async (steps) => {
    await Promise.allSettled(steps.map(async ([call, a, b]) => call(app.chat, room, a, b)))
    await checkAlive(app, room)
  }), { seed, numRuns: 40, endOnFailure: true })
})

test('no packet stops a chat, or appears as a message', async (t) => {
  const [app, bob, admin] = await Promise.all([shared(t, memory()), openChat(t, node, 'bob'), openChat(t, node, 'admin')])
  const room = await app.chat.create('packets', { kind: 'public' })
  const same = bob.room(room.id)
  await Promise.all([room.open(), room.timeline.open(), same.join(), same.open()])
  await same.setState('key', 1)
  same.setLive('place', 1)
  const question = await same.post({ data: { text: 'hi' }, mentions: ['ann'], meta: { a: 1 }, ttl: 3600 })
  same.react(question, '👍', true)
  same.cheer('heart')
  await same.thread(question.seq).post('answer')
  await room.thread(question.seq).open()
  room.thread(question.seq).markRead()
  await Promise.all([room.setNotify('mentions', 3600), room.arrange({ pinned: true }), room.update({ attributes: { topic: 'x' } })])
  await Promise.all([room.moderation.announce('news'), app.chat.settings.set({ theme: 'dark' }), admin.broadcasts.post({ text: 'all' })])
  await bob.direct('ann').post('now she may get signals')
  await bob.signal('ann', { offer: 1 })
  for (const resource of [app.chat.user('bob'), app.chat.inbox, app.chat.settings, room.memberList, room.threads]) t.after(resource.on('change', () => {}))
  app.chat.on('signal', ({ from, at }) => { assert.ok(typeof from.id === 'string' && Number.isFinite(at)) })
  app.chat.on('broadcast', ({ from, seq }) => { assert.ok(typeof from.name === 'string' && Number.isInteger(seq)) })
  room.on('cheer', (counts) => { assert.ok(Object.values(counts).every(Number.isInteger)) })
  same.markRead()
  room.markRead()
  const kinds = [
    'msg/text', 'msg/reaction', 'msg/system', 'head', 'meta', 'packets/presence', 'occupancy', 'receipts', 'tally', 'state/key', 'place/bob',
    'inbox', 'bob/presence', 'broadcast/text', 'reply', 'me/read', 'me/rooms', 'me/settings', 'me/signal', 'me/threads',
  ]
  await shows(() => kinds.filter((kind) => !app.packets.some(([topic]) => topic.endsWith(kind))), [])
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

test('a message has only well-formed files, whatever its entry says', async (t) => {
  const app = await shared(t, memory())
  const room = await app.chat.create('described', { kind: 'private' })
  await room.open()
  const sound = { id: 'a', name: 'a.png', type: 'image/png', size: 1, width: 2, height: 3, duration: 0.5, blurhash: 'x', thumb: true }
  const changed = fc.tuple(fc.constantFrom(...Object.keys(sound), 'local'), fc.jsonValue()).map(([field, value]) => ({ ...sound, [field]: value }))
  let seq = 1000
  await fc.assert(fc.property(fc.oneof(fc.jsonValue(), fc.array(fc.oneof(changed, fc.jsonValue()))), (given) => {
    const files = Array.isArray(given) ? [...given, sound] : given
    const entry = { room: room.id, seq: ++seq, n: seq, ts: Date.now(), type: 'text', from: { user: 'bob' }, files }
    app.client.emit('message', `chat/rooms/${room.id}/msg/text`, Buffer.from(JSON.stringify(entry)))
    const message = room.messages.at(-1)
    assert.equal(message.seq, seq)
    assert.deepEqual(message.files.at(-1), Array.isArray(given) ? sound : undefined)
    for (const file of message.files) assert.ok(Object.entries(file).every(([field, value]) => typeof value === typeof sound[field]), JSON.stringify(file))
  }), { seed, numRuns: 200 })
  assert.deepEqual(app.problems, [])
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
      const key = i % 2 ? cid : `items/${cid}` // released versions have the first form
      storage.setItem(`madang::chat:ann:out:${key}`, typeof item === 'string' ? item : JSON.stringify({ ...good, [item[0]]: item[1] }))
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
  const ended = await logIn(node.url, 'dan', 'x')
  assert.match(await problemOf(async () => token), /must return \{ user, token, expires_at \}/)
  assert.match(await problemOf(() => logIn('http://127.0.0.1:1', 'dan', 'x')), /127\.0\.0\.1:1 cannot be reached/)
  await logOut(node.url, ended)
  const { detail } = await (await fetch(`${node.url}/api/v1/whoami`, { headers: { Authorization: `Bearer ${ended.token}` } })).json()
  assert.equal(await problemOf(async () => ended), detail, 'the broker knows why it has refused a token')

  globalThis.location = { origin: 'https://app.example.com' }
  t.after(() => { delete globalThis.location })
  assert.match(await problemOf(() => logIn('http://127.0.0.1:1', 'dan', 'x')), /listeners\.web\.origins has https:\/\/app\.example\.com/)
  const chat = await openChat(t, node, '', { login: async () => ({ token }) })
  assert.equal(chat.me.id, 'dan')
})
