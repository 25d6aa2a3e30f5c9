// How pages load their language, and how they look in it. MADANG_SCREENSHOTS=DIRECTORY saves each screen, light and dark.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { untilPageSaved } from './browser-storage.mjs'
import { start } from './madang.mjs'
import { button, elsewhere, openBrowser, say } from './people.mjs'
import { deskAdmin } from './support.mjs'
import { shows } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['limits.messages_per_second=0'] })
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

const textsIn = (code) => JSON.parse(readFileSync(new URL(`../client/texts/${code}.json`, import.meta.url), 'utf8'))
const languageFile = /\/hashed\/([a-z]{2})-[\w-]{8}\.js/
const quiet = { serviceWorkers: 'block', reducedMotion: 'reduce' }
const phone = { ...quiet, viewport: { width: 360, height: 740 } }
const heading = (page, name) => page.getByRole('heading', { name }).waitFor()

function watchLanguages(page, codes) {
  page.on('request', (request) => { if (languageFile.test(request.url())) codes.add(languageFile.exec(request.url())[1]) })
}

async function startSite(t, body) {
  const site = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end(`<!doctype html>${body}`))
  t.after(() => { site.close().closeAllConnections() })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  return `http://127.0.0.1:${site.address().port}`
}

// faultsIn runs in the page. It lists English texts, and texts that leave their box or the screen without an ellipsis.
function faultsIn(frame, english) {
  return [...frame.querySelectorAll('*')].flatMap((element) => {
    const own = [...element.childNodes].filter((child) => child instanceof window.Text).map(({ data }) => data.trim()).filter(Boolean)
    const faults = [...own, element.ariaLabel, element.title, element.placeholder].filter((text) => english.includes(text))
    if (own.length === 0 || !element.checkVisibility() || element.closest('.hidden')) return faults
    for (let box = element; box; box = box.parentElement) if (window.getComputedStyle(box).textOverflow === 'ellipsis') return faults
    const { left, right } = element.getBoundingClientRect()
    const overflows = left < -1 || right > window.innerWidth + 1 || element.scrollWidth > element.clientWidth + 1
    return overflows ? [...faults, `too wide: ${own.join(' ')}`] : faults
  })
}

async function check(page, code, screen, place = page) {
  const translated = Object.values(textsIn(code))
  const english = Object.values(textsIn('en')).filter((text) => !translated.includes(text))
  for (const colorScheme of process.env.MADANG_SCREENSHOTS ? ['light', 'dark'] : []) {
    await page.emulateMedia({ colorScheme })
    await page.screenshot({ path: join(process.env.MADANG_SCREENSHOTS, `${code}-${screen}-${colorScheme}.png`) })
  }
  assert.deepEqual({ [screen]: await place.locator('.frame').evaluate(faultsIn, english) }, { [screen]: [] })
}

// groupsFromLeft runs in the page. It returns the groups of digits in the order in which they are drawn.
function groupsFromLeft(element) {
  const groups = []
  const texts = document.createTreeWalker(element, window.NodeFilter.SHOW_TEXT)
  while (texts.nextNode()) {
    for (const { 0: digits, index } of texts.currentNode.data.matchAll(/\+|\p{Nd}+/gu)) {
      const range = document.createRange()
      range.setStart(texts.currentNode, index)
      range.setEnd(texts.currentNode, index + digits.length)
      groups.push({ digits, left: range.getBoundingClientRect().left })
    }
  }
  return groups.sort((a, b) => a.left - b.left).map(({ digits }) => digits).join(' ')
}

test('a page requests only its language, beside its script, and shows no English before it', async () => {
  const codes = new Set()
  let release
  const released = new Promise((resolve) => { release = resolve })
  const prepare = async (page) => {
    watchLanguages(page, codes)
    await page.clock.install({ time: 0 })
    await page.clock.pauseAt(3_600_000)
    const requested = page.waitForRequest(languageFile)
    await page.route('**/hashed/chat-*.js', (route) => requested.then(() => route.continue()))
    await page.route(languageFile, (route) => released.then(() => route.continue()))
  }
  const page = await browser.visit({ ...quiet, locale: 'de-AT', prepare })
  assert.equal(await page.locator('.frame').textContent(), '')
  await page.clock.resume()
  await heading(page, 'Welcome') // A late language does not block the chat.
  release()
  await heading(page, 'Willkommen')
  await button(page, 'English').click()
  await button(page, 'Deutsch').click()
  await heading(page, 'Willkommen')
  assert.deepEqual([...codes], ['de'])
})

