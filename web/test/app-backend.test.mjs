// The node of madang init --app, with the tokens and the key that it prints, and the mistakes of an app's developer.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { createService, createToken } from '@madang/chat/server'
import mqtt from 'mqtt'
import { launch } from './browser.mjs'
import { addAppKey, addKey, createNamespace, importOrder } from './imported.mjs'
import { binary, freePort, start } from './madang.mjs'
import { run } from './package.mjs'
import { until } from './until.mjs'

let home, site, origin, node, browser, secret, key, tenantKey, operatorKey

before(async () => {
  site = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end('<title>Shop</title>')).listen(0, '127.0.0.1')
  await once(site, 'listening')
  origin = `http://localhost:${site.address().port}`
  home = await mkdtemp(join(tmpdir(), 'madang-init-'))
  const { stdout } = await run(binary, ['init', '--app', origin, '--dir', home])
  const variables = Object.fromEntries(stdout.trimEnd().split('\n').map((line) => line.split('=')))
  secret = variables.MADANG_SECRET
  key = variables.MADANG_KEY
  tenantKey = await addAppKey(home, 'shop')
  operatorKey = await addKey(home, 'operator', 'admin,namespaces', '*')
  node = await start({ config: join(home, 'madang.yaml'), dev: false })
  await createNamespace({ url: node.url, key: operatorKey, namespace: 'shop' })
})
after(async () => {
  await browser?.close()
  await node?.stop()
  site?.close()
  await rm(home, { recursive: true, force: true })
})

async function chatOf(t, options) {
  const chat = connect({ url: node.url, login: async () => createToken({ secret, ...options }) })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  return chat
}

// outcomeInPage returns "online", or the first problem that the library reports to a page.
async function outcomeInPage(t, pageOrigin, login) {
  const page = await browser.newPage()
  t.after(() => page.close())
  await page.goto(pageOrigin)
  return page.evaluate(async ({ url, login }) => {
    const chat = (await import(`${url}/lib/madang-chat.js`)).connect({ url, login: async () => login })
    return new Promise((resolve) => {
      chat.on('problem', ({ title }) => resolve(title))
      chat.on('change', () => chat.status === 'online' && resolve('online'))
    })
  }, { url: node.url, login })
}

test('a token of createToken logs in', async (t) => {
  for (const user of [0, 17, 2n ** 63n, 'auth0|64f1c2']) {
    const chat = await chatOf(t, { secret: `${secret}\r\n`, user, name: '박미아', picture: null, level: 7 })
    const me = await chat.call('whoami')
    assert.deepEqual([me.user, me.name, me.level, chat.me.id], [String(user), '박미아', 7, String(user)])
  }
  const other = await chatOf(t, { user: 'ann', namespace: 'shop' })
  assert.equal((await other.call('whoami')).namespace, 'shop')

  t.mock.method(Date, 'now', () => 1_000_500)
  assert.equal(createToken({ secret, user: 1 }).expires_at, 4_600_000)
  assert.equal(createToken({ secret, user: 1, ttl: 60 }).expires_at, 1_060_000)
})

test('createToken names the wrong option', () => {
  const wrong = {
    secret: [undefined, '', 'short', 7],
    user: [undefined, null, '', '-', 'other/ann', 'svc~app', 'a+b@example.com', 'ann\n', 'a'.repeat(61), 1.5, 2 ** 53, NaN, {}],
    namespace: ['', 'a/b', null],
    level: [1.5, '7', NaN, 2 ** 53],
    ttl: [0, 1.5, '1h'],
  }
  for (const [option, values] of Object.entries(wrong)) {
    for (const value of values) {
      assert.throws(() => createToken({ secret, user: 'ann', [option]: value }), { code: 'bad_payload', title: new RegExp(`^${option} `) })
    }
  }
})

test('a service without its variables fails at the call, not in the build', async () => {
  await assert.rejects(createService({ url: undefined, key }).call('whoami'), { code: 'bad_payload', title: /^url .*MADANG_URL/ })
  const keyless = createService({ url: node.url, key: undefined }).as('ann')
  await assert.rejects(keyless.send('order', 'hello'), { code: 'unauthenticated', title: /^key .*MADANG_KEY/ })
})

