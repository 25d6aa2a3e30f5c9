// The library adds no load to a busy node. These tests run in simulated time, without a node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Network } from './contract/network.mjs'
import { ChatError, connect, logIn } from '@madang/chat'
import { storedLogin } from '@madang/chat/login'
import { settle, simulateTime } from './contract/clock.mjs'
import { memory } from './until.mjs'

const url = 'https://a.invalid'
const home = { user: { user: 'ann' }, inbox: { seq: 0 }, rooms: [], unread: 0, more: false }
const tooMany = 'too many clients are connecting; try again in 5s'

// Each of these functions is one way in which the node treats an attempt.
const refuse = (reasonCode, reasonString) => (client) => {
  client.emit('packetreceive', { cmd: 'connack', reasonCode, properties: { reasonString } })
  client.emit('error', { code: reasonCode })
}
const closeAfter = (ms) => (client) => setTimeout(() => client.close(), ms)
const stall = (client, network) => {
  client.isSilent = true
  network.receive({ connack: 0 })
}
const admit = (_, network) => {
  network.receive({ connack: 0 })
  setTimeout(() => network.receive({ reply: 'home', result: home }))
}

// startChat starts a chat in a browser. attempts and requests have the second of each connection and HTTP request.
async function startChat(t, treat, options) {
  const [clock, network] = [simulateTime(0), new Network()]
  const world = { treat, network, attempts: [], requests: [], logins: 0, wait: (seconds) => clock.wait(seconds * 1000) }
  t.mock.method(Math, 'random', () => 1)
  Object.assign(globalThis, { location: { origin: url }, document: new globalThis.EventTarget() })
  globalThis.fetch = async (address) => {
    world.requests.push(Date.now() / 1000)
    if (address.endsWith('/connect')) return { ok: true, text: async () => '{"lineage":"recorded"}' }
    return { status: 503, headers: new Map([['Retry-After', '7']]), text: async () => 'busy' }
  }
  network.connect = (settings) => {
    const client = Network.prototype.connect.call(network, settings)
    const { createWebsocket } = settings
    world.attempts.push(createWebsocket ? `HTTP ${Date.now() / 1000}` : Date.now() / 1000)
    setTimeout(() => world.treat(client, network, createWebsocket))
    return client
  }
  const login = async () => ({ user: 'ann', token: `token-${++world.logins}`, expires_at: Infinity })
  world.chat = connect({ url, storage: memory(), login, ...options })
  t.after(async () => {
    network.cut()
    void world.chat.forget()
    await settle()
    clock.restore()
    network.restore()
  })
  await import('mqtt')
  await settle()
  return world
}

test('a refused chat waits despite wake-ups, and keeps its login and its outbox', async (t) => {
  const world = await startChat(t, refuse(0x89, tooMany))
  const { chat } = world
  chat.room('r').send('hello')
  for (let second = 0; second < 50; second++) {
    await world.wait(1)
    document.dispatchEvent(new globalThis.Event('visibilitychange'))
    await chat.pause()
    chat.resume()
    await settle()
  }
  assert.deepEqual([chat.status, chat.busy], ['offline', true])
  world.treat = admit
  await world.wait(14)
  assert.deepEqual(world.attempts, [0, 10, 20, 30, 43, 64])
  assert.deepEqual([chat.status, chat.busy, world.logins], ['online', false, 1])
  assert.deepEqual(world.network.sent.flatMap(({ payload }) => payload?.data.text ?? []), ['hello'])
})

for (const [action, act] of Object.entries({
  message: (chat) => chat.room('r').send('hello'),
  call: (chat) => chat.call('whoami').catch(() => {}),
})) {
  for (const [name, treat, wanted] of [
    ['ends a back-off, at most every 2 s', refuse(0x80), [0, 1, 3, 7, 15, 21, 23, 25]],
    ['does not end the wait for a busy node', refuse(0x89, tooMany), [0, 10, 20]],
  ]) {
    test(`a ${action} ${name}`, async (t) => {
      const { chat, attempts, wait } = await startChat(t, treat)
      await wait(21)
      for (let i = 0; i < 10; i++) {
        act(chat)
        await settle()
        await wait(0.5)
      }
      assert.deepEqual(attempts, wanted)
    })
  }
}

