// The page around <madang-chat> decides: it gets the input that the chat does not use, hides the chat, and sets its colours.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import axe from 'axe-core'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, button, elsewhere, fromEnd, say } from './people.mjs'
import { openPages, openPanel } from './support.mjs'
import { shows, until } from './until.mjs'

let node, pages, site, body
before(async () => {
  [node, pages] = await Promise.all([start({ set: ['limits.messages_per_second=0'] }), openPages()])
  site = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end(`<!doctype html>${body}`))
  await once(site.listen(0, '127.0.0.1'), 'listening')
})
after(async () => {
  site?.close()
  await pages?.close().finally(() => node.stop())
})

function visit(t, html, options) {
  body = `<script type="module" src="${node.url}/lib/element.js"></script>${html}`
  return pages.visit(t, `http://127.0.0.1:${site.address().port}/`, options)
}

// chatOf makes a room with the name of a user and messages of Bob. It returns the user's element.
async function chatOf(t, user, texts, attributes = `room="${user}"`) {
  await (await elsewhere(t, node.url, 'bob')).create(user, { kind: 'private', members: [user] })
  await fillRoom(node, 'bob', user, texts)
  return `<madang-chat ${attributes} token="${(await logIn(node.url, user, 'x')).token}"></madang-chat>`
}

const styleOf = (place, name) => place.evaluate((element, key) => window.getComputedStyle(element)[key], name)
const setStyle = (place, css) => place.evaluate((element, text) => { element.style.cssText = text }, css)

test('the page gets only the keys that the chat does not use', async (t) => {
  const page = await visit(t, `<dialog id="box" style="width: 900px"><button>Before</button>${await chatOf(t, 'ann', ['hello'])}<button>After</button></dialog>
    <script>
      box.showModal()
      var heard = []
      for (const type of ['keydown', 'keypress', 'keyup', 'paste']) {
        document.addEventListener(type, ({ key }) => /Control|Shift/.test(key) || heard.push(type + ' ' + key))
      }
    </script>`)
  const heard = () => page.evaluate(() => window.heard.splice(0))
  const press = async (...keys) => { for (const key of keys) await page.keyboard.press(key) }
  await bubble(page, 'hello').click()
  await press('g', '?', 'Space', 'Backspace', 'Control+a', 'Control+x', 'Control+v', 'Enter')
  await page.locator('article[data-seq]').getByText('g?').waitFor()
  assert.deepEqual(await heard(), [])
  await press('Control+.', 'F2')
  assert.deepEqual((await heard()).filter((line) => line.startsWith('keydown')), ['keydown .', 'keydown F2'])

  for (const [part, open] of Object.entries({
    '.intent': () => press('ArrowUp'),
    '.mentions': () => press('@', 'b'),
    '.popup': () => button(page, 'Emoji').press('Enter'),
    '.details': () => page.locator('.bar .icon-people').click(),
  })) {
    await open()
    await page.locator(part).waitFor()
    await press('Escape')
    await page.locator(part).waitFor({ state: 'detached' })
    assert.deepEqual(await heard(), [], part)
  }

  const hasFocus = (place) => place.evaluate((element) => element.matches(':focus'))
  await button(page, 'Before').press('Tab')
  assert.ok(await hasFocus(page.locator('.bar button:visible').first()))
  await press('Shift+Tab')
  assert.ok(await hasFocus(button(page, 'Before')))
  await button(page, 'After').press('Shift+Tab')
  assert.ok(await hasFocus(page.locator('.send')))
  await press('Escape')
  await page.locator('#box').waitFor({ state: 'hidden' })
})

test('the wheel moves the messages under a scroll lock, and the page at their end', async (t) => {
  const page = await visit(t, `${await chatOf(t, 'cat', numbered(40))}<div style="height: 200vh"></div>
    <script>document.addEventListener('wheel', (event) => event.deltaY < 0 && event.preventDefault(), { passive: false })</script>`)
  await bubble(page, 'number 40').waitFor()
  await say(page, 'the end')
  await shows(() => fromEnd(page), 0)
  for (const x of [700, 600]) { // Chromium spends the first gesture on a pixel that rounding has left.
    await page.mouse.move(x, 200)
    await page.mouse.wheel(0, 100)
  }
  await until(() => page.evaluate(() => window.scrollY > 0))
  await page.mouse.move(500, 250)
  await page.mouse.wheel(0, -300)
  await until(() => fromEnd(page).then((pixels) => pixels > 100))
})

test('the feed keeps its place when the page moves, hides or resizes the element, and while the user types', async (t) => {
  const page = await visit(t, await chatOf(t, 'moe', numbered(45)))
  await bubble(page, 'number 45').waitFor()
  await say(page, 'the end')
  const chat = page.locator('madang-chat')
  const change = async (work) => {
    await chat.evaluate(work)
    await page.evaluate(() => new Promise((done) => { window.requestAnimationFrame(() => window.requestAnimationFrame(done)) }))
  }
  for (const [pixels, resize] of [[0, (it) => { it.style.height = '400px' }], [300, (it) => { it.style.height = '500px' }]]) {
    await page.locator('.feed').evaluate((feed, by) => { feed.scrollTop -= by }, pixels)
    await change(() => {})
    for (const work of [(it) => { document.body.append(it) }, resize]) {
      await change(work)
      await shows(() => fromEnd(page), pixels)
    }
    await change((it) => { it.style.display = 'none' })
    await change((it) => { it.style.display = '' })
    await shows(() => fromEnd(page), pixels)
    await page.locator('textarea').fill('a\nb\nc\nd')
    await page.keyboard.type('ef')
    await change(() => {})
    await shows(() => fromEnd(page), pixels)
  }
})

