// Today's SDK opens what the SDK of each release has saved, with today's node on the data of that time.
// With MADANG_GOLDEN, which scripts/golden.sh sets, the test first records a new release.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { openFixture, releases, startLasting, storedMessages, twoHoursOld, writeFixture } from '../golden/fixtures.mjs'
import { readStorage, writeStorage } from '../golden/storage.mjs'
import { shows } from '../until.mjs'
import { callAs, launch, newDirectory, sdk, tokenOf } from './app.mjs'
import { launchIn, newContext, serveEmptyPage } from './page.mjs'

const withoutSdk = ['bc1337a', '192c577', 'fe15de5']
const optionsFor = (origin) => ({ set: ['auth.login_ttl=1h', `listeners.web.origins=${origin}`] })

// Each function starts a paused app on the saved data. The app's dump stops it, and returns what it has saved.
const stores = {
  files(t, url, _, saved = {}) {
    const dir = newDirectory()
    for (const [name, text] of Object.entries(saved)) writeFileSync(join(dir, name), text)
    const app = launch(t, url, { dir })
    async function dump() {
      await app.kill()
      return Object.fromEntries(readdirSync(dir).map((name) => [name, readFileSync(join(dir, name), 'utf8')]))
    }
    return { ...app, dump }
  },
  async browser(t, url, origin, saved) {
    const page = await (await newContext(t)).newPage()
    await page.goto(origin)
    if (saved) await page.evaluate(writeStorage, saved)
    return { ...await launchIn(page, url), dump: () => page.evaluate(readStorage).finally(() => page.close()) }
  },
}

// Each store has a user of its own, and a room with that user's name.
const users = Object.entries(sdk === 'dart' ? { files: 'ann', browser: 'cat' } : { files: 'ann' })

const rowOf = ({ room, name, unread, mentions, last }) => [room, name, unread ?? 0, mentions ?? 0, last?.seq]

async function screenOf(app, room) {
  await app.do('open', room)
  const screen = { rooms: (await app.do('rooms')).map(rowOf), newest: (await app.do('newest')).data }
  for (const part of ['status', 'texts', 'refusals', 'unsent']) screen[part] = await app.do(part)
  return JSON.parse(JSON.stringify(screen))
}

async function use(app, node, user) {
  const post = (text, more) => callAs(node, 'bob', `/rooms/${user}/messages`, { data: { text }, ...more })
  await callAs(node, 'bob', '/rooms', { room: user, kind: 'private', name: 'Fruit 🍎', members: [user] })
  const { seq: thread } = await post('apple')
  await app.enter(user, user)
  await app.do('send', 'pear')
  await app.shows('unsent', 0)
  await post('plum', { thread, mentions: [user] })
  await post('fig')
  await app.do('send', 'x'.repeat(257 * 1024))
  await app.shows('refusals', ['too_large'])
  await app.shows('texts', ['apple', 'pear', 'plum', 'fig'])
  await app.shows('rooms', 1, ([row]) => row.mentions)
  await app.do('pause')
  await app.do('read', 'fig')
  await app.do('react', 'apple')
  for (const text of ['unsent 1', 'unsent 2']) await app.do('send', text)
  await app.do('pause')
}

if (process.env.MADANG_GOLDEN) {
  test('record what an app saves', async (t) => {
    const origin = await serveEmptyPage(t)
    const node = await startLasting(optionsFor(origin))
    t.after(() => node.stop())
    const device = {}
    for (const [store, user] of users) {
      const app = await stores[store](t, node.url, origin)
      await use(app, node, user)
      device[store] = { screen: await screenOf(app, user), saved: await app.dump() }
    }
    await writeFixture(sdk, node, device)
  })
}

async function open(t, release, store, addressOf = (url) => url) {
  const origin = await serveEmptyPage(t)
  const { node, savedAt, device } = await openFixture(release, sdk, optionsFor(origin))
  t.after(() => node.stop())
  const { screen, saved } = device[store]
  return { node, screen, app: await stores[store](t, addressOf(node.url), origin, twoHoursOld(saved, savedAt)) }
}

async function checkDelivery(app, node, user) {
  await app.shows('unsent', 0)
  await app.do('send', 'new') // It follows whatever the outbox still has.
  await app.shows('unsent', 0)
  const own = ['unsent 1', 'unsent 2', 'new'].map((text) => `${user}: ${text}`)
  const stored = await storedMessages(node, await tokenOf(node, 'bob'), user)
  assert.deepEqual(stored, ['bob: apple', `${user}: pear`, 'bob: plum', 'bob: fig', ...own])
  const { messages } = await callAs(node, 'bob', `/rooms/${user}/messages?after=0&view=chat`)
  assert.deepEqual(messages.find(({ data }) => data?.text === 'apple').reactions, { '👍': 1 })
  assert.deepEqual(await app.do('refusals'), ['too_large'])
}

for (const release of releases.filter((name) => !withoutSdk.includes(name))) {
  for (const [store, user] of users) {
    test(`the ${store} of ${release}: the app shows all offline, and sends its read marks and outbox`, async (t) => {
      const { node, screen, app } = await open(t, release, store)
      const counts = async () => (await callAs(node, user, '/rooms')).rooms.map((row) => [row.unread ?? 0, row.mentions ?? 0])
      assert.deepEqual(await counts(), [[3, 1]])
      assert.deepEqual(await screenOf(app, user), screen)
      await app.resume()
      await shows(counts, [[0, 0]])
      await checkDelivery(app, node, user)
    })
  }

  test(`the saved lineage of ${release} finds the outbox at another address`, async (t) => {
    const { node, app } = await open(t, release, 'files', (url) => url.replace('127.0.0.1', 'localhost'))
    await checkDelivery(await app.enter('ann', 'ann'), node, 'ann')
  })
}
