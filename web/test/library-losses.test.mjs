// The client library while connections, pages and nodes end at the wrong moment.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import mqtt from 'mqtt'
import { fillRoom, openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, until, userKeys } from './until.mjs'

let node
before(async () => { node = await start({ set: ['limits.messages_per_second=0'] }) })
after(() => node.stop())

const user = (t, name, options) => openChat(t, node, name, options)

// log returns all messages of a room as the broker has them.
async function log(chat, room) {
  const all = []
  for (let after = 0, more = true; more;) {
    const page = await chat.call('history', { room, after, limit: 1000 })
    all.push(...page.messages)
    after = page.next
    more = page.more
  }
  return all
}

test('messages that were written offline survive a reload and are sent once', async (t) => {
  const storage = memory()
  const login = await logIn(node.url, 'ann', 'x')
  const ann = await user(t, 'ann', { storage, login: async () => login })
  await ann.create('offline', { kind: 'public' })
  await node.kill()
  await until(() => ann.status === 'offline', ann)
  const room = ann.room('offline')
  const first = room.send('one')
  room.edit(first, { text: 'one, corrected' })
  room.send({ data: { text: 'two' }, cid: 'my-own-id' })
  assert.deepEqual(texts(room), ['one, corrected', 'two'])
  assert.equal(userKeys(storage).length, 3)
  for (let i = 0; i < storage.length; i++) assert.ok(!storage.getItem(storage.key(i)).includes(login.token), 'no token is stored')
  await ann.close() // as a reload does

  const again = connect({ url: node.url, storage, login: async () => login })
  t.after(() => again.close())
  const same = again.room('offline')
  await until(() => same.messages.length === 2, same)
  assert.deepEqual(same.messages.map(({ status }) => status), ['waiting', 'waiting'])
  await node.run()
  await same.open()
  await until(() => same.messages.length === 2 && same.messages.every(({ status }) => status === 'sent'), same)
  await until(() => userKeys(storage).length === 0)
  assert.deepEqual(texts(same), ['one, corrected', 'two'])
  assert.deepEqual((await log(again, 'offline')).map(({ cid, data }) => [cid, data.text]), [[first.key, 'one, corrected'], ['my-own-id', 'two']])
})