test('a message is read only when its row shows', async (t) => {
  const page = await visit(t, `<div id="drawer">${await chatOf(t, 'dan', numbered(30))}</div><div id="cover"></div>
    <script>document.addEventListener('madang-unread', ({ detail }) => { window.unread = detail.unread })</script>`,
  { prepare: (opened) => opened.clock.install() })
  const unread = () => page.evaluate(() => window.unread)
  await say(page, 'the end')
  await shows(unread, 0)
  for (const [id, css] of [
    ['#drawer', 'visibility: hidden'],
    ['#drawer', 'opacity: 0'],
    ['#drawer', 'display: none'],
    ['#drawer', 'height: 200px; overflow: hidden'],
    ['#drawer', 'position: fixed; left: 100%; width: 400px'],
    ['#drawer', 'margin-top: 600px'],
    ['#cover', 'position: fixed; inset: 0; background: white'],
  ]) {
    await setStyle(page.locator(id), css)
    await fillRoom(node, 'bob', 'dan', [css])
    await bubble(page, css).waitFor({ state: 'attached' })
    await shows(unread, 1)
    await page.clock.runFor(2000)
    assert.equal(await unread(), 1, css)
    await setStyle(page.locator(id), '')
    await shows(unread, 0)
  }
})

test('theme chooses the scheme of element and widget', async (t) => {
  const page = await visit(t, `${await chatOf(t, 'eve', ['hello'])}<script src="${node.url}/support/loader.js" data-desk="shop" data-theme="light"></script>`)
  const text = { light: 'rgb(27, 34, 30)', dark: 'rgb(230, 236, 232)' }
  for (const colorScheme of ['light', 'dark']) {
    await page.emulateMedia({ colorScheme })
    for (const theme of ['light', 'dark', 'auto']) {
      await page.locator('madang-chat').evaluate((element, value) => element.setAttribute('theme', value), theme)
      await shows(() => styleOf(bubble(page, 'hello'), 'color'), text[theme] ?? text[colorScheme])
    }
  }
  const frame = (await openPanel(page)).locator('.frame')
  await shows(() => styleOf(frame, 'color'), text.light)
  await shows(() => styleOf(frame, 'backgroundColor'), 'rgb(246, 247, 248)')
})

test('text stays readable on the colours of the page, and a readable colour stays', async (t) => {
  const page = await visit(t, await chatOf(t, 'fay', ['see https://example.com'], ''))
  await page.locator('.room-row', { hasText: 'see' }).click()
  await say(page, 'or https://example.org')
  const gone = (await elsewhere(t, node.url, 'fay')).room('fay')
  gone.delete(await gone.post('a mistake'))
  await page.locator('.bubble-deleted').waitFor()
  await page.locator('.bar .icon-people').click()
  await button(page, 'New chat').click()
  await page.evaluate(axe.source)
  const unreadable = () => page.evaluate(async () => {
    const { violations } = await window.axe.run({ runOnly: ['color-contrast'], resultTypes: ['violations'] })
    return violations.flatMap(({ nodes }) => nodes).filter(({ any }) => any[0].data.contrastRatio < 3).map(({ html }) => html)
  })
  for (const [colorScheme, css] of Object.entries({
    dark: '--madang-own: #ffe3cc; --madang-main: navy; --madang-surface: white; --madang-raised: oklch(.95 .02 80)',
    light: '--madang-own: #fee500; --madang-main: #fed500; --madang-ground: #123; --madang-other: #555; --madang-chosen: #111',
  })) {
    await page.emulateMedia({ colorScheme })
    await setStyle(page.locator('body'), css)
    await shows(unreadable, [])
  }
  await setStyle(page.locator('body'), '--madang-main: color(srgb 0.2 0.5 1)')
  await shows(() => styleOf(page.getByRole('link', { name: 'https://example.com', exact: true }), 'color'), 'color(srgb 0.2 0.5 1)')
})

test('a login that a framework has set as an attribute shows no form, and the property continues', async (t) => {
  const logged = []
  const prepare = (opened) => opened.on('console', (message) => logged.push(message.text()))
  const page = await visit(t, '<madang-chat room="lobby" login="async () => {}"></madang-chat>', { prepare })
  await until(() => logged.some((line) => line.includes(':login.prop')))
  await page.locator('.log-in').waitFor()
  assert.equal(await page.locator('.log-in-card').count(), 0)
  await page.locator('madang-chat').evaluate((element, login) => { element.login = async () => login }, await logIn(node.url, 'gus', 'x'))
  await say(page, 'logged in')
})
