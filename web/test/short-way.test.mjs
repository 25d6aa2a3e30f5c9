// The client of "The short way" in docs/build/clients.md, on a link that loses packets and their acknowledgements.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { compileFunction } from 'node:vm'
import { logIn, request } from '@madang/chat'
import mqtt from 'mqtt'
import { startProduction } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { shows, until } from './until.mjs'

test('the short way loses and repeats no message', async (t) => {
  const node = await startProduction({ users: { ann: 'secret', bob: 'x' } })
  t.after(() => node.stop())
  const proxy = await startProxy(t, node)
  const { token } = await logIn(node.url, 'bob', 'x')
  const call = (path, body) => request(node.url, `/api/v1${path}`, { token, body })
  await call('/rooms', { room: 'team', members: ['ann'] })

  const page = readFileSync(new URL('../../docs/build/clients.md', import.meta.url), 'utf8')
  const program = /^import mqtt from 'mqtt'\n(.*?)^```/ms.exec(page)[1].replace('127.0.0.1:8080', new URL(proxy.url).host)
  const [printed, errors] = [[], []]
  const output = { log: (line) => printed.push(line), error: (line) => errors.push(line) }
  const { client, send } = compileFunction(`${program}\nreturn { client, send }`, ['mqtt', 'console'])(mqtt, output)
  t.after(() => client.endAsync(true))
  let deliveries = 0
  client.on('message', (topic) => {
    // The link breaks before the client acknowledges its first entry.
    if (topic.endsWith('/msg/text') && ++deliveries === 1) proxy.switchOff()
  })
  const published = []
  client.on('packetsend', (packet) => { if (packet.topic?.endsWith('/send')) published.push(packet) })

  await shows(() => errors, ['Room "lobby" does not exist.']) // The client has subscribed, and tried to join.
  send('team', 'one')
  await until(() => proxy.refused > 0)
  await call('/rooms/team/messages', { data: { text: 'missed' } })
  client.publish(published[0].topic, published[0].payload, { qos: 1 }) // A library does this after a lost PUBACK.
  send('team', 'two')
  proxy.switchOn()
  await shows(() => printed, ['ann: one', 'bob: missed', 'ann: two'])
  assert.equal(deliveries, 4)
})
