// pause and resume, the option user, and a storage that fails.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { memory, shows, until } from './until.mjs'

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
  await shows(() => [other.me.id, other.rooms.map(({ id }) => id), storage.length], ['ivy', ['dm~ivy~ivy'], 2], other)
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
