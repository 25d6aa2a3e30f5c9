// pause and resume, the option user, and a storage that fails.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { openChat, texts } from './chats.mjs'
import { fileOf, startGate } from './files.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { memory, shows, until, userKeys } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

const isOnline = (chat) => until(() => chat.status === 'online', chat)

test('a paused chat neither connects nor logs in', async (t) => {
  const network = await startProxy(t, node)
  let logins = 0
  const login = async () => {
    logins++
    return { ...await logIn(node.url, 'ann', 'x'), expires_at: 0 } // each connection needs a new token
  }
  const ann = await openChat(t, node, 'ann', { url: network.url, login })
  await ann.pause()
  const waiting = ann.direct('ann').send('later')
  ann.reconnect()
  await (await openChat(t, node, 'bob')).direct('bob').post('another chat connects and sends meanwhile')
  assert.deepEqual([ann.status, logins, network.webSockets, waiting.status], ['offline', 1, 0, 'waiting'])

  ann.resume()
  await shows(() => ann.direct('ann').last?.text, 'later', ann)
  assert.deepEqual([ann.paused, logins], [false, 2])
})

test('pause ends without a network, before the first connection, and when the connection is lost', async (t) => {
  const network = await startProxy(t, node)
  const chat = connect({ url: network.url, login: () => logIn(node.url, 'cat', 'x') })
  t.after(() => chat.close())
  await chat.pause()
  assert.equal(chat.status, 'offline')

  chat.resume()
  await isOnline(chat)
  network.cut()
  const room = chat.direct('cat')
  room.send('once')
  const paused = chat.pause()
  network.switchOff()
  await paused
  chat.resume()
  await chat.pause()
  assert.equal(room.messages[0].status, 'waiting')

  network.switchOn()
  chat.resume()
  await room.open()
  await shows(() => room.messages.map(({ data, status }) => [data.text, status]), [['once', 'sent']], room)
})

test('resume keeps a connection that pause has not ended yet, and replaces a dead one', async (t) => {
  const network = await startProxy(t, node)
  const chat = await openChat(t, node, 'dan', { url: network.url })
  chat.direct('dan').send('on its way')
  const paused = chat.pause()
  chat.resume()
  await paused
  assert.equal(chat.status, 'online')

  network.cut()
  await (await openChat(t, node, 'eve')).direct('dan').post('missed')
  chat.resume()
  await shows(() => chat.direct('eve').last?.text, 'missed', chat)
})

test('resume does not wait for the back-off', async (t) => {
  const network = await startProxy(t, node)
  const login = await logIn(node.url, 'fay', 'x')
  const setTimer = setTimeout
  t.mock.method(Math, 'random', () => 0.777) // the first back-off lasts 777 ms, and here for ever
  const timers = t.mock.method(globalThis, 'setTimeout', (run, ms, ...args) => setTimer(ms === 777 ? () => {} : run, ms, ...args))
  network.switchOff()
  const chat = connect({ url: network.url, login: async () => login })
  t.after(() => chat.close())
  await until(() => timers.mock.calls.some((call) => call.arguments[1] === 777))
  network.switchOn()
  chat.resume()
  await isOnline(chat)
})

test('with the option user, a start without a login has the unsent messages', async (t) => {
  const storage = memory()
  const first = await openChat(t, node, 'gus', { storage })
  await first.pause()
  first.direct('hal').send('unsent')
  first.local.set('draft', 'half')
  await first.close()

  const next = connect({ url: node.url, user: 'gus', storage, login: () => Promise.reject(new Error('no network')) })
  t.after(() => next.close())
  assert.deepEqual([next.me.id, texts(next.direct('hal')), next.local.get('draft')], ['gus', ['unsent'], 'half'])

  const other = await openChat(t, node, 'ivy', { user: 'gus', storage })
  await other.direct('ivy').post('sent after the outbox')
  await shows(() => [other.me.id, other.rooms.map(({ id }) => id), userKeys(storage).length], ['ivy', ['dm~ivy~ivy'], 2], other)
})

