// Today's library opens what the library of each release has saved. golden/record-library.mjs writes the fixture.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logIn, renew } from '@madang/chat'
import { cacheFormat } from '@madang/chat/cache'
import { screenOf, startApp, storageOn } from './golden/app.mjs'
import { isSince050, openFixture, releases, storedMessages } from './golden/fixtures.mjs'
import { shows } from './until.mjs'

for (const release of releases) {
  test(`the library opens the cache, outbox, files and positions of ${release}`, async (t) => {
    const { node, device, savedAt } = await openFixture(release, 'library')
    t.after(() => node.stop())
    t.mock.method(Date, 'now', () => savedAt + Math.round(process.uptime() * 1000))
    assert.equal(cacheFormat, device.cacheFormat, 'apps empty a shelf of another format')

    const { chat } = startApp(t, node.url, device, () => renew(node.url, device.login))
    await chat.pause()
    chat.room('fruit').open().catch(() => {}) // only the cache can answer now
    await shows(() => screenOf(chat), device.screen, chat)
    assert.deepEqual(chat.local.get('tab'), { open: 'fruit' })

    const handled = []
    chat.handle(async ({ data }) => { handled.push(data.text) })
    chat.resume()
    await shows(() => storedMessages(node, device.login.token, 'fruit'), [
      'bob: apple', 'ann: ripe pear', 'bob: plum, sent.txt: a sent file', 'ann: unsent', 'ann: unsent with a file, unsent.txt: an unsent file',
    ])
    await shows(() => [handled, device.files], [['plum'], {}])
    const next = await logIn(node.url, 'ann', 'x', { storage: storageOn(device.storage) })
    assert.equal(next.device, device.login.device)
    await chat.close()
  })
}

for (const release of releases.filter(isSince050)) {
  test(`the library finds the outbox of ${release} at another address, by the saved lineage id`, async (t) => {
    const { node, device, savedAt } = await openFixture(release, 'library')
    t.after(() => node.stop())
    t.mock.method(Date, 'now', () => savedAt + Math.round(process.uptime() * 1000))
    const { chat } = startApp(t, node.url.replace('127.0.0.1', 'localhost'), device, () => renew(node.url, device.login))
    await shows(async () => (await storedMessages(node, device.login.token, 'fruit')).slice(3), [
      'ann: unsent', 'ann: unsent with a file, unsent.txt: an unsent file',
    ])
    await chat.close()
  })
}
