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