test('a chat works while its language fails to load, and gets it later', async () => {
  const page = await browser.enter('fay', { ...quiet, locale: 'fr', prepare: (it) => it.route(languageFile, (route) => route.abort()) })
  await say(page, 'salut')
  await page.unroute(languageFile)
  await heading(page, 'Discussions')
})

test('the element loads only the language of its attribute, and the texts of the app win', async (t) => {
  const codes = new Set()
  const origin = await startSite(t, `<script type="module" src="${node.url}/lib/element.js"></script><madang-chat lang="pt-BR"></madang-chat>`)
  const page = await browser.visit({ origin, locale: 'es', prepare: (it) => watchLanguages(it, codes) })
  await heading(page, 'Boas-vindas')
  await page.locator('madang-chat').evaluate((chat) => { chat.texts = { welcome: 'Oi' } })
  await heading(page, 'Oi')
  await button(page, 'Começar').waitFor()
  assert.deepEqual([...codes], ['pt'])
})

const prefer = (...languages) => (page) => page.addInitScript((value) => {
  Object.defineProperties(window.navigator, { languages: { value }, language: { value: value[0] } })
}, languages)

test('each page shows the first language of the browser that it has, and requests no other', async (t) => {
  const codes = new Set()
  const page = await browser.visit({ ...quiet, prepare: (it) => {
    watchLanguages(it, codes)
    return prefer('nl', 'de-CH', 'ko', 'en')(it)
  } })
  await heading(page, 'Willkommen')
  await button(page, 'English').click()
  await button(page, 'Deutsch').waitFor()
  assert.deepEqual([...codes], ['de'])
  await page.evaluate(() => { window.localStorage.clear() })
  for (const path of ['console/', 'support/inbox/?desk=shop']) {
    await page.goto(`${node.url}/${path}`)
    await button(page, '로그인').waitFor()
  }
  await page.goto(await startSite(t, `<script src="${node.url}/support/loader.js" data-desk="shop"></script>`))
  await button(page, 'Support-Chat').click()
  await page.frameLocator('iframe').getByLabel(textsIn('de').write).waitFor()

  await heading(await browser.visit({ ...quiet, prepare: prefer('nl', 'en-GB', 'de') }), 'Welcome')
})

test('the texts of an app or a desk keep the first language of the browser', async (t) => {
  const origin = await startSite(t, `<script type="module" src="${node.url}/lib/element.js"></script><madang-chat></madang-chat>`)
  const page = await browser.visit({ origin, prepare: prefer('he', 'de') })
  await heading(page, 'Willkommen')
  await page.locator('madang-chat').evaluate((chat) => { chat.texts = { welcome: 'שלום' } })
  await page.locator('.frame[lang=he][dir=rtl]').getByText('שלום').waitFor()

  const admin = await deskAdmin(t, node.url)
  await admin.call('state.set', { room: 'desk', key: 'settings', data: { texts: { he: { write: 'כתבו הודעה' } } } })
  await page.goto(await startSite(t, `<script src="${node.url}/support/loader.js" data-desk="shop"></script>`))
  await button(page, 'Support-Chat').click()
  await page.frameLocator('iframe').getByLabel('כתבו הודעה').waitFor()
})

test('a tag such as ru_RU selects plurals, also for the count of viewers', async (t) => {
  const { token } = await logIn(node.url, 'ira', 'x')
  await (await elsewhere(t, node.url, 'oleg')).room('lobby').open()
  const origin = await startSite(t, `<script type="module" src="${node.url}/lib/live.js"></script>
    <madang-chat layout="live" room="lobby" lang="ru_RU" token="${token}"></madang-chat>`)
  const page = await browser.visit({ origin })
  const setText = (text) => page.locator('madang-chat').evaluate((chat, viewers) => { chat.texts = { live: { viewers } } }, text)
  await setText({ one: '{0} зритель', few: '{0} зрителя', other: '{0} зрителей' })
  await page.locator('.frame[lang=ru-RU]').getByRole('img', { name: '2 зрителя' }).waitFor()
  await page.locator('madang-chat').evaluate((chat) => { chat.texts = { 'live.viewers': (shown, n) => `${typeof shown} ${typeof n}` } })
  await page.getByRole('img', { name: 'string number' }).waitFor()
})