// hangOnce returns a function whose first call never ends. Later calls return a login.
function hangOnce() {
  const results = [new Promise(() => {})]
  return () => results.pop() ?? { user: 'ann', token: 'token', expires_at: Infinity }
}

for (const [name, login] of [['function', hangOnce()], ['store', storedLogin(url, { load: hangOnce() })]]) {
  test(`a login whose ${name} hangs is repeated after 30 s`, async (t) => {
    const { attempts, wait } = await startChat(t, admit, { login })
    await wait(40)
    assert.deepEqual(attempts, [31])
  })
}

const later = (seconds, result) => new Promise((resolve) => setTimeout(() => resolve(result()), seconds * 1000))
const annsLogin = () => ({ user: 'ann', token: 'token', expires_at: Infinity })

for (const seconds of [30.5, 35, 100]) {
  test(`a login that always takes ${seconds} s connects with its first result`, async (t) => {
    const { chat, attempts, wait } = await startChat(t, admit, { login: () => later(seconds, annsLogin) })
    await wait(200)
    assert.deepEqual(attempts, [seconds])
    assert.equal(chat.status, 'online')
  })
}

test('a login that is refused after 35 s logs out', async (t) => {
  const refusal = () => Promise.reject(new ChatError('unauthenticated', 'Nobody is logged in.'))
  const { chat, wait } = await startChat(t, admit, { login: () => later(35, refusal) })
  await wait(40)
  assert.equal(chat.status, 'logged-out')
})

test('the late failure of a login does not end the wait for the next one', async (t) => {
  const results = [() => later(35, () => Promise.reject(new Error('no network'))), () => later(10, annsLogin)]
  const { attempts, wait } = await startChat(t, admit, { login: () => results.shift()() })
  await wait(50)
  assert.deepEqual(attempts, [41])
})

test('a paused chat drops a late login, since its token may expire', async (t) => {
  const login = t.mock.fn(() => later(login.mock.callCount() === 0 ? 35 : 1, annsLogin))
  const { chat, attempts, wait } = await startChat(t, admit, { login })
  await chat.pause()
  await wait(100)
  chat.resume()
  await settle()
  await wait(5)
  assert.deepEqual(attempts, [101])
})

test('the return of the network ends the wait for a login', async (t) => {
  globalThis.window = new globalThis.EventTarget()
  t.after(() => delete globalThis.window)
  const { attempts, wait } = await startChat(t, admit, { login: hangOnce() })
  await wait(10)
  window.dispatchEvent(new globalThis.Event('online'))
  await settle()
  await wait(1)
  assert.deepEqual(attempts, [10])
})

test('a DISCONNECT of a busy node asks for a wait', async (t) => {
  const { network, attempts, wait } = await startChat(t, admit)
  await wait(1)
  network.client.emit('packetreceive', { cmd: 'disconnect', reasonCode: 0x89 })
  network.client.close()
  await settle()
  await wait(10)
  assert.deepEqual(attempts, [0, 5])
})

test('full nodes that refer to each other are busy', async (t) => {
  const { chat, attempts, wait } = await startChat(t, refuse(0x9c), { urls: ['https://b.invalid'] })
  await wait(15)
  assert.deepEqual([attempts, chat.busy], [[0, 0, 1, 1, 5, 5, 11, 11], true])
})

test('a CONNACK alone does not reset the back-off', async (t) => {
  const { attempts, wait } = await startChat(t, (client, network) => {
    stall(client, network)
    closeAfter(0)(client)
  })
  await wait(20)
  assert.deepEqual(attempts, [0, 1, 3, 7, 15])
})

