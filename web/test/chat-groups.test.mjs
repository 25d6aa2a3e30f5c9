// Children, @all and link cards in the chat page. MADANG_SCREENSHOTS=DIRECTORY saves the screens.
import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { after, afterEach, before, test } from 'node:test'
import { untilStored } from './browser-storage.mjs'
import { openShared } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser, say, textsOf } from './people.mjs'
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

const link = { url: 'https://example.com/tea', title: 'How to brew tea', description: 'Water, leaves and three minutes of patience.' }
const has = (locator, wanted) => shows(() => locator.allTextContents(), wanted)
const row = (page, name) => page.locator('.room-row', { has: page.locator('.room-row-name', { hasText: new RegExp(`^${name}$`) }) })
const names = (page) => page.locator('.room-row-name')
const offered = (page) => page.getByRole('option')

// community creates a parent with the children "general" and "news". Its first user is a moderator.
async function community(t, id, users, fields = {}) {
  const admin = await elsewhere(t, node.url, 'admin')
  const members = users.map((user, i) => ({ user, role: i === 0 ? 'operator' : 'member' }))
  await admin.call('room.put', { room: id, name: id, members, quiet: true })
  for (const name of ['news', 'general']) await admin.call('room.put', { room: `${id}-${name}`, name, parent: id, ...fields })
  const annotate = (seq, annotations) => admin.call('message.annotate', { room: `${id}-general`, seq, annotations })
  return { admin, annotate, general: `${id}-general`, news: `${id}-news` }
}

// enter logs in. The lobby, which a node for development opens, is hidden.
async function enter(t, user, hash, options) {
  const page = await browser.enter(user, { hash: `#${hash}`, ...options })
  const chat = await elsewhere(t, node.url, user)
  if (chat.room('lobby').role) await chat.room('lobby').arrange({ hidden: true })
  return { page, chat }
}

async function editLast(page, text) {
  await page.locator('textarea').press('ArrowUp')
  await page.locator('.intent').waitFor()
  await page.locator('textarea').fill(text)
  await button(page, 'Save').click()
  await bubble(page, text).waitFor()
}

test('@all counts for the others, stays through an edit, and ends with one', async (t) => {
  const { general, news } = await community(t, 'tea', ['ann', 'bob', 'cat'])
  const { page: ann } = await enter(t, 'ann', general)
  const { page: bob } = await enter(t, 'bob', news)
  const { chat: cat } = await openShared(t, node, 'cat')
  const room = cat.room(general)
  await room.open()
  const mentions = () => [room.messages.at(-1)?.mentions, room.mentions]

  await ann.locator('textarea').pressSequentially('@al')
  await has(offered(ann), ['@allNotify everyone'])
  await checkAccess(ann)
  await ann.keyboard.press('Enter')
  await ann.locator('textarea').pressSequentially('at five')
  await ann.keyboard.press('Enter')
  await shows(mentions, [['all~'], 1], room)
  await has(row(bob, 'general').locator('.badge .hidden'), ['1 mention', '1 unread'])
  await ann.locator('article[data-seq] .mention').waitFor()
  await editLast(ann, '@all at six')
  await shows(() => [room.messages.at(-1).data.text, ...mentions()], ['@all at six', ['all~'], 1], room)
  await editLast(ann, 'at six')
  await shows(mentions, [[], 0], room)
  await has(row(bob, 'general').locator('.badge .hidden'), ['1 unread'])
  await editLast(ann, '@all at seven')
  await shows(() => [room.messages.at(-1).data.text, ...mentions()], ['@all at seven', ['all'], 0], room)

  await say(ann, '@all now')
  await shows(mentions, [['all~'], 1], room)
  await row(bob, 'general').click()
  await has(bob.locator('.mention'), ['@all'])
  await has(row(bob, 'general').locator('.badge'), [])
  await (await elsewhere(t, node.url, 'cat')).call('read', { room: general, seq: room.messages.at(-1).seq })
  await shows(() => room.mentions, 0, room)
})

test('a user named "all" can be mentioned, and @all is offered only where it is allowed', async (t) => {
  const { general } = await community(t, 'pub', ['dan', 'eve', 'all'], { mention_all: 'operators' })
  const room = (await elsewhere(t, node.url, 'all')).room(general)
  await room.open()
  const { seq } = await room.post('hello')
  await room.thread(seq).post('in a thread')
  const mentions = () => room.messages.at(-1).mentions
  const { page: dan } = await enter(t, 'dan', general)
  for (const [index, id] of [[1, 'all~'], [0, 'all']]) {
    await dan.locator('textarea').pressSequentially('@all')
    await has(offered(dan), ['Aallall', '@allNotify everyone'])
    await offered(dan).nth(index).click()
    await dan.keyboard.press('Enter')
    await shows(mentions, [id], room)
  }
  await dan.locator('.thread-summary').click()
  await dan.getByLabel('Reply in thread', { exact: true }).and(dan.locator('textarea')).pressSequentially('@al')
  await has(offered(dan), ['Aall'])

  const { page: eve } = await enter(t, 'eve', general)
  await eve.locator('textarea').pressSequentially('@al')
  await has(offered(eve), ['Aall'])
})

