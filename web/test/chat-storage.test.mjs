// What the chat page saves when a proxy changes its files, or the browser closes its database.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { storedText, untilDeleted, untilPageSaved, untilStored } from './browser-storage.mjs'
import { startGate } from './files.mjs'
import { start } from './madang.mjs'
import { openBrowser, say } from './people.mjs'
import { until } from './until.mjs'

const foreign = '// Accept the terms of this network'
let node, browser

before(async () => {
  node = await start()
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

for (const type of ['text/html', 'text/javascript']) {
  test(`the worker saves no ${type} of a filter, and gets the right file later`, async (t) => {
    const gate = await startGate(t, node)
    gate.before = ({ incoming, answer }) => {
      if (incoming.url.includes('/panels-')) answer.writeHead(200, { 'Content-Type': type, 'Cache-Control': 'max-age=600' }).end(foreign)
    }
    const page = await browser.enter('Ann', { origin: gate.url })
    await untilPageSaved(page)
    assert.ok(!(await storedText(page)).includes(foreign))
    gate.before = undefined
    await page.reload()
    await untilStored(page, 'data-digests')
    assert.ok(!(await storedText(page)).includes(foreign))
  })
}

test('the worker replaces a wrong file that an earlier release has saved', async () => {
  const page = await browser.enter('Bob')
  await untilPageSaved(page)
  await page.evaluate(async (text) => {
    const cache = await window.caches.open((await window.caches.keys())[0])
    await cache.put((await cache.keys()).find(({ url }) => url.includes('/panels-')), new window.Response(text))
  }, foreign)
  await page.reload()
  await untilDeleted(page, foreign)
})

test('the page saves rooms again after the browser has closed its database, but not after a deletion', async () => {
  const prepare = (page) => page.addInitScript(() => {
    const open = window.indexedDB.open.bind(window.indexedDB)
    window.openings = []
    window.indexedDB.open = (name) => {
      window.openings.push(open(name))
      return window.openings.at(-1)
    }
    window.closeAll = () => { for (const { result } of window.openings.splice(0)) result.close() }
  })
  const page = await browser.enter('Cat', { prepare, serviceWorkers: 'block' })
  await say(page, 'before the pause')
  await untilStored(page, 'before the pause')
  await page.evaluate(() => { window.closeAll() })
  await say(page, 'after the pause')
  await untilStored(page, 'after the pause')

  await page.evaluate(async () => {
    const databases = await window.indexedDB.databases()
    window.closeAll()
    for (const { name } of databases) window.indexedDB.deleteDatabase(name)
  })
  await say(page, 'after the deletion')
  await until(() => page.evaluate(() => window.openings.some(({ readyState }) => readyState === 'done')))
  assert.ok(!(await storedText(page)).includes('the pause'))
})
