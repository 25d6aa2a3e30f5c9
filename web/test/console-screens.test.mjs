// The console says what is so: in reports, about users and deliveries, in both languages and on a phone.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, before, test } from 'node:test'
import { act, button, call, link, openConsoles, post } from './admin.mjs'
import { start, startCluster } from './madang.mjs'
import { look } from './support.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => { [node, browser] = await Promise.all([start(), openConsoles()]) })
after(() => Promise.all([node.stop(), browser.close()]))

const go = (page, hash) => page.evaluate((to) => { window.location.hash = to }, hash)

test('the console and the status page load only the language that they show', async (t) => {
  const loaded = (page) => page.evaluate(() => performance.getEntriesByType('resource').flatMap(({ name }) => /\/(en|ko)\.js$/.exec(name)?.[1] ?? []))
  for (const address of [`${node.url}/console/`, node.ops]) {
    for (const [locale, code, other, back] of [['ko-KR', 'ko', 'English', '한국어'], ['de', 'en', '한국어', 'English']]) {
      const page = await browser.visit(t, address, { locale })
      await button(page, other).waitFor()
      assert.deepEqual(await loaded(page), [code])
      await button(page, other).click()
      await button(page, back).waitFor()
      await page.close()
    }
  }
})

test('a report shows each version that was reported', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'market', kind: 'public' })
  const { seq } = await post(node, 'bob', 'market', 'Cheap watches')
  const path = `/rooms/market/messages/${seq}`
  const edit = async (text) => { assert.ok((await call(node, 'bob', 'POST', '/rooms/market/messages', { type: 'edit', target: seq, data: { text } })).seq) }
  await call(node, 'ann', 'POST', `${path}/report`, { reason: 'spam' })
  await edit('I know where you live')
  await call(node, 'cy', 'POST', `${path}/report`, { reason: 'violence' })
  await edit('Cheap watches')
  const page = await browser.enter(t, node, '#/reports')
  await shows(() => page.locator('article', { hasText: 'Cheap watches' }).locator('.text').allTextContents(), ['Cheap watches', 'I know where you live'])
  await look(page, 'console-versions')
})