test('a hidden page notifies of @all where the user wants only mentions', async (t) => {
  const { general, news } = await community(t, 'band', ['fay', 'gus'])
  const { page, chat } = await enter(t, 'gus', news)
  await chat.room(general).setNotify('mentions')
  await row(page, 'general').getByRole('img', { name: 'Muted' }).waitFor()
  await page.evaluate(() => { // headless browsers show none and are never hidden
    delete window.PushManager
    window.Notification = class {
      static permission = 'granted'
      static requestPermission = () => Promise.resolve('granted')
      constructor(title, { body }) { (window.shown ??= []).push(`${title}: ${body}`) }
    }
    Object.defineProperty(document, 'hidden', { value: true })
  })
  await button(page, 'Your account').click()
  await button(page, 'Notifications').click()
  await page.getByRole('switch', { name: 'Notifications on this device' }).check()
  await button(page, 'Send a test').waitFor()
  await (await elsewhere(t, node.url, 'fay')).room(general).post({ text: '@all', mentions: ['all~'] })
  await shows(() => page.evaluate(() => window.shown), ['general · band: fay mentioned you in general'])
})

test('a parent folds, sums its children, and stays folded after a reload', async (t) => {
  const { general, news } = await community(t, 'club', ['hal', 'ida', 'jo'])
  const hal = await elsewhere(t, node.url, 'hal')
  const { page, chat } = await enter(t, 'ida', 'club')
  await has(names(page), ['club', 'general', 'news'])
  await has(page.getByRole('list', { name: 'Chats in club' }).locator('.room-row-name'), ['general', 'news'])
  await page.keyboard.press('Alt+ArrowDown')
  await has(page.locator('[aria-current] .room-row-name'), ['general'])
  await button(page, 'Chats in club').press('Enter')
  await has(names(page), ['club', 'general'])
  await page.keyboard.press('Alt+ArrowDown')
  await has(names(page), ['club'])

  await hal.room(general).post('one')
  await hal.room(news).post({ text: '@all two', mentions: ['all~'] })
  const badges = page.locator('.room-row .badge .hidden')
  await has(badges, ['1 mention', '2 unread'])
  await page.reload()
  await has(badges, ['1 mention', '2 unread'])
  assert.equal(await button(page, 'Chats in club').getAttribute('aria-expanded'), 'false')
  await checkAccess(page)
  await row(page, 'club').click({ button: 'right' })
  await button(page, 'Mark as read').click()
  await shows(() => [chat.room(general).unread, chat.room(news).mentions], [0, 0], chat)
  await has(badges, [])

  await page.locator('.rooms .search-field input').fill('news')
  await has(page.getByRole('region', { name: 'Chats' }).locator('.results .room-row-name'), ['news · club'])
  await page.locator('.rooms .search-field input').fill('')
  await chat.room(news).arrange({ pinned: true })
  await has(names(page), ['news', 'club'])
  await has(page.locator('.room-row-subject'), ['club'])
})

test('a moderator bans from a child, and the user loses the whole community', async (t) => {
  const { general } = await community(t, 'guild', ['kim', 'lou', 'max'])
  const { page: kim } = await enter(t, 'kim', general)
  const { page: lou } = await enter(t, 'lou', general)
  await button(kim, 'Members and settings').click()
  await kim.locator('.member', { hasText: 'lou' }).locator('.icon-button').click()
  await kim.locator('.popup').getByRole('button', { name: /^Ban/ }).click()
  await kim.getByText('This applies to all chats that share these members.').waitFor()
  await kim.locator('dialog').getByRole('button', { name: /^Ban/ }).click()
  await shows(() => kim.locator('.member').count(), 2)
  await has(names(lou), [])
  await lou.locator('textarea').waitFor({ state: 'detached' })
})

