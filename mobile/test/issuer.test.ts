/** @jest-environment ./test/environment.js */
// Logins with tokens of the app's own issuer, against a real node.

import { ChatError, type Login } from '@madang/chat'
import { createHmac, randomUUID } from 'node:crypto'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { launch, online, quitAll, until } from './app'
import { api, network, startNode, type Node } from './network'
import { mockPhone } from './phone'

const secret = randomUUID() + randomUUID()
let node: Node
let folder: string

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'madang-issuer-'))
  await writeFile(join(folder, 'secret'), secret, { mode: 0o600 })
  node = await startNode({ dev: false, set: [`auth.jwt.hmac_secret_file=${join(folder, 'secret')}`] })
})
afterAll(() => Promise.all([node.stop(), rm(folder, { recursive: true })]))
afterEach(async () => {
  network.set('up')
  await quitAll()
})

/** A token is a little ahead, so that it counts as newer than a logout in the same second. */
function issue(user: string, ahead = 0): Login {
  const iat = Math.floor(Date.now() / 1000) + ahead
  const signed = [{ alg: 'HS256' }, { sub: user, iat, exp: iat + 3600 }].map(part => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  return { user, token: `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`, expires_at: (iat + 3600) * 1000 }
}

async function pushTokens(user: string): Promise<unknown[]> {
  const { devices } = await api(node, issue(user, 5).token, 'GET', 'me/devices')
  return (devices as { push?: unknown[] }[]).flatMap(({ push }) => push ?? [])
}

async function begin(user: string | null) {
  const login = jest.fn(() => Promise.resolve(user === null ? null : issue(user)))
  const phone = mockPhone({ url: node.url, login })
  return { login, phone, app: await launch(phone) }
}

test('the start asks the issuer once, and the logout ends the push token of the first run', async () => {
  const { login, phone, app } = await begin('auth0|ann')
  await online(app)
  expect(login).toHaveBeenCalledTimes(1)
  await app.session.enablePush()
  await app.quit()
  expect(await pushTokens('auth0|ann')).toHaveLength(1)

  login.mockRejectedValue(new Error('Network request failed'))
  const next = await launch(phone)
  expect([next.session.status, next.chat.me.id]).toEqual(['logged-in', 'auth0|ann'])
  await next.session.logOut()
  expect([await pushTokens('auth0|ann'), phone.files.size, phone.keyStore.size]).toEqual([[], 0, 0])
})

test('without a user of the issuer, logIn asks again', async () => {
  const { login, app } = await begin(null)
  expect(app.session).toMatchObject({ status: 'logged-out', problem: undefined })
  login.mockResolvedValueOnce({ token: 'only a token' } as Login)
  await expect(app.session.logIn()).rejects.toThrow('must return { user, token, expires_at }')
  login.mockResolvedValue(issue('shop/bob'))
  await app.session.logIn()
  await online(app)
  expect(app.chat.me.id).toBe('bob')
})

test('a first start without a network logs in when the network comes', async () => {
  const login = jest.fn(() => Promise.resolve(issue('cat'))).mockRejectedValueOnce(new Error('Network request failed'))
  const phone = mockPhone({ url: node.url, login })
  const app = await launch(phone)
  expect(app.session.problem?.code).toBe('offline')
  phone.changeNetwork()
  await online(app)
})

test.each(['first', 'second'])('an issuer that never answers at the %s start is asked again', async start => {
  const login = jest.fn(() => Promise.resolve(issue(start)))
  const phone = mockPhone({ url: node.url, login })
  if (start === 'second') await (await launch(phone)).quit()
  login.mockReturnValueOnce(new Promise(() => {}))
  const { setTimeout } = globalThis
  Object.assign(globalThis, { // the next timeout of a request ends at once
    setTimeout(run: () => void, ms: number, ...rest: []) {
      const isTimeout = ms === (start === 'first' ? 20_000 : 30_000) // of the phone, or of the library
      if (isTimeout) Object.assign(globalThis, { setTimeout })
      return setTimeout(run, isTimeout ? 0 : ms, ...rest)
    },
  })
  const app = await launch(phone)
  phone.changeNetwork()
  await online(app)
})

test('another user of the issuer never sends the messages of the last one', async () => {
  const { login, phone, app } = await begin('dan')
  await online(app)
  await app.session.enablePush()
  await app.chat.create('square', { kind: 'public', members: ['eve'] })
  network.set('down')
  await until(() => { expect(app.chat.status).toBe('offline') })
  app.chat.room('square').send('by dan')
  await app.quit()

  network.set('up')
  login.mockResolvedValue(issue('eve'))
  const next = await launch(phone)
  await until(() => { expect([next.chat.me.id, next.chat.status]).toEqual(['eve', 'online']) })
  await next.chat.room('square').post('by eve')
  const history = JSON.stringify(await api(node, issue('eve').token, 'GET', 'rooms/square/messages'))
  expect([history.match(/by (dan|eve)/g), phone.files.size]).toEqual([['by eve'], 1])
  await until(async () => { expect(await pushTokens('dan')).toEqual([]) })
})

test('null from the issuer logs the user out', async () => {
  const { login, phone, app } = await begin('fay')
  await app.quit()
  login.mockResolvedValue(null)
  const next = await launch(phone)
  await until(() => { expect([next.session.problem?.code, phone.files.size, phone.keyStore.size]).toEqual(['logged_out', 0, 0]) })
})

test('a user of the issuer deletes their account', async () => {
  const { phone, app } = await begin('auth0|gus')
  await online(app)
  await app.session.deleteAccount()
  expect([phone.files.size, phone.keyStore.size]).toEqual([0, 0])
  expect(await api(node, issue('auth0|gus', 5).token, 'GET', 'whoami')).not.toMatchObject({ status: 200 })
})

test.each([
  ['a clock that is 40 s ahead', 'hal', (user: string) => Promise.resolve(issue(user, 40))],
  ['a clock that is two hours behind', 'ida', (user: string) => Promise.resolve(issue(user, -7200))],
  ['a wrong key', 'jon', (user: string) => Promise.resolve({ ...issue(user), token: issue(user).token.replace(/[^.]+$/, 'AAAA') })],
  ['a refusal of the issuer', 'kim', () => Promise.reject(new ChatError('unauthenticated', 'Log in.'))],
])('%s deletes no unsent message', async (_, user, faulty) => {
  const { login, phone, app } = await begin(user)
  await online(app)
  await app.chat.create(user, { kind: 'private' })
  network.set('down')
  await until(() => { expect(app.chat.status).toBe('offline') })
  app.chat.room(user).send('unsent')
  await app.quit()

  network.set('up')
  login.mockImplementation(() => faulty(user))
  const next = await launch(phone)
  await until(() => { expect([next.session.status, !!next.session.problem]).toEqual(['logged-out', true]) })
  login.mockImplementation(() => Promise.resolve(issue(user)))
  await until(async () => {
    phone.changeNetwork()
    expect(JSON.stringify(await api(node, issue(user).token, 'GET', `rooms/${user}/messages`))).toContain('unsent')
  })
})

test('a logout from all devices deletes the data of an older token', async () => {
  const old = issue('lee', -5)
  const phone = mockPhone({ url: node.url, login: () => Promise.resolve(old) })
  const app = await launch(phone)
  await online(app)
  await api(node, issue('lee').token, 'POST', 'auth/logout', { all: true })
  await until(() => { expect([app.session.problem?.isRevoked, phone.files.size, phone.keyStore.size]).toEqual([true, 0, 0]) })
})