test('a page hears which setting is wrong', async (t) => {
  browser = await launch()
  const login = createToken({ secret, user: 'ann' })
  assert.equal(await outcomeInPage(t, origin, login), 'online')
  assert.equal(await outcomeInPage(t, origin, createToken({ secret, user: 'ann', namespace: 'shop' })), 'online')
  assert.match(await outcomeInPage(t, origin, createToken({ secret, user: 'ann', namespace: 'shpo' })), /auth\.namespaces/)
  const other = origin.replace('localhost', '127.0.0.1')
  assert.ok((await outcomeInPage(t, other, login)).includes(`listeners.web.origins has ${other}`))
  assert.match(await outcomeInPage(t, origin, createToken({ secret: 'x'.repeat(64), user: 'ann' })), /auth\.jwt\.hmac_secret_file/)
})

test('a node on another port of the page’s host is another origin', async (t) => {
  globalThis.location = { origin: 'http://127.0.0.1' }
  t.after(() => delete globalThis.location)
  await assert.rejects(logIn(`http://127.0.0.1:${await freePort()}`, 'ann', 'secret'), { title: /listeners\.web\.origins has/ })
})

test('a node without pages says why /lib/ is missing', async (t) => {
  const bare = await start({ set: ['listeners.web.pages=false'] })
  t.after(bare.stop)
  const response = await fetch(`${bare.url}/lib/element.js`)
  assert.equal(response.status, 404)
  assert.match((await response.json()).detail, /listeners\.web\.pages/)
})

// Both namespaces have the same users and rooms, so whatever one leaks into the other fails a test.
for (const namespace of [undefined, 'shop']) {
  const where = namespace ? ', in a second namespace' : ''

  for (const { kind, room, buyer, seller } of [
    { kind: 'a new', room: 'order-1', buyer: 'bea', seller: 'sam' },
    { kind: 'an imported', room: 'order-2', buyer: 'ann@example.com', seller: 'auth0|7d3e9b' },
  ]) {
    test(`the backend opens ${kind} room, and its members see each other${where}`, async (t) => {
      const isImported = kind === 'an imported'
      if (isImported) await importOrder({ url: node.url, key: operatorKey, namespace, room, buyer, seller, read: 1 })
      const service = createService({ url: node.url, key: namespace ? tenantKey : key })
      const members = [{ user: buyer }, { user: seller, name: 'Sam', picture: 'https://shop.example/sam.png' }]
      assert.equal((await service.call('room.put', { room, name: 'Red bike', members })).created, !isImported)
      await service.send(room, 'Paid')
      const bea = await chatOf(t, { namespace, user: buyer })
      const { name, attributes } = await bea.call('user.get', { user: seller })
      assert.deepEqual([name, attributes.avatar], ['Sam', 'https://shop.example/sam.png'])
      const { messages } = await bea.call('history', { room, view: 'chat' })
      assert.deepEqual(messages.map(({ from }) => from.user), [...(isImported ? [buyer, seller, 'svc~app'] : []), 'svc~app'])
      const [row] = (await bea.call('rooms.list')).rooms
      assert.deepEqual([row.name, row.peer.name, row.unread], ['Red bike', 'Sam', isImported ? 3 : 1])
      await assert.rejects(bea.call('room.leave', { room }), { code: 'forbidden' })
    })
  }

  test(`a user reaches nobody outside their rooms${where}`, async (t) => {
    await chatOf(t, { namespace, user: 'stranger', name: 'Stranger' })
    const buyer = await chatOf(t, { namespace, user: 'buyer' })
    const forbidden = { code: 'forbidden' }
    await assert.rejects(buyer.call('room.create', { room: 'mine', kind: 'public' }), forbidden)
    await assert.rejects(buyer.call('user.search', { q: 'str' }), forbidden)
    await assert.rejects(buyer.call('user.get', { user: 'stranger' }), { code: 'not_found' })
    await assert.rejects(buyer.direct('stranger').post('hello'), forbidden)
    for (const attribute of ['avatar', 'bio', 'lang', 'status', 'timezone']) {
      await assert.rejects(buyer.call('user.set', { user: 'buyer', attributes: { [attribute]: 'Call me' } }), forbidden)
    }

    const { user, token } = createToken({ secret, namespace, user: 'buyer' })
    const options = { protocolVersion: 5, reconnectPeriod: 0 }
    const topicNameInvalid = 0x90
    const stock = await mqtt.connectAsync(node.mqtt, { ...options, username: user, password: token })
    t.after(() => stock.endAsync(true))
    await assert.rejects(stock.publishAsync('market/offers', 'hello', { qos: 1 }), { code: topicNameInvalid })
    await assert.rejects(stock.subscribeAsync('market/#'), /Not authorized/)
    await assert.rejects(mqtt.connectAsync(node.mqtt, options), /Not authorized|Bad User Name/)
  })
}
