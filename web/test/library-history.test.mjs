// Pages of history, large rooms, several tabs and dead connections with the client library.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { fillRoom, openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { memory, until, userKeys } from './until.mjs'

let node
before(async () => { node = await start({ set: ['limits.messages_per_second=0'] }) })
after(() => node.stop())

const user = (t, name, options) => openChat(t, node, name, options)
const numbers = (from, to) => Array.from({ length: to - from + 1 }, (_, i) => `${from + i}`)

test('a reader jumps to an old message, and new ones wait until the end is loaded', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('long', { kind: 'public' })
  await fillRoom(node, 'ann', 'long', numbers(1, 300))
  const same = bob.room('long')
  await same.open()
  assert.deepEqual(texts(same), numbers(251, 300))
  await same.open(100)
  assert.deepEqual(texts(same), numbers(51, 150))
  assert.ok(same.hasOlder && same.hasNewer)
  room.send('301')
  room.edit({ key: '100', seq: 100 }, { text: 'edited' })
  await until(() => texts(same).includes('edited'), same)
  assert.equal(texts(same).at(-1), '150', 'there is no hole in the list')
  while (same.hasNewer) await same.newer()
  assert.equal(texts(same).at(-1), '301')
  room.send('302')
  await until(() => texts(same).at(-1) === '302', same)
  while (same.hasOlder) await same.older()
  assert.deepEqual(texts(same), numbers(1, 302).map((text) => text === '100' ? 'edited' : text))
  await same.open()
  assert.deepEqual(texts(same), numbers(253, 302))
})

test('in a large room reactions are counted, and the own one is marked', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('crowd', { kind: 'public' })
  await Promise.all(numbers(1, 100).map((i) => room.invite(`fan${i}`)))
  const same = bob.room('crowd')
  await same.join()
  await Promise.all([room.open(), same.open()])
  room.send('hello')
  await until(() => same.messages.length === 1 && room.messages[0]?.status === 'sent', same)
  same.react(same.messages[0], '👍', true)
  room.react(room.messages[0], '👍', true)
  for (const view of [room, same]) {
    await until(() => view.messages[0].reactions[0]?.count === 2, view)
    assert.deepEqual(view.messages[0].reactions, [{ emoji: '👍', count: 2, mine: true }])
  }
  same.react(same.messages[0], '👍', false)
  await until(() => room.messages[0].reactions[0].count === 1, room)
  await until(() => same.messages[0].reactions[0].count === 1 && !same.messages[0].reactions[0].mine, same)
  assert.equal(room.messages[0].readBy.length, 0)
})

test('two tabs share their unsent messages and send them once', async (t) => {
  const storage = memory()
  const one = await user(t, 'ann', { storage })
  await one.create('tabs', { kind: 'public' })
  const two = await user(t, 'ann', { storage })
  const other = await user(t, 'eve', { storage })
  await node.kill()
  await until(() => [one, two, other].every(({ status }) => status === 'offline'))
  one.room('tabs').send('from the first tab')
  two.room('tabs').send('from the second tab')
  await node.run()
  for (const tab of [one, two]) {
    await until(() => tab.status === 'online', tab)
    await tab.room('tabs').open()
    await until(() => tab.room('tabs').messages.length === 2 && tab.room('tabs').messages.every(({ status }) => status === 'sent'), tab.room('tabs'))
    assert.deepEqual(texts(tab.room('tabs')).sort(), ['from the first tab', 'from the second tab'])
  }
  await until(() => userKeys(storage).length === 0)
  assert.deepEqual((await one.call('history', { room: 'tabs' })).messages.map(({ from }) => from.user), ['ann', 'ann'], 'another user of the browser sends none of them')
})

test('a message that is sent before the connection is open leaves before close returns', async (t) => {
  const ann = await user(t, 'ann')
  await ann.create('script', { kind: 'public' })
  const script = connect({ url: node.url, login: () => logIn(node.url, 'ann', 'x') })
  script.room('script').send('from a short program')
  await script.close()
  assert.deepEqual((await ann.call('history', { room: 'script' })).messages.map(({ data }) => data.text), ['from a short program'])
})

test('where storage is forbidden, everything else works', async (t) => {
  const storage = new Proxy({}, { get() { throw new Error('SecurityError') } })
  const ann = await user(t, 'shop/ann', { storage })
  assert.equal(ann.me.id, 'ann')
  const room = await ann.create('private-window', { kind: 'public' })
  await room.open()
  room.send('hello')
  await until(() => room.messages[0]?.status === 'sent', room)
  await assert.rejects((await user(t, 'ann')).room('private-window').open(), { code: 'not_found' }, 'another namespace')
})

test('a message leaves on a new connection if the old one is dead without an end', async (t) => {
  const proxy = await startProxy(t, node)
  const ann = await user(t, 'ann', { url: proxy.url })
  const room = await ann.create('tunnel', { kind: 'public' })
  await room.open()
  proxy.cut()
  room.send('hello')
  await until(() => room.messages[0].status === 'sent', room)
})

test('history and sync bring a message that is too large for a reply', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('largest', { kind: 'public' })
  await fillRoom(node, 'ann', 'largest', ['before'])
  await room.open()
  await ann.pause()
  const size = 256 * 1024 - 100
  await fillRoom(node, 'ann', 'largest', ['x'.repeat(size), 'after'])
  ann.resume()
  const late = bob.room('largest')
  await late.open()
  while (late.hasOlder) await late.older()
  await until(() => room.messages.length === 3, room)
  for (const each of [room, late]) assert.deepEqual(texts(each).map((text) => text?.length), [6, size, 5])
})
