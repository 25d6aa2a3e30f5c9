// The client library with real nodes, in Node.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { until } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

const user = (t, name, options) => openChat(t, node, name, options)

test('two users write in a room and see the same messages', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  assert.deepEqual(ann.me, { id: 'ann', name: 'ann' })
  const room = await ann.create('first', { kind: 'private', name: 'The First' })
  await room.open()
  await room.invite('bob')
  const sent = room.send('hello')
  assert.equal(sent.status, 'waiting')
  assert.equal(sent.seq, undefined)

  await until(() => bob.rooms.some(({ id }) => id === 'first'), bob)
  const same = bob.room('first')
  assert.equal(same.name, 'The First')
  await same.open()
  await until(() => texts(same).includes('hello'), same)
  same.send('and to you')
  await until(() => room.messages.length === 2 && room.messages.every(({ status }) => status === 'sent'), room)
  assert.deepEqual(texts(room), ['hello', 'and to you'])
  assert.equal(room.messages[0].key, sent.key, 'the message keeps its key')
  assert.deepEqual(room.messages.map(({ seq }) => seq), [2, 3])
  assert.equal(room.messages[1].from.name, 'bob')
})

test('edits, deletions and reactions change their messages for all readers', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('changes', { kind: 'public' })
  const same = bob.room('changes')
  await Promise.all([room.open(), same.open()])
  room.send('helo')
  room.send('oops')
  await until(() => same.messages.length === 2, same)
  room.edit(room.messages[0], { text: 'hello' })
  room.delete(room.messages[1])
  same.react(same.messages[0], '❤', true)
  for (const view of [room, same]) {
    await until(() => view.messages[0].reactions.length === 1 && view.messages[0].edited && view.messages[1].deleted
      && view.messages.every(({ status }) => status === 'sent'), view)
    assert.deepEqual(view.messages.map(({ data }) => data), [{ text: 'hello' }, {}])
  }
  assert.deepEqual(room.messages[0].reactions, [{ emoji: '❤️', count: 1, mine: false }])
  assert.deepEqual(same.messages[0].reactions.map(({ mine }) => mine), [true])
})

test('a guest reads a public room', async (t) => {
  const ann = await user(t, 'ann')
  const room = await ann.create('square', { kind: 'public' })
  room.send('for all')
  await until(() => room.messages.length === 0, room)
  const guest = await user(t, '', { login: undefined })
  assert.match(guest.me.id, /^guest~/)
  await guest.room('square').open()
  assert.deepEqual(texts(guest.room('square')), ['for all'])
})

test('a direct room can be used right after connect', async (t) => {
  const chat = connect({ url: node.url, login: () => logIn(node.url, 'zoe', 'x') })
  t.after(() => chat.close())
  const room = chat.direct('bob')
  assert.equal(room.peer.id, 'bob')
  const [sent] = await Promise.all([room.post('early'), room.open()])
  assert.equal(sent.room, 'dm~bob~zoe')
  assert.equal(chat.direct('bob'), room)
  await (await user(t, 'bob')).direct('zoe').post('late')
  await until(() => room.messages.length === 2, room)
  assert.deepEqual(texts(room), ['early', 'late'])
})

test('post waits until a message is stored, also in a closed room, and fails with a refusal or the end of the chat', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('posts', { kind: 'private' })
  const { seq, status } = await room.post('one')
  assert.deepEqual([seq, status], [1, 'sent'])
  await assert.rejects(bob.room('posts').post('two'), { name: 'ChatError', code: 'not_member' })
  await ann.close()
  await assert.rejects(room.post('three'), { code: 'closed' })
})

test('a room stays open until its last hold is released', async (t) => {
  const ann = await user(t, 'ann')
  const room = await ann.create('held', { kind: 'private' })
  await room.post('one')
  room.hold().release() // as React's StrictMode does
  const [list, header] = [room.hold(), room.hold()]
  await header.opened
  list.release()
  list.release()
  await room.post('two')
  await until(() => texts(room).join() === 'one,two', room)
  header.release()
  assert.deepEqual(room.messages, [])
  await room.open()
  room.hold().release()
  assert.deepEqual(texts(room), ['one', 'two'], 'the app has opened it')
})

test('a deleted reply is no longer counted', async (t) => {
  const room = await (await user(t, 'ann')).create('replies', { kind: 'private' })
  await room.open()
  const { seq } = await room.post('question')
  const reply = await room.post({ data: { text: 'answer' }, replyTo: seq })
  await until(() => room.messages[0].replies === 1, room)
  room.delete(reply)
  await until(() => room.messages[0].replies === 0, room)
})

test('reconnect ends the pause before the next connection', async (t) => {
  t.mock.method(Math, 'random', () => 0.999) // the longest pauses
  let [tries, down] = [0, true]
  const chat = connect({ url: node.url, login: () => down ? Promise.reject(new Error(`down at try ${++tries}`)) : logIn(node.url, 'ann', 'x') })
  t.after(() => chat.close())
  const off = chat.on('change', () => { if (tries < 7) chat.reconnect() })
  await until(() => tries === 7, chat, 20_000) // their pauses would take a minute
  off()
  down = false
  chat.reconnect()
  await until(() => chat.status === 'online', chat, 20_000) // this pause would take 30 s
})
