// The chat page for everybody: screen readers, phones, dark rooms, both languages, and slow networks.
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { after, afterEach, before, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { start } from './madang.mjs'
import { bubble, checkAccess, openBrowser, say } from './people.mjs'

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

test('axe-core finds nothing, on a phone and a screen, light and dark, in both languages', async () => {
  for (const options of [
    { locale: 'en', colorScheme: 'light' },
    { locale: 'ko', colorScheme: 'dark' },
    { locale: 'ko', colorScheme: 'light', viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true },
  ]) {
    const page = await browser.visit({ ...options, reducedMotion: 'reduce' }) // axe must not see colours during a transition
    await page.getByRole('textbox').waitFor()
    await checkAccess(page, 'log in')
    await page.getByRole('textbox').fill(`u${options.locale}${options.colorScheme}`)
    await page.keyboard.press('Enter')
    await page.locator('textarea').fill(`${node.url}/chat/ 안녕`)
    await page.locator('.send').click()
    await page.locator('article .text').first().waitFor()
    await page.locator('article .bubble').first().click({ position: { x: 5, y: 18 } }) // beside the link
    await page.locator('.tools').waitFor()
    await checkAccess(page, 'room')
    assert.equal(await page.locator('.icon-back').isVisible(), options.isMobile === true, 'only a phone has the back button')
    const wide = await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth)
    assert.equal(wide, false, 'nothing is wider than the screen')
    await page.locator('.bar .icon-people').last().click()
    await page.locator('.member').first().waitFor()
    await checkAccess(page, 'members')
    if (!options.isMobile) {
      await page.locator('.me').click()
      await page.locator('.popup').waitFor()
      await checkAccess(page, 'menu')
      await page.keyboard.press('Escape')
      await page.locator('.icon-plus').click()
      await page.locator('.popup .icon-people').click()
      await page.locator('dialog').waitFor()
      await checkAccess(page, 'new room')
    }
    if (options.isMobile) {
      await page.locator('.details .icon-close').click()
      await page.locator('.icon-back').click()
      await page.locator('.room-row').waitFor()
      assert.equal(await page.locator('.composer').isVisible(), false)
      await checkAccess(page, 'rooms')
    }
  }
})

test('text of people stays text', async () => {
  const page = await browser.enter('<b>Eve</b>')
  for (const text of ['<img src=x onerror=alert(1)>', 'javascript:alert(1) &amp; "quotes"', '👩‍👩‍👧‍👦']) {
    await say(page, text)
    await bubble(page, text).waitFor()
  }
  assert.equal(await page.locator('.room img, .room a[href^=javascript]').count(), 0)
})

test('the page has at most 120 kB beside MQTT.js', async () => {
  const dist = new URL('../dist/', import.meta.url)
  let size = 0
  const seen = new Set()
  const add = async (name) => {
    const file = new URL(name, dist)
    if (seen.has(file.href) || /mqtt/.test(name)) return
    seen.add(file.href)
    const text = await readFile(file)
    size += gzipSync(text, { level: 9 }).length
    for (const [, next] of String(text).matchAll(/(?:from|import|href=|src=)\s*\(?"(\.[^"]+)"/g)) await add(new URL(next, file).href)
  }
  await add('chat/index.html')
  assert.ok(seen.size >= 4 && (await readdir(dist)).length > 0)
  assert.ok(size <= 120_000, `${size} bytes`)
})