test('a link that dies during a start is replaced after 6 s, each time', async (t) => {
  const { attempts, wait } = await startChat(t, stall)
  await wait(28)
  assert.deepEqual(attempts.map(Math.floor), [0, 6, 12, 18, 24])
})

test('a queued handshake stays alone, and HTTP follows only in the third attempt', async (t) => {
  const { attempts, wait } = await startChat(t, closeAfter(5000), { urls: ['https://b.invalid'] })
  await wait(28)
  assert.deepEqual(attempts, [0, 5, 11, 16, 23, 'HTTP 28', 28])
})

test('HTTP follows a WebSocket that never responds', async (t) => {
  const { attempts, wait } = await startChat(t, () => {})
  await wait(10)
  assert.deepEqual(attempts, [0, 'HTTP 7'])
})

test('a browser gets the wait for a refused WebSocket from HTTP', async (t) => {
  const { attempts, wait } = await startChat(t, (client, _, openHTTP) => {
    if (openHTTP) openHTTP().addEventListener('close', () => client.close())
    else client.close()
  })
  await wait(20)
  assert.deepEqual(attempts, [0, 'HTTP 0', 14, 'HTTP 14'])
})

test('a login waits for Retry-After', async (t) => {
  const { chat, requests, wait } = await startChat(t, admit, { login: () => logIn(url, 'ann', 'x', { device: 'd' }) })
  await wait(30)
  assert.deepEqual([requests, chat.busy], [[0, 14, 28], true])
})

for (const [name, first, saved, wanted] of [
  ['a first visit learns the nodes at once', admit, {}, [0]],
  ['a first visit that was turned away learns the nodes later', refuse(0x89), {}, [304]],
  ['a returning chat learns the nodes later', admit, { [url]: { lineage: 'recorded' } }, [300]],
]) {
  test(name, async (t) => {
    const storage = memory()
    storage.setItem('madang:addresses', JSON.stringify(saved))
    const world = await startChat(t, first, { storage })
    await world.wait(1)
    world.treat = admit
    await world.wait(400)
    assert.deepEqual(world.requests, wanted)
  })
}

const admitToLargeNode = (_, network) => {
  network.receive({ connack: 0, properties: { reconnect_jitter: '8000' } })
  setTimeout(() => network.receive({ reply: 'home', result: home }))
}

for (const [name, prepare, seconds] of [
  ['an idle chat', () => {}, 8],
  ['a chat that was woken during its start', () => {}, 8],
  ['a bot', async ({ chat, network }) => {
    chat.handle(async () => {})
    while (!network.sent.some(({ subscribe }) => subscribe === 'chat/rooms/+/msg/#')) await settle() // its code loads first
  }, 0.5],
  ['a chat whose ping has no answer', ({ chat, network }) => {
    network.client.isSilent = true
    chat.resume()
  }, 0.5],
]) {
  test(`${name} reconnects within ${seconds} s after a large node has closed its connection`, async (t) => {
    const world = await startChat(t, admitToLargeNode)
    if (name.includes('woken')) world.chat.reconnect()
    await world.wait(1)
    await prepare(world)
    await settle()
    world.network.client.close()
    await settle()
    await world.wait(10)
    assert.deepEqual(world.attempts, [0, 1 + seconds])
  })
}

test('a screen that reads a loaded list does not end the pause of an idle chat, but a call does', async (t) => {
  const world = await startChat(t, admitToLargeNode)
  await world.wait(1)
  const { contacts } = world.chat
  await contacts.load().catch(() => {}) // the mock refuses the call, which is a result too
  world.network.client.close()
  await settle()
  await world.wait(3)
  assert.equal(contacts.status, 'failed')
  await world.wait(3)
  world.chat.call('whoami').catch(() => {})
  await settle()
  assert.deepEqual(world.attempts, [0, 7])
})
