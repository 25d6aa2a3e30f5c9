// The chat page for everybody: screen readers, phones, dark rooms, both languages, and slow networks.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { writeConversation } from './conversation.mjs'
import { start } from './madang.mjs'
import { bubble, checkAccess, openBrowser, say } from './people.mjs'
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
      await shows(() => page.locator('.composer').isVisible(), false)
      await checkAccess(page, 'rooms')
    }
  }
})

const widths = { 360: 740, 768: 1024, 1280: 800 } // with their heights
const shots = process.env.MADANG_SCREENSHOTS

// The screens are shown in this order. Each calls record when it is complete.
const screens = {
  async room(page, record) {
    await page.locator('a.room-row', { hasText: 'Spring launch' }).click()
    await page.locator('article', { hasText: '일정표' }).first().waitFor()
    await record()
  },
  async thread(page, record) {
    await page.locator('.thread-summary').first().click()
    await bubble(page, 'Fixed. Thanks for catching that!').waitFor()
    await record()
    await page.locator('.details .bar button').last().click()
  },
  async details(page, record) {
    await page.locator('.bar .icon-people').last().click()
    await page.locator('.details').getByText('Sam Okafor').waitFor()
    await record()
    await page.locator('.details .bar button').last().click()
  },
  async list(page, record) {
    await page.evaluate(() => { window.location.hash = '' })
    await page.locator('.archive').click()
    await page.locator('.requests').waitFor()
    await record()
  },
  async search(page, record) {
    await page.getByRole('searchbox').fill('일정')
    await page.locator('.excerpt mark').first().waitFor()
    await record()
    await page.getByRole('searchbox').fill('')
  },
  async group(page, record) {
    await page.locator('.icon-plus').click()
    await page.locator('.popup .icon-people').click()
    await page.locator('dialog [name=name]').fill('Book club')
    await page.locator('.people-picker .person').first().click()
    await record()
    await page.keyboard.press('Escape')
  },
  async account(page, record) {
    await page.locator('.me').click()
    await page.locator('.popup').waitFor()
    await record()
  },
  async privacy(page, record) {
    await page.locator('.popup .icon-lock').click()
    await page.getByRole('switch').first().waitFor()
    await record()
  },
}

// With MADANG_SCREENSHOTS=DIRECTORY the test checks all twelve looks of each screen, and saves a picture of each.
test('a team’s conversation fits each width, and axe-core finds nothing in it', async (t) => {
  const team = await start({ set: ['limits.messages_per_second=0'] })
  t.after(() => team.stop())
  await writeConversation(t, team)
  for (const locale of ['en', 'ko']) {
    const looks = shots ? Object.keys(widths).flatMap((width) => [[width, 'light'], [width, 'dark']])
      : [locale === 'en' ? ['768', 'light'] : ['360', 'dark']]
    const page = await browser.enter('Mia Park', { origin: team.url, locale, viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce' })
    for (const [name, show] of Object.entries(screens)) await show(page, () => recordLooks(page, `${name}-${locale}`, looks))
  }
})

async function recordLooks(page, screen, looks) {
  await page.mouse.move(0, 0)
  for (const [width, colorScheme] of looks) {
    const name = `${screen}-${width}-${colorScheme}`
    await page.setViewportSize({ width: Number(width), height: widths[width] })
    await page.emulateMedia({ colorScheme })
    if (shots) await page.screenshot({ path: join(shots, `${name}.png`) })
    assert.equal(await page.evaluate(() => document.documentElement.scrollWidth > window.innerWidth), false, `${name} is too wide`)
    await checkAccess(page, name)
  }
  await page.setViewportSize({ width: 1280, height: 800 })
}

test('text of people stays text', async () => {
  const page = await browser.enter('<b>Eve</b>')
  for (const text of ['<img src=x onerror=alert(1)>', 'javascript:alert(1) &amp; "quotes"', '👩‍👩‍👧‍👦']) {
    await say(page, text)
    await bubble(page, text).waitFor()
  }
  assert.equal(await page.locator('.room img, .room a[href^=javascript]').count(), 0)
})