test('the element takes Ctrl+K only while it has the focus, also from an Arabic keyboard', async (t) => {
  const origin = await startSite(t, `<script type="module" src="${node.url}/lib/element.js"></script><button id="own">Own</button><madang-chat></madang-chat>`)
  const page = await browser.enter('kim', { origin, locale: 'ar' })
  const isLeftToPage = (target) => {
    const keys = { key: 'ن', code: 'KeyK', ctrlKey: true, metaKey: true }
    return target.dispatchEvent(new window.KeyboardEvent('keydown', { ...keys, bubbles: true, composed: true, cancelable: true }))
  }
  await shows(() => page.locator('textarea').evaluate(isLeftToPage), false)
  await page.locator('[type=search]:focus').waitFor()
  assert.equal(await page.locator('#own').evaluate(isLeftToPage), true)
})

test('English times have the clock of the user’s locale', async () => {
  for (const [locale, time] of [['en-US', /^\d+:\d\d\s[AP]M$/], ['en-GB', /^\d+:\d\d$/], ['sv', /^\d+:\d\d$/]]) {
    const page = await browser.enter('tim', { ...quiet, locale })
    await say(page, locale)
    assert.match(await page.locator('.marks-time > :last-child').last().textContent(), time)
    await page.close()
  }
})

for (const [code, name, line] of [['de', 'Planung', 'Nummer:'], ['ja', '企画チーム', '番号は'], ['ar', 'فريق التخطيط', 'رقمي']]) {
  test(`the screens fit 360 pixels, have no English, and keep phone numbers in order: ${code}`, async (t) => {
    const texts = textsIn(code)
    const [mia, sam] = await Promise.all([`mia-${code}`, 'sam'].map((user) => elsewhere(t, node.url, user)))
    const room = await mia.create(code, { kind: 'private', name, members: ['sam'] })
    const { seq } = await room.post('```\nmake build\n```')
    await sam.room(code).post({ text: '👍', thread: seq })
    await sam.room(code).post(`${line} ٠٥٠ ١٢٣ ٤٥٦٧`)
    await sam.room(code).post(`${line} +966 50 123`)
    const page = await browser.enter(`mia-${code}`, { ...phone, locale: code, hash: `#${code}` })
    const open = async (key, screen, shown) => {
      await button(page, texts[key]).last().click()
      await page.locator(shown).first().waitFor()
      await check(page, code, screen)
    }
    const orderIn = (place, selector, hasText) => place.locator(selector, { hasText }).evaluate(groupsFromLeft)
    assert.equal(await orderIn(page, '.text', '966'), '+ 966 50 123')
    assert.equal(await orderIn(page, '.text', '٠٥٠'), '٠٥٠ ١٢٣ ٤٥٦٧')
    await check(page, code, 'room')
    await page.locator('.bubble').first().click({ button: 'right' })
    await page.locator('.popup').waitFor()
    await check(page, code, 'menu')
    await page.keyboard.press('Escape')
    await open('details', 'details', '.member')
    await open('sidePanels.settings', 'settings', '.details select')
    await page.evaluate(() => { window.location.hash = '' })
    await open('menu', 'list', '.popup')
    assert.equal(await orderIn(page, '.room-row-last', '966'), '+ 966 50 123')
    await open('accountMenu.notifications', 'notifications', 'dialog [role=switch]')
    await page.keyboard.press('Escape')
    await button(page, texts['list.newChat']).click()
    await open('list.newGroup', 'group', 'dialog .person')

    const codes = new Set()
    watchLanguages(page, codes)
    await page.goto(await startSite(t, `<script async src="${node.url}/support/loader.js" data-desk="shop" data-lang="${code}"></script>`))
    await button(page, texts['panel.title']).click()
    const panel = page.frameLocator('iframe')
    await say(panel, `${line} +966 50 123`)
    await shows(() => orderIn(panel, '.text', '966'), '+ 966 50 123')
    await check(page, code, 'widget', panel)
    assert.deepEqual([...codes], [code])
  })
}

test('the saved page has its language without the node', async () => {
  const page = await browser.enter('zhen', { locale: 'zh-CN' })
  await untilPageSaved(page)
  await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache')
  await node.kill()
  await page.reload()
  await page.getByText(textsIn('zh').offline).waitFor()
})
