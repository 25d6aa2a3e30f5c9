// The stored login and the request of the library, with a real node and a proxy that fails.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { ChatError, connect, logIn, logOut, renew, request } from '@madang/chat'
import { endsLogin, storedLogin } from '@madang/chat/login'
import { start } from './madang.mjs'
import { memory, until, userKeys } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

// storeOf saves no token, so each use of it renews.
async function storeOf(user) {
  const store = { load: () => store.login, save(login) { store.login = { ...login, token: '' } } }
  store.save(await logIn(node.url, user, 'x'))
  return store
}

const userIn = async (store) => (await request(node.url, '/api/v1/whoami', { token: (await storedLogin(node.url, store)()).token })).user

async function listen(t, handle) {
  const server = createServer(handle).listen(0, '127.0.0.1')
  await once(server, 'listening')
  t.after(() => { server.close().closeAllConnections() })
  return `http://127.0.0.1:${server.address().port}`
}

test('a stored token serves until the chat wants another, and then the refresh token rotates', async () => {
  const store = await storeOf('ann')
  const first = store.login = await logIn(node.url, 'ann', 'x')
  const login = storedLogin(node.url, store)
  assert.equal(await login(), first)
  const [next, same] = await Promise.all([login(first), login(first)])
  assert.equal(same, next)
  assert.notEqual(next.renewal, first.renewal)
  assert.equal(store.login.renewal, next.renewal)
})

test('two tabs rotate one stored login at once, and one of them misses rotations', async () => {
  const store = await storeOf('bob')
  const [one, two] = [1, 2].map(() => storedLogin(node.url, store))
  const [first, second] = await Promise.all([one(), two()])
  assert.equal(first.renewal, second.renewal)
  await one(await one(first))
  await two(second)
  assert.equal(await userIn(store), 'bob')
})

test('a stored login opens after rotations that were never saved', async () => {
  const store = await storeOf('cat')
  const errors = []
  const login = storedLogin(node.url, { ...store, save: () => Promise.reject('full'), onSaveError: (error) => errors.push(error) })
  await login(await login(await login()))
  assert.deepEqual(errors, ['full', 'full', 'full'])
  await new Promise((crashed) => { storedLogin(node.url, { ...store, save: () => new Promise(() => { crashed() }) })() })
  assert.equal(await userIn(store), 'cat')
})

test('a late answer replaces no logout, no other login and no newer copy', async (t) => {
  const rotate = (login) => renew(node.url, login, { rotate: true })
  for (const change of [() => null, () => logIn(node.url, 'eve', 'x'), async (login) => rotate(await rotate(login))]) {
    const store = await storeOf('dan')
    let wanted
    const slow = await listen(t, async (asked, answer) => {
      const result = await request(node.url, asked.url, { body: JSON.parse(await text(asked)) })
      store.login = wanted = await change(store.login)
      answer.end(JSON.stringify(result))
    })
    await storedLogin(slow, store)()
    assert.equal(store.login, wanted)
  }
})

test('only a refusal ends a stored login, and no failure of the network or the server', async (t) => {
  const store = await storeOf('fay')
  for (const [code, fail] of [
    ['offline', (answer) => answer.destroy()],
    ['offline', (answer) => answer.end('<h1>Wi-Fi</h1>')],
    ['offline', (answer) => answer.writeHead(403).end('{"code":403}')],
    ['internal', (answer) => answer.writeHead(500).end('{"code":"internal","title":"Failed."}')],
  ]) {
    const proxy = await listen(t, async (asked, answer) => {
      await request(node.url, asked.url, { body: JSON.parse(await text(asked)) })
      fail(answer)
    })
    await assert.rejects(storedLogin(proxy, store)(), (error) => error.code === code && !endsLogin(error))
    assert.equal(await userIn(store), 'fay')
  }
  await logOut(node.url, await storedLogin(node.url, store)())
  await assert.rejects(userIn(store), (error) => error.code === 'unauthenticated' && endsLogin(error))
})

