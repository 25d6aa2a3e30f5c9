// MQTT.js over HttpSocket, through a balancer that buffers responses and chooses one of three nodes for each request.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import mqtt from 'mqtt'
import { Backoff } from '../../dist/backoff.js'
import { HttpSocket } from '../../dist/http-socket.js'
import { Socket } from '../../dist/socket.js'
import { startCluster } from '../../../test/madang.mjs'
import { shows, until } from '../../../test/until.mjs'

let nodes
before(async () => { nodes = await startCluster(3) })
after(() => Promise.all(nodes.map((node) => node.stop())))

// startBalancer returns a balancer with round robin. faultOf gets the first word of each body, and names what goes wrong.
async function startBalancer(t, faultOf = () => '') {
  const requests = []
  const server = createServer(async (request, response) => {
    const body = await buffer(request).catch(() => Buffer.alloc(0))
    const { url } = nodes[requests.length % nodes.length]
    requests.push({ method: request.method, url: request.url, type: request.headers['content-type'] })
    const fault = faultOf(/^\w*/.exec(body.toString('latin1'))[0])
    if (fault === 'frozen') return undefined
    if (fault === 'lost request') return response.destroy()
    if (fault === 'not found') return response.writeHead(404).end()
    if (fault === 'portal') return response.writeHead(200, { 'Content-Type': 'text/html' }).end('<h1>Please log in</h1>')
    const ask = () => fetch(url + request.url, { method: 'POST', body, signal: t.signal })
    try {
      if (fault === 'repeated') await (await ask()).arrayBuffer()
      const got = await ask()
      const bytes = Buffer.from(await got.arrayBuffer())
      if (fault === 'lost response') return response.destroy()
      response.writeHead(got.status, { 'Content-Type': got.headers.get('Content-Type'), 'Content-Length': bytes.length })
      if (fault === 'half response') response.write(bytes.subarray(0, bytes.length >> 1), () => { response.destroy() })
      else response.end(bytes)
    } catch {
      response.writeHead(502).end()
    }
  }).listen(0, '127.0.0.1')
  t.after(() => { server.close().closeAllConnections() })
  await once(server, 'listening')
  return { url: `http://127.0.0.1:${server.address().port}`, requests }
}

async function connectTo(t, url, options) {
  const client = await mqtt.connectAsync('ws://unused', {
    protocolVersion: 5, reconnectPeriod: 0, username: 'ann', password: 'x',
    forceNativeWebSocket: true, createWebsocket: () => new HttpSocket(url), ...options,
  }, false)
  t.after(() => { client.end(true) })
  return client
}

// eventsOf returns the names of a socket's events, up to its end.
async function eventsOf(socket) {
  const names = []
  for (const name of ['open', 'message', 'error']) socket.addEventListener(name, () => names.push(name))
  await new Promise((resolve) => { socket.addEventListener('close', resolve) })
  return names
}

test('lost, cut and repeated requests neither lose nor double a byte', async (t) => {
  const faults = ['lost request', 'not found', '', 'lost response', 'repeated', 'half response', '', 'portal', '']
  const counts = {}
  const next = (verb) => faults[(counts[verb] = (counts[verb] ?? -1) + 1) % faults.length]
  const balancer = await startBalancer(t, (verb) => verb === 'open' ? '' : next(verb))
  const client = await connectTo(t, balancer.url)
  const received = []
  client.on('message', (_, payload) => received.push(payload.toString()))
  await client.subscribeAsync('bytes', { qos: 1 })
  const sent = Array.from({ length: 30 }, (_, i) => randomBytes(i % 3 ? 10 : 30_000).toString('hex'))
  await Promise.all(sent.map((text) => client.publishAsync('bytes', text, { qos: 1 })))
  await shows(() => received, sent)
  assert.ok(counts.read >= faults.length && counts.send >= faults.length, 'each fault has hit both directions')
  // The URL has no secret, and a browser needs no preflight.
  for (const request of balancer.requests) assert.deepEqual(request, { method: 'POST', url: '/mqtt/http', type: undefined })
})

test('the last packets arrive before the end, and only an end without DISCONNECT publishes the will', async (t) => {
  const { url } = await startBalancer(t)
  const reader = await connectTo(t, url)
  const received = []
  reader.on('message', (_, payload) => received.push(payload.toString().slice(0, 10)))
  await reader.subscribeAsync('ends', { qos: 1 })
  const polite = await connectTo(t, url, { will: { topic: 'ends', payload: 'polite' } })
  polite.publish('ends', 'last'.padEnd(60_000))
  await polite.endAsync()
  await until(() => received.length > 0)
  const rude = await connectTo(t, url, { will: { topic: 'ends', payload: 'rude' } })
  rude.end(true)
  await shows(() => received, ['last      ', 'rude'], undefined, 20_000) // before the node would drop it by itself
})

test('pings get their responses although a frozen node holds each third request', async (t) => {
  const counts = { open: 0, read: 0, send: 0 }
  const { url } = await startBalancer(t, (verb) => ++counts[verb] % 3 === 0 ? 'frozen' : '')
  const socket = new Socket(mqtt, { url, isHTTP: true }, undefined, new Backoff(), assert.fail)
  t.after(() => { socket.end() })
  await socket.opened
  let responses = 0
  socket.client.on('packetreceive', () => responses++)
  for (let pings = 1; pings <= 3; pings++) {
    socket.client.sendPing()
    await shows(() => responses, pings, undefined, 24_000) // A silent read would be repeated after 25 s anyway.
  }
})

test('a refused client gets the reason', async (t) => {
  const { url } = await startBalancer(t)
  await assert.rejects(connectTo(t, url, { username: '-', password: 'no token' }), { code: 0x86 })
})

for (const fault of ['lost request', 'not found']) {
  test(`the socket does not repeat its opening, so that WebSocket gets the next try: ${fault}`, async (t) => {
    const balancer = await startBalancer(t, () => fault)
    assert.deepEqual(await eventsOf(new HttpSocket(balancer.url)), ['error'])
    assert.equal(balancer.requests.length, 1)
  })
}

test('the socket closes when its node is killed', async (t) => {
  const socket = new HttpSocket((await startBalancer(t)).url) // the first request goes to the first node
  const events = eventsOf(socket)
  await once(socket, 'open')
  await nodes[0].kill()
  assert.deepEqual(await events, ['open', 'error'])
})
