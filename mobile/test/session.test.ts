/** @jest-environment ./test/environment.js */
// Logins with a password, against a real node.

import loadSQLite from 'sql.js/dist/sql-wasm-inline.js'
import { launch, online, quitAll, until, type App } from './app'
import { api, network, startNode, type Node } from './network'
import { mockPhone, type MockPhone } from './phone'

const password = 'correct horse'
let node: Node
let users = 0

beforeAll(async () => {
  node = await startNode({ dev: false, set: ['auth.register=open', 'limits.register_rate=0'] })
})
afterAll(() => node.stop())
afterEach(async () => {
  network.set('up')
  await quitAll()
})

interface Listed { device: string; push?: { token: string }[] }

/** signUp registers a user on a phone. The same user has a laptop, which looks at the node. */
async function signUp(phone = mockPhone({ url: node.url }), given?: App) {
  const user = `user-${'abcdefghjkmnpqrstuvwxyz'.charAt(users % 23)}${'x'.repeat(users++ / 23)}`
  const app = given ?? await launch(phone)
  await app.session.register({ user, password, name: 'Ann' })
  await online(app)
  const { token } = await api(node, '', 'POST', 'auth/login', { user, password })
  const laptop = (method: string, path: string, body?: object) => api(node, token as string, method, path, body)
  const devices = async () => (await laptop('GET', 'me/devices')).devices as Listed[]
  await app.chat.create(user, { kind: 'private' })
  const texts = async () => ((await laptop('GET', `rooms/${user}/messages`)).messages as { data?: { text?: string } }[]).flatMap(({ data }) => data?.text ?? [])
  return { phone, app, user, laptop, devices, texts }
}

const keysOf = (phone: MockPhone) => JSON.parse([...phone.keyStore.values()].join()) as { login: { renewal: string; device: string } }
const expectEmpty = (phone: MockPhone) => until(() => { expect([...phone.files.keys(), ...phone.keyStore.keys()]).toEqual([]) })
const loggedOut = (app: App) => until(() => { expect(app.session.status).toBe('logged-out') })

test('login, push token and logout name one device, also in StrictMode', async () => {
  const { phone, app, devices } = await signUp()
  expect([app.chat.me.name, app.session.isPushOn, network.connections]).toEqual(['Ann', false, 1])
  expect(await app.session.enablePush()).toBe(true)
  expect(await devices()).toMatchObject([{ device: expect.stringMatching(/^Mock \w{8}$/) as string, push: [{ token: 'token-of-the-mock' }] }])

  phone.system.badge = 3
  await app.session.logOut()
  await loggedOut(app)
  expect([await devices(), phone.system.badge, app.session.problem, app.problems]).toEqual([[], 0, undefined, []])
  await expectEmpty(phone)
})

test('a wrong password leaves nothing on the phone', async () => {
  const { user } = await signUp()
  const phone = mockPhone({ url: node.url })
  const app = await launch(phone)
  await expect(app.session.logIn(user, 'wrong')).rejects.toMatchObject({ code: 'unauthenticated' })
  await expect(app.session.register({ user, password })).rejects.toMatchObject({ code: 'conflict' })
  await expectEmpty(phone)
})

test('only the key store has the secret, and nothing has the password', async () => {
  const { phone, app } = await signUp()
  await app.quit()
  const files = [...phone.files.values()].map(file => Buffer.from(file.export()).toString('latin1')).join()
  expect(files).toContain(keysOf(phone).login.device)
  expect(files).not.toContain(keysOf(phone).login.renewal.slice(-40))
  expect(files + [...phone.keyStore.values()].join()).not.toContain(password)
})

test('a start without a network is logged in, and its message arrives once after another start', async () => {
  const { phone, app, user, texts } = await signUp()
  await app.quit()
  network.set('down')
  const offline = await launch(phone)
  expect([offline.session.status, offline.chat.me.id]).toEqual(['logged-in', user])
  offline.chat.room(user).send('from the tunnel')
  await offline.quit()

  network.set('up')
  await launch(phone)
  await until(async () => { expect(await texts()).toEqual(['from the tunnel']) })
})

test('with formerUrl, an app with a new address keeps its login and its unsent message', async () => {
  const { phone, app, user, texts } = await signUp()
  await app.chat.pause()
  app.chat.room(user).send('from the old version')
  await app.quit()

  const updated = await launch({ ...phone, url: node.url.replace('127.0.0.1', 'localhost'), formerUrl: node.url })
  expect(updated.session.status).toBe('logged-in')
  await until(async () => { expect(await texts()).toEqual(['from the old version']) })
  expect(updated.chat.url).toContain('localhost')
  await updated.session.logOut()
  await expectEmpty(phone)
})