test('a client that missed more than a thousand messages has the newest ones, and loads the others', async (t) => {
  const ann = await user(t, 'ann')
  await ann.create('missed', { kind: 'public' })
  const client = mqtt.connect(`${node.url.replace('http', 'ws')}/mqtt`, { username: 'bob', password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  t.after(() => client.endAsync())
  const bob = await user(t, 'bob', { login: undefined, mqtt: client })
  const same = bob.room('missed')
  await same.open()
  for (const { missed, loaded } of [{ missed: 300, loaded: 300 }, { missed: 1200, loaded: 50 }]) {
    const head = (await log(ann, 'missed')).length
    await client.endAsync()
    assert.equal(bob.status, 'offline')
    await fillRoom(node, 'ann', 'missed', Array.from({ length: missed }, (_, i) => `${head + i + 1}`))
    client.reconnect()
    await until(() => texts(same).at(-1) === `${head + missed}`, same)
    assert.equal(same.messages.length, loaded)
  }
  assert.ok(same.hasOlder)
  while (same.hasOlder && same.messages.length < 1000) await same.older()
  assert.deepEqual(texts(same), Array.from({ length: 1000 }, (_, i) => `${501 + i}`))
})

test('a message whose answer was lost is sent again with the same bytes', async (t) => {
  const ann = await user(t, 'ann')
  await ann.create('bytes', { kind: 'public' })
  const client = mqtt.connect(`${node.url.replace('http', 'ws')}/mqtt`, { username: 'bob', password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  t.after(() => client.endAsync())
  const sent = []
  const recorded = new Proxy(client, { get: (target, name) => {
    if (name !== 'publish') return typeof target[name] === 'function' ? target[name].bind(target) : target[name]
    return (topic, payload, options, done) => {
      if (topic.includes('/send/')) sent.push([topic, payload])
      target.publish(topic, payload, options, done)
      if (sent.length === 1 && topic.includes('/send/')) target.end(true, {}, () => { target.reconnect() }) // before the answer
    }
  } })
  const bob = await user(t, 'bob', { login: undefined, mqtt: recorded })
  bob.room('bytes').send({ data: { text: 'hello', at: Date.now(), half: '\ud83d' } })
  await until(() => sent.length === 2)
  assert.deepEqual(sent[0], sent[1])
  await until(async () => (await log(ann, 'bytes')).length === 1)
  await until(() => bob.room('bytes').messages.length === 0, bob.room('bytes')) // accepted, and not as another message
  assert.equal((await log(ann, 'bytes')).length, 1)
})

test('a state key that was deleted during an outage is removed, also if the next connection is lost too', async (t) => {
  const room = await (await user(t, 'ann')).create('scores', { kind: 'public' })
  await room.setState('score', 1)
  const client = mqtt.connect(`${node.url.replace('http', 'ws')}/mqtt`, { username: 'bob', password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  t.after(() => client.endAsync())
  const same = (await user(t, 'bob', { login: undefined, mqtt: client })).room('scores')
  await same.open()
  await until(() => same.state.has('score'), same)
  await client.endAsync()
  await room.setState('score', undefined)
  const publish = client.publish.bind(client)
  let asked = 0
  t.mock.method(client, 'publish', (topic, ...rest) => {
    if (topic.endsWith('/state.get') && ++asked === 1) client.end(true, {}, () => { client.reconnect() })
    else publish(topic, ...rest)
  })
  client.reconnect()
  await until(() => same.state.size === 0, same)
  assert.equal(asked, 2)
})

test('after a gap the newest page is loaded', async (t) => {
  const ann = await user(t, 'ann')
  const client = mqtt.connect(`${node.url.replace('http', 'ws')}/mqtt`, { username: 'bob', password: 'x', protocolVersion: 5 })
  t.after(() => client.endAsync())
  let lost = 0
  const lossy = new Proxy(client, { get: (target, name) => { // skips messages, as the broker does for a client that is too slow
    if (name !== 'on') return typeof target[name] === 'function' ? target[name].bind(target) : target[name]
    return (event, listener) => target.on(event, (topic, payload) => {
      if (topic === 'chat/rooms/gap/msg/text' && JSON.parse(payload).data.text === 'lost') lost++
      else listener(topic, payload)
    })
  } })
  const bob = await user(t, 'bob', { login: undefined, mqtt: lossy })
  const room = await ann.create('gap', { kind: 'public' })
  const same = bob.room('gap')
  await same.open()
  for (const text of ['one', 'lost', 'three']) room.send(text)
  await until(() => texts(same).includes('three'), same)
  assert.equal(lost, 1)
  assert.deepEqual(texts(same), ['one', 'three'])
  client.emit('message', 'chat/me/sync', Buffer.from('{"room":"gap","from":2,"to":2,"skipped":{"expired":0,"collapsed":0},"gap":true,"first":1,"live":false}'))
  await until(() => texts(same).join() === 'one,lost,three', same)
})

test('after five crashes of the broker, three writers show exactly the log of the room', async (t) => {
  const chats = await Promise.all(['ann', 'bob', 'cat'].map((name) => user(t, name)))
  await chats[0].create('crashes', { kind: 'public' })
  const rooms = chats.map((chat) => chat.room('crashes'))
  await Promise.all(rooms.map((room) => room.open()))
  let count = 0
  let allowed = 0 // grows with each crash, so that slow restarts do not use up the 900 messages
  let writing = true
  const writer = (async () => {
    for (; writing; await new Promise((later) => { setTimeout(later, 100) })) {
      if (count < allowed) for (const room of rooms) room.send(`${++count}`)
    }
  })()
  t.after(() => { writing = false })
  for (let crash = 1; crash <= 5; crash++) {
    const before = Math.max(0, ...rooms[0].messages.map(({ seq = 0 }) => seq))
    allowed += 180
    await until(() => rooms[0].messages.some(({ seq }) => seq > before + 5), rooms[0])
    await node.kill()
    await node.run()
  }
  await until(() => chats.every(({ status }) => status === 'online'))
  writing = false
  await writer
  for (const room of rooms) await until(() => room.messages.length === count && room.messages.every(({ status }) => status === 'sent'), room)
  const stored = (await log(chats[0], 'crashes')).map(({ seq, data }) => [seq, data.text])
  assert.equal(new Set(stored.map(([, text]) => text)).size, count, 'each message is there once')
  for (const room of rooms) assert.deepEqual(room.messages.map(({ seq, data }) => [seq, data.text]), stored)
})
