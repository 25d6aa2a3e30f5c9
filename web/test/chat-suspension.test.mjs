// A suspended namespace, as its users and its backend see it.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { storedLogin } from '@madang/chat/login'
import { createService } from '@madang/chat/server'
import { binary, start } from './madang.mjs'
import { run } from './package.mjs'
import { openBrowser, write } from './people.mjs'
import { memory, until } from './until.mjs'

let home, node, service
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'madang-suspension-'))
  const made = await run(binary, ['token', 'service', 'saas', '--namespace', '*', '--scope', 'namespaces,rooms,send_as,read'])
  await writeFile(join(home, 'keys'), made.stderr.trim().split('\n').at(-1))
  node = await start({ set: [`auth.service_keys_file=${join(home, 'keys')}`] })
  service = createService({ url: node.url, key: made.stdout })
})
after(async () => {
  await node?.stop()
  await rm(home, { recursive: true, force: true })
})

const suspend = (namespace, suspended) => service.call('namespaces.put', { namespace, suspended })
const openRoom = (namespace) => service.inNamespace(namespace).call('room.put', { room: 'order', members: [{ user: 'ann' }] })

test('a key for all namespaces chooses one, in any order with its user', async () => {
  await openRoom('one')
  await service.inNamespace('one').as('ann').send('order', 'a')
  await service.as('ann').inNamespace('one').send('order', 'b')
  const { messages } = await service.inNamespace('one').call('history', { room: 'order', type: 'text' })
  assert.deepEqual(messages.map(({ from }) => from.user), ['ann', 'ann'])
  await assert.rejects(service.call('room.get', { room: 'order' }), { code: 'not_found' })
  for (const name of ['', undefined]) assert.throws(() => service.inNamespace(name), { code: 'bad_payload' })
  await suspend('one', true)
  await assert.rejects(openRoom('one'), { code: 'suspended', retryAfter: 30 })
})

test('a refused renewal keeps the refresh token, and the chat waits as long as the node asks', async (t) => {
  let saved = { ...await logIn(node.url, 'two/ann', 'x'), token: '' }
  const { renewal } = saved
  const renew = storedLogin(node.url, { load: () => saved, save: (next) => { saved = next } })
  await suspend('two', true)
  const login = t.mock.fn(renew)
  const chat = connect({ url: node.url, user: 'two/ann', login, storage: memory() })
  t.after(() => chat.close())
  await until(() => chat.suspended, chat)
  chat.reconnect()
  chat.room('order').send('waits')
  await suspend('two', false)
  assert.deepEqual([chat.status, chat.unsent, saved.renewal, login.mock.callCount()], ['offline', 1, renewal, 1])
  assert.ok((await renew()).token)
})

test('a chat does not take a suspension for a failure of its node', async (t) => {
  const other = t.mock.fn((socket) => socket.destroy())
  const server = createServer(other).listen(0, '127.0.0.1')
  t.after(() => server.close())
  await once(server, 'listening')
  const login = await logIn(node.url, 'four/ann', 'x')
  await suspend('four', true)
  const chat = connect({ url: node.url, urls: [`http://127.0.0.1:${server.address().port}`], login: async () => login })
  t.after(() => chat.close())
  await until(() => chat.suspended, chat)
  assert.equal(other.mock.callCount(), 0)
  await suspend('four', false)
  await until(() => chat.status === 'online', chat)
  assert.equal(chat.suspended, false)
})

test('the chat page says why it is offline, and sends what has waited after the resumption', async (t) => {
  const browser = await openBrowser(node.url)
  t.after(() => browser.close())
  await openRoom('three')
  const askForPassword = (page) => page.route('**/api/v1/connect', async (route) => { // A name alone cannot have a namespace.
    const json = await (await route.fetch()).json()
    await route.fulfill({ json: { ...json, accounts: { ...json.accounts, password: 'needed' } } })
  })
  const page = await browser.visit({ hash: '#order', prepare: askForPassword })
  await page.locator('[name=user]').fill('three/ann')
  await page.locator('[name=password]').fill('x')
  await page.keyboard.press('Enter')
  await page.locator('.composer').waitFor()
  await suspend('three', true)
  await page.locator('.banner').getByText('This chat service is suspended.').waitFor()
  await write(page, 'waited')
  await suspend('three', false)
  await page.locator('article[data-seq]', { hasText: 'waited' }).waitFor()
  assert.deepEqual([await page.locator('.banner').count(), browser.faults], [0, []])
})