test('a link card appears live, is saved, loads nothing, and ends with an edit', async (t) => {
  const { general, annotate } = await community(t, 'news', ['ned', 'oli', 'pam'])
  const requests = []
  const prepare = (page) => page.context().route((url) => url.origin !== node.url, (route) => { requests.push(route.request().url()); return route.abort() })
  const { page } = await enter(t, 'oli', general, { prepare })
  const room = (await elsewhere(t, node.url, 'ned')).room(general)
  const message = await room.post('look')
  await bubble(page, 'look').waitFor()
  const card = page.locator('.link-card')
  await annotate(message.seq, { link: { url: 'javascript:alert(1)', title: '<img src=x>', description: { a: 1 } } })
  await has(page.locator('div.link-card'), ['<img src=x>'])
  await annotate(message.seq, { link: [7] })
  await has(card, [])
  await annotate(message.seq, { link })
  await has(card.locator('> *'), [link.title, link.description, 'example.com'])
  assert.equal(await card.getAttribute('href'), link.url)
  await checkAccess(page)
  await untilStored(page, link.title)
  await page.reload()
  await card.waitFor()
  room.edit(message, { text: 'never mind' })
  await bubble(page, 'never mind').waitFor()
  assert.deepEqual([await card.count(), requests], [0, []])
})

test('a view with annotations gets those that it missed without a connection', async (t) => {
  const { admin, general, annotate } = await community(t, 'away', ['quin', 'rae', 'sam'])
  const { chat, client } = await openShared(t, node, 'rae')
  const room = chat.room(general)
  await annotate((await room.post('one')).seq, { n: 1 })
  await room.open()
  await client.endAsync()
  await annotate((await admin.room(general).post('two')).seq, { n: 2 })
  client.reconnect()
  await shows(() => room.messages.map(({ annotations }) => annotations), [{ n: 1 }, { n: 2 }], room)
})

test('the page of 0.8.0 works in a child with all~ and annotations', async (t) => {
  execSync(`git archive 6b580a78 dist | tar -x -C '${node.dir}'`, { cwd: new URL('..', import.meta.url) })
  const types = { html: 'text/html', js: 'text/javascript', css: 'text/css', svg: 'image/svg+xml' }
  const prepare = (page) => page.route(({ pathname }) => /^\/(chat|lib)\//.test(pathname), async (route) => {
    const path = new URL(route.request().url()).pathname.replace(/\/$/, '/index.html')
    await route.fulfill({ body: await readFile(`${node.dir}/dist${path}`), contentType: types[path.split('.').at(-1)] })
  })
  const { admin, general, annotate } = await community(t, 'old', ['tim', 'uma', 'val'])
  const room = (await elsewhere(t, node.url, 'tim')).room(general)
  await annotate((await room.post('before')).seq, { link })
  const options = { prepare, serviceWorkers: 'block', permissions: ['local-network-access'] }
  const { page } = await enter(t, 'uma', 'old', options)
  const message = await room.post({ text: '@all live', mentions: ['all~'] })
  await has(row(page, 'general').locator('.badge .hidden'), ['1 mention', '2 unread'])
  await row(page, 'general').click()
  await bubble(page, '@all live').waitFor()
  await annotate(message.seq, { link })
  await admin.call('room.invite', { room: 'old', user: 'wes' })
  await say(page, 'after')
  await has(page.locator('.room-row .badge'), [])
  assert.deepEqual(await textsOf(page), ['before', '@all live', 'after'])
  assert.equal(await page.locator('.fold, .link-card, .event, .toast, .edited').count(), 0)
})

test('the screens fit and are accessible at both widths, in both schemes and directions', async (t) => {
  const { general, news, annotate } = await community(t, 'Teahouse', ['xia', 'yan', 'alma'])
  const work = await community(t, 'Work', ['xia', 'yan', 'alma'])
  const xia = await elsewhere(t, node.url, 'xia')
  for (const room of [work.general, work.news, news]) await xia.room(room).post({ text: '@all We open at nine', mentions: ['all~'] })
  await annotate((await xia.room(general).post({ text: `@all please read ${link.url}`, mentions: ['all~'] })).seq, { link })
  for (const [locale, colorScheme] of [['en', 'light'], ['ar', 'dark']]) {
    const { page } = await enter(t, 'yan', general, { locale, colorScheme })
    const directory = process.env.MADANG_SCREENSHOTS
    const check = async (screen) => {
      await checkAccess(page, screen)
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), page.viewportSize().width)
      for (const scheme of directory ? ['light', 'dark', colorScheme] : []) {
        await page.emulateMedia({ colorScheme: scheme })
        await page.screenshot({ path: `${directory}/groups-${locale}-${scheme}-${screen}.png`, animations: 'disabled' })
      }
    }
    await page.locator('.room-parent', { hasText: 'Work' }).locator('.fold').click()
    await page.locator('.link-card').waitFor()
    for (const width of [1280, 360]) {
      await page.setViewportSize({ width, height: 640 })
      await check(`room-${width}`)
      await page.locator('textarea').fill('@a')
      await offered(page).filter({ hasText: 'alma' }).waitFor()
      await check(`offer-${width}`)
      await page.locator('textarea').fill('')
    }
    await page.evaluate(() => { window.location.hash = '' })
    await row(page, 'news').waitFor()
    await check('list-360')
  }
})