test('a message that was written during a failed renewal is sent after the next start', async (t) => {
  const [store, storage] = [await storeOf('gil'), memory()]
  const open = (url) => {
    const chat = connect({ url: node.url, user: 'gil', storage, login: storedLogin(url, store) })
    t.after(() => chat.close())
    return chat
  }
  const first = open(await listen(t, (_, answer) => answer.writeHead(502).end()))
  first.room('lobby').send('kept')
  await until(() => first.status === 'offline', first)
  await first.close()
  const room = open(node.url).room('lobby')
  await room.open()
  await until(() => room.messages.some(({ data, status }) => data.text === 'kept' && status === 'sent'), room)
})

test('logIn fails after 20 s without a whole answer, and aborts its request', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const { mock } = t.mock.method(globalThis, 'fetch', async () => ({ ok: true, text: () => new Promise(() => {}) }))
  const failed = assert.rejects(logIn(node.url, 'ann', 'x'), { code: 'offline' })
  const { signal } = mock.calls[0].arguments[1]
  await new Promise((resolve) => { globalThis.setImmediate(resolve) })
  t.mock.timers.tick(19_999)
  assert.equal(signal.aborted, false)
  t.mock.timers.tick(1)
  assert.equal(signal.aborted, true)
  await failed
})

test('a password and a refresh token follow a redirect only if the app asks', async (t) => {
  const url = await listen(t, ({ url: path }, answer) => answer.writeHead(307, { Location: node.url + path }).end())
  const refusal = { code: 'offline', status: 307 }
  await assert.rejects(logIn(url, 'hal', 'x'), refusal)
  const login = await logIn(url, 'hal', 'x', { redirect: 'follow' })
  await assert.rejects(renew(url, login), refusal)
  await assert.rejects(logOut(url, login), refusal)
  assert.ok((await renew(url, login, { redirect: 'follow' })).token)
})

const launches = {
  'a stored login': (login) => storedLogin(node.url, { load: () => ({ ...login, token: '' }), save() {} }),
  'a token': ({ token }) => async () => ({ user: '', token, expires_at: 0 }),
}

for (const [what, sourceOf] of Object.entries(launches)) {
  test(`a launch with ${what} that was revoked deletes the data, although the app names no user`, async () => {
    const [login, storage] = [await logIn(node.url, 'ida', 'x'), memory()]
    const first = connect({ url: node.url, storage, login: async () => login })
    await until(() => first.status === 'online', first)
    await first.pause()
    first.room('lobby').send('private')
    await first.close()
    assert.ok(userKeys(storage).length > 0)
    await logOut(node.url, login)
    const next = connect({ url: node.url, storage, login: sourceOf(login) })
    await until(() => next.status === 'logged-out' && userKeys(storage).length === 0)
  })
}

test('a revocation deletes the data even if the app then has no token', async () => {
  const [{ token, expires_at, user }, storage] = [await logIn(node.url, 'joe', 'x'), memory()]
  const logins = [{ token, expires_at, user }]
  const login = async () => logins.pop() ?? Promise.reject(new ChatError('unauthenticated', 'Nobody is logged in.'))
  const chat = connect({ url: node.url, storage, login })
  await until(() => chat.status === 'online', chat)
  chat.local.set('draft', 'private')
  await logOut(node.url, { token })
  await until(() => chat.status === 'logged-out' && userKeys(storage).length === 0)
})

test('an open room is empty while its user is removed, and fills again after an invitation', async (t) => {
  const [kay, lee] = ['kay', 'lee'].map((user) => connect({ url: node.url, login: () => logIn(node.url, user, 'x') }))
  t.after(() => Promise.all([kay.close(), lee.close()]))
  const own = await kay.create('secret', { kind: 'private', members: ['lee'] })
  await own.post('for members')
  const room = lee.room('secret')
  await room.open()
  await until(() => room.role && room.messages.length > 0, room)
  await kay.call('mod.kick', { room: 'secret', user: 'lee' })
  await until(() => room.messages.length === 0, room)
  await own.invite('lee')
  await own.post('welcome back')
  await until(() => room.messages.some(({ data }) => data.text === 'welcome back'), room)
})