test('each start rotates the secret, and a key store that cannot be written ends no login', async () => {
  const { phone, app } = await signUp()
  const { renewal } = keysOf(phone).login
  await app.quit()
  const set = jest.spyOn(phone.secrets, 'set').mockRejectedValue(new Error('The disk is full.'))
  const unsaved = await launch(phone)
  await online(unsaved)
  expect(unsaved.problems).toMatchObject([{ code: 'storage' }])

  const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 86_400_000) // the next connection renews again
  await unsaved.chat.pause()
  unsaved.chat.resume()
  await until(() => { expect(set).toHaveBeenCalledTimes(2) })
  clock.mockRestore()
  await unsaved.quit()
  set.mockRestore()

  await online(await launch(phone))
  expect(keysOf(phone).login.renewal).not.toBe(renewal)
})

test('the socket is open only in the foreground', async () => {
  const { phone, app, user, texts } = await signUp()
  app.chat.room(user).send('last words')
  phone.setForeground(false)
  await until(() => { expect(network.connections).toBe(0) })
  expect(await texts()).toEqual(['last words'])
  phone.changeNetwork()
  expect(app.chat.paused).toBe(true)

  await app.quit()
  const woken = await launch(phone)
  expect(woken.chat.paused).toBe(true)
  phone.setForeground(true)
  await online(woken)
})

test('another network makes the chat connect at once', async () => {
  const { phone, app } = await signUp()
  const resume = jest.spyOn(app.chat, 'resume')
  phone.changeNetwork()
  expect(resume).toHaveBeenCalledTimes(1)
})

test('a killed node ends no login', async () => {
  const { phone, app } = await signUp()
  await app.quit()
  await node.kill()
  const next = await launch(phone)
  await until(() => { expect(next.problems).toMatchObject([{ code: 'offline' }]) })
  await node.run()
  phone.changeNetwork()
  await online(next)
})

test('a logout without a network deletes the data at once, and ends the push token later', async () => {
  const { phone, app, user, devices } = await signUp()
  await app.session.enablePush()
  network.set('down')
  await app.session.logOut()
  await app.quit()
  expect(phone.files.size).toBe(0)
  expect((await launch(phone)).session.status).toBe('logged-out')
  expect(await devices()).toMatchObject([{ push: [{}] }])

  Object.assign(phone.system, { shown: [{ user, room: user, seq: 2 }], badge: 1 }) // the network has returned while the app was closed
  network.set('up')
  phone.changeNetwork()
  await expectEmpty(phone)
  expect([await devices(), phone.system.shown, phone.system.badge]).toEqual([[], [], 0])
})

test('a late logout does not end the next login of the same user', async () => {
  const { phone, app, user, devices } = await signUp()
  network.set('down')
  await app.session.logOut()
  network.set('up')
  await app.session.logIn(user, password)
  await until(() => { expect(keysOf(phone)).toMatchObject({ logouts: [] }) })
  await app.quit()
  await online(await launch(phone))
  expect(await devices()).toMatchObject([{ device: keysOf(phone).login.device }])
})

test('a logout also ends a login that is under way', async () => {
  const { phone, app, user, devices } = await signUp()
  await app.session.logOut()
  const loggingIn = app.session.logIn(user, password)
  await Promise.all([app.session.logOut(), expect(loggingIn).rejects.toMatchObject({ code: 'unauthenticated' })])
  expect([app.session.status, phone.files.size, phone.keyStore.size, await devices()]).toEqual(['logged-out', 0, 0, []])
})

test('a request without an answer does not delay the deletion at a logout', async () => {
  const { phone, app } = await signUp()
  await app.quit()
  network.set('silent')
  jest.useFakeTimers({ doNotFake: ['nextTick', 'queueMicrotask', 'setImmediate'] })
  try {
    const next = await launch(phone)
    const loggingOut = next.session.logOut()
    while (phone.files.size > 0) await new Promise(setImmediate)
    await jest.advanceTimersByTimeAsync(21_000)
    await loggingOut
  } finally {
    jest.useRealTimers()
  }
  expect(keysOf(phone)).toMatchObject({ logouts: [{}] })
})

test('a start finishes the deletion that a crash has interrupted', async () => {
  const phone = mockPhone({ url: node.url })
  const { app, devices } = await signUp(phone)
  jest.spyOn(phone.databases, 'remove').mockRejectedValueOnce(new Error('killed'))
  await expect(app.session.logOut()).rejects.toThrow('killed')
  await app.quit()
  expect((await launch(phone)).session.status).toBe('logged-out')
  await expectEmpty(phone)
  expect(await devices()).toEqual([])
})

test('a secret without a database is discarded, and its login ends', async () => {
  const { phone, app, devices } = await signUp()
  await app.quit()
  phone.files.clear()
  expect((await launch(phone)).session).toMatchObject({ status: 'logged-out', problem: undefined })
  await expectEmpty(phone)
  expect(await devices()).toEqual([])
})

test('a damaged database is replaced, and the user can log in again', async () => {
  const { phone, app, user } = await signUp()
  await app.quit()
  const { Database } = await loadSQLite()
  for (const name of phone.files.keys()) phone.files.set(name, new Database(new Uint8Array(4096).fill(1)))
  const next = await launch(phone)
  expect(next.session).toMatchObject({ status: 'logged-out', problem: undefined })
  await next.session.logIn(user, password)
  await online(next)
})

