// The library on links that are slow or dead. These tests mostly wait, so they run together.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, describe, test } from 'node:test'
import { connect, logIn, request } from '@madang/chat'
import { fillRoom, openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { shows, until } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

const longTexts = (count) => Array.from({ length: count }, () => randomBytes(3000).toString('base64'))

// openFar returns a chat behind a link, and the states that it has had since it came online.
async function openFar(t, name, quality) {
  const link = await startProxy(t, node, quality)
  const chat = await openChat(t, node, name, { url: link.url })
  const states = new Set(['online'])
  chat.on('change', () => states.add(chat.status))
  return { link, chat, states, room: await chat.create(`of-${name}`, { kind: 'public' }) }
}

describe('a bad network', { concurrency: true }, () => {
  test('a room whose page needs 25 s opens on its first connection', async (t) => {
    const { room, states } = await openFar(t, 'ann', { rtt: 300, kbit: 64 })
    await fillRoom(node, 'ann', room.id, longTexts(50))
    await room.open()
    assert.deepEqual([room.messages.length, [...states]], [50, ['online']])
  })

  test('a message that needs 20 s on its way up keeps the connection', async (t) => {
    const { room, states } = await openFar(t, 'bob', { rtt: 300, kbit: 32 })
    await room.post(longTexts(20).join(''))
    assert.deepEqual([...states], ['online'])
  })

  test('a response that needs 25 s arrives', async (t) => {
    const { link, room } = await openFar(t, 'cat', { rtt: 300, kbit: 64 })
    await fillRoom(node, 'cat', room.id, longTexts(50))
    const { token } = await logIn(node.url, 'cat', 'x')
    const headers = { 'Accept-Encoding': 'identity' }
    assert.equal((await request(link.url, `/api/v1/rooms/${room.id}/messages`, { token, headers })).messages.length, 50)
  })

  test('a reader whose connection has died in silence gets the next message', async (t) => {
    const { link, room } = await openFar(t, 'dan', { rtt: 100 })
    await room.open()
    link.cut()
    await fillRoom(node, 'dan', room.id, ['next'])
    await shows(() => texts(room), ['next'], room, 60_000)
  })

  test('a tunnel shows as offline, and its messages leave after it', async (t) => {
    const { link, chat, room } = await openFar(t, 'eve', { rtt: 100 })
    link.stall()
    const posted = room.post('from the tunnel')
    await until(() => chat.status === 'offline', chat)
    link.flow()
    await posted
    assert.deepEqual((await chat.call('history', { room: room.id })).messages.map(({ data }) => data.text), ['from the tunnel'])
  })
})

test('after a reconnect the outbox goes before the calls', async (t) => {
  const { chat, room } = await openFar(t, 'fay')
  await chat.pause()
  const posted = room.post('first')
  const { default: mqtt } = await import('mqtt')
  const publish = t.mock.method(mqtt.MqttClient.prototype, 'publish')
  chat.resume()
  await posted
  assert.deepEqual(publish.mock.calls.slice(0, 2).map((call) => call.arguments[0]), ['chat/rooms/of-fay/send/text', 'chat/me/rpc/home'])
})

test('a WebSocket that gets status 503 shows as busy', async (t) => {
  const server = createServer((_, response) => response.writeHead(503).end()).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const chat = connect({ url: `http://127.0.0.1:${server.address().port}` })
  t.after(() => chat.close())
  await until(() => chat.status === 'offline', chat)
  assert.equal(chat.busy, true)
})