test('a failed write to the storage is a problem, and the message is still sent', async (t) => {
  const storage = Object.assign(memory(), { setItem() { throw new Error('the disk is full') } })
  const chat = await openChat(t, node, 'jon', { storage })
  const problems = []
  chat.on('problem', (problem) => problems.push(problem))
  await chat.direct('jon').post('hello')
  assert.deepEqual(problems.map(({ code }) => code), ['not_saved'])
  assert.match(problems[0].title, /the disk is full/)
})

// sendHeld sends a file, and returns when the gate holds its upload.
async function sendHeld(t, name, options) {
  const gate = await startGate(t, node)
  const chat = await openChat(t, gate, name, options)
  const room = await chat.create(`of-${name}`, { kind: 'private' })
  await room.open()
  const release = gate.hold(({ upload }) => upload)
  room.send({ text: 'photo', files: [fileOf('a')] })
  await until(() => gate.uploads.length === 1)
  return { gate, chat, room, release }
}

// storedTexts returns the messages that the node has in a room.
async function storedTexts(t, { me }, { id }) {
  const room = (await openChat(t, node, me.id)).room(id)
  await room.open()
  return texts(room).filter(Boolean)
}

test('pause sends the messages of a running upload, of the uploads behind it, and their changes', async (t) => {
  const { chat, room, release } = await sendHeld(t, 'kim')
  room.edit(room.send({ text: 'album', files: [fileOf('b'), fileOf('c')] }), { text: 'edited' })
  const paused = chat.pause()
  await room.post('overtakes')
  release()
  await paused
  assert.deepEqual([chat.status, await storedTexts(t, chat, room)], ['offline', ['overtakes', 'photo', 'edited']])
})

test('pause waits for an upload whose code is not loaded yet', async (t) => {
  const chat = await openChat(t, node, 'lee')
  const room = await chat.create('of-lee', { kind: 'private' })
  room.send({ text: 'photo', files: [fileOf('a')] })
  await chat.pause()
  assert.deepEqual(await storedTexts(t, chat, room), ['photo'])
})

test('an upload that fails during pause ends the pause, and its messages wait for resume', async (t) => {
  const gate = await startGate(t, node)
  const chat = await openChat(t, gate, 'max')
  const room = await chat.create('of-max', { kind: 'private' })
  await room.open()
  gate.before = ({ upload }) => upload && { status: 503, code: 'no_quorum' }
  const posted = ['a', 'b'].map((text) => room.post({ text, files: [fileOf(text)] }))
  await chat.pause()
  assert.deepEqual([chat.status, gate.uploads, await storedTexts(t, chat, room)], ['offline', ['a'], []])

  gate.before = undefined
  chat.resume()
  await Promise.all(posted)
  assert.deepEqual(await storedTexts(t, chat, room), ['a', 'b'])
})

test('a lost connection ends a pause that waits for an upload, and the next start sends the message', async (t) => {
  const storage = memory()
  const { gate, chat, room, release } = await sendHeld(t, 'ned', { storage })
  const paused = chat.pause()
  gate.setOffline(true)
  await paused
  release()
  await until(() => room.messages.at(-1).files[0].id, room)
  await chat.close()

  gate.setOffline(false)
  const next = await openChat(t, gate, 'ned', { storage })
  await shows(() => [next.room(room.id).last?.text, gate.uploads], ['photo', ['a']], next)
})

test('a storage that cannot be read during an upload does not discard the message', async (t) => {
  const storage = memory()
  const { chat, room, release } = await sendHeld(t, 'oda', { storage })
  t.mock.method(storage, 'getItem', () => { throw new Error('disk I/O error') })
  const paused = chat.pause()
  release()
  await paused
  assert.deepEqual(await storedTexts(t, chat, room), ['photo'])
})
