// The pages belong to the browser's present user, and follow the node's clock.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { start } from './madang.mjs'
import { bubble, elsewhere, openBrowser, say } from './people.mjs'
import { shows } from './until.mjs'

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

// Playwright turns the back-forward cache off, so the test sends its events.
const transition = (page, type) => page.evaluate((name) => window.dispatchEvent(new window.PageTransitionEvent(name, { persisted: true })), type)

test('a restored page keeps its room and draft, unless the user has logged out', async () => {
  const page = await browser.enter('Ann')
  await say(page, 'mine')
  await page.locator('textarea').fill('a draft')
  await transition(page, 'pagehide')
  assert.equal(await page.locator('article, textarea').count(), 0)
  await transition(page, 'pageshow')
  await bubble(page, 'mine').waitFor()
  await shows(() => page.locator('textarea').inputValue(), 'a draft')

  await transition(page, 'pagehide')
  await page.evaluate(() => window.sessionStorage.clear())
  await transition(page, 'pageshow')
  await page.locator('.log-in input').waitFor()
  assert.equal(new URL(page.url()).hash, '')
})

test('a hidden page notifies although its clock is nine hours ahead', async (t) => {
  const prepare = (page) => page.addInitScript(() => {
    const { now } = Date
    Date.now = () => now() + 9 * 3_600_000
    window.localStorage.setItem('madang-chat:notify', 'yes')
    window.notified = []
    window.Notification = Object.assign(function (_, { body }) { window.notified.push(body) }, { permission: 'granted' })
  })
  const page = await browser.enter('Bob', { prepare })
  await page.evaluate(() => { Object.defineProperty(document, 'hidden', { value: true }) })
  await (await elsewhere(t, node.url, 'cat')).direct('bob').post('psst')
  await shows(() => page.evaluate(() => window.notified), ['psst'])
})