test('a locked key store deletes nothing, and is read again in the foreground', async () => {
  const { phone, app } = await signUp()
  await app.quit()
  jest.spyOn(phone.secrets, 'get').mockRejectedValueOnce(new Error('The phone is locked.'))
  const next = await launch(phone)
  expect(next.session.problem).toMatchObject({ code: 'storage', title: 'The phone is locked.' })
  phone.setForeground(true)
  await online(next)
})

test.each(['logout', 'login of another user'])('after a start with a locked key store, a %s deletes the last user', async action => {
  const { phone, app, devices } = await signUp()
  const [file = ''] = phone.files.keys()
  await app.quit()
  jest.spyOn(phone.secrets, 'get').mockRejectedValueOnce(new Error('The phone is locked.'))
  const next = await launch(phone)
  await (action === 'logout' ? next.session.logOut() : signUp(phone, next))
  expect(phone.files.has(file)).toBe(false)
  await until(async () => { expect(await devices()).toEqual([]) })
})

test.each(['{', 'null', '{"login":7,"logouts":[null],"owner":{}}'])('the damaged value %s in the key store asks for a login', async value => {
  const phone = mockPhone()
  jest.spyOn(phone.secrets, 'get').mockResolvedValue(value)
  expect((await launch(phone)).session).toMatchObject({ status: 'logged-out', problem: undefined })
})

test.each([
  ['the removal of the device', (_: string, device: string) => `me/devices/${encodeURIComponent(device)}`],
  ['the erasure of the user', (user: string) => `users/${user}?mode=erase`],
])('%s deletes the saved data and says why', async (_, path) => {
  const { phone, app, user, laptop } = await signUp()
  expect(await laptop('DELETE', path(user, keysOf(phone).login.device))).toMatchObject({ status: 200 })
  await loggedOut(app)
  expect(app.session.problem).toMatchObject({ code: 'unauthenticated', title: expect.stringMatching(/log in again/i) as string })
  await expectEmpty(phone)
})

/** expire makes the node refuse a login without a revocation, and moves the phone's date beyond the login's time. */
async function expire({ phone, app, user }: Awaited<ReturnType<typeof signUp>>): Promise<App> {
  network.set('down')
  await until(() => { expect(app.chat.status).toBe('offline') })
  app.chat.room(user).send('unsent')
  await app.quit()
  const { renewal } = keysOf(phone).login
  for (const [key, keys] of phone.keyStore) phone.keyStore.set(key, keys.replace(renewal, `${renewal.slice(0, -8)}AAAAAAAA`))
  network.set('up')
  const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 31 * 86_400_000)
  const next = await launch(phone)
  await loggedOut(next)
  clock.mockRestore()
  expect(next.session.problem?.code).toBe('token_expired')
  return next
}

test('an expired login keeps unsent messages for the same user', async () => {
  const first = await signUp()
  const app = await expire(first)
  await app.session.logIn(first.user, password)
  await until(async () => { expect(await first.texts()).toEqual(['unsent']) })
  expect(app.session.problem).toBeUndefined()
})

test('the login of another user deletes the data of the last one', async () => {
  const first = await signUp()
  const { phone } = first
  const [file] = phone.files.keys()
  const { app, user } = await signUp(phone, await expire(first))
  expect([phone.files.size, phone.files.has(file ?? ''), await first.texts()]).toEqual([1, false, []])
  phone.tap({ user: first.user, room: first.user })
  phone.tap({ user, room: user })
  expect(app.tapped).toEqual([user])
})

test('the deletion of the account needs the right password and a network', async () => {
  const { phone, app, user } = await signUp()
  await expect(app.session.deleteAccount('wrong')).rejects.toMatchObject({ code: 'unauthenticated' })
  network.set('down')
  await expect(app.session.deleteAccount()).rejects.toMatchObject({ code: 'offline' })
  expect(app.session.status).toBe('logged-in')

  network.set('up')
  await app.session.deleteAccount(password)
  await expectEmpty(phone)
  expect(app.session).toMatchObject({ status: 'logged-out', problem: undefined })
  await expect(app.session.logIn(user, password)).rejects.toMatchObject({ code: 'unauthenticated' })
})

test('with edit_window, the deletion of the account keeps its messages', async () => {
  const strict = await startNode({ dev: true })
  try {
    const { token } = await api(strict, '', 'POST', 'auth/login', { user: 'admin', password })
    await api(strict, token as string, 'PATCH', 'namespace', { edit_window: 60 })
    const app = await launch(mockPhone({ url: strict.url }))
    await app.session.logIn('ann', password)
    await online(app)
    await app.session.deleteAccount()
    expect(await api(strict, token as string, 'GET', 'users/ann')).toMatchObject({ deleted: 'anonymise' })
  } finally {
    await quitAll()
    await strict.stop()
  }
})
