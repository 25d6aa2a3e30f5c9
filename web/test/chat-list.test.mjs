// The list of rooms in the chat page: its order and signs, the button "+", and the search.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { button, checkAccess, elsewhere, openBrowser, say } from './people.mjs'
import { shows, until } from './until.mjs'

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

const row = (page, text) => page.locator('.room-row', { hasText: text })
const hasTitle = (page, title) => page.waitForFunction((wanted) => document.title === wanted, title)
const hasTexts = (elements, wanted) => shows(() => elements.allTextContents(), wanted)
const hasOrder = (page, names) => hasTexts(page.locator('.room-row-name'), names)

async function choose(page, room, item) {
  await row(page, room).hover()
  await button(page, `Options for ${room}`).click()
  await button(page, item).click()
}

async function fromPlus(page, item) {
  await button(page, 'New chat').click()
  await page.locator('.popup').getByRole('button', { name: item }).click()
}

test('the list shows pinned, archived, hidden, muted and unread rooms, and the title counts by those choices', async (t) => {
  const [ann, bob] = await Promise.all([elsewhere(t, node.url, 'ann'), elsewhere(t, node.url, 'bob')])
  const page = await browser.enter('Ann')
  for (const name of ['Alpha', 'Beta', 'Gamma']) {
    const room = await bob.create(name, { kind: 'private', name, members: ['ann'] })
    await room.post(name === 'Beta' ? { type: 'image', data: { url: '/a.png' } } : '**bold** words')
  }
  await hasOrder(page, ['Gamma', 'Beta', 'Alpha', 'lobby'])
  await hasTitle(page, '(3) Madang')
  await row(page, 'bob: Photo').getByRole('img', { name: 'Private' }).waitFor()
  await row(page, 'lobby').getByRole('img', { name: 'Public' }).waitFor()
  await shows(() => row(page, 'Alpha').locator('.room-row-last').textContent(), 'bob: bold words')

  await choose(page, 'Alpha', 'Pin to top')
  await hasOrder(page, ['Alpha', 'Gamma', 'Beta', 'lobby'])
  await ann.room('Gamma').setNotify('mentions')
  await row(page, 'Gamma').getByRole('img', { name: 'Muted' }).waitFor()
  await row(page, 'Gamma').locator('.badge-quiet', { hasText: '1 unread' }).waitFor()
  await hasTitle(page, '(2) Madang')
  await bob.room('Gamma').post({ data: { text: '@Ann look' }, mentions: ['ann'] })
  await row(page, 'Gamma').locator('.badge:not(.badge-quiet)', { hasText: '1 mention' }).waitFor()
  await hasTitle(page, '(3) Madang')

  await row(page, 'Beta').click({ button: 'right' })
  await checkAccess(page)
  await button(page, 'Archive').click()
  await hasOrder(page, ['Alpha', 'Gamma', 'lobby'])
  await page.getByRole('button', { name: 'Archived' }).click()
  await hasOrder(page, ['Alpha', 'Gamma', 'lobby', 'Beta'])
  await choose(page, 'Alpha', 'Mark as read')
  await choose(page, 'Alpha', 'Mark as unread')
  await row(page, 'Alpha').locator('.badge-dot').waitFor()

  await choose(page, 'Gamma', 'Hide')
  await hasOrder(page, ['Alpha', 'lobby', 'Beta'])
  await page.keyboard.press('Alt+ArrowUp')
  await page.locator('.bar-title', { hasText: 'Alpha' }).waitFor() // the hidden room was between the two
  await page.getByRole('searchbox').fill('gam')
  await row(page, 'Hidden').waitFor()
  await button(page, 'Unhide').click()
  await button(page, 'Clear').click()
  await hasOrder(page, ['Alpha', 'Gamma', 'lobby'])
})

test('a long press opens the menu of a row, and not its room', async () => {
  const page = await browser.enter('Pat', { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true })
  await page.locator('.icon-back').click()
  await row(page, 'lobby').waitFor()
  const { x, y } = await row(page, 'lobby').boundingBox()
  const touch = await page.context().newCDPSession(page)
  await touch.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + 90, y: y + 20 }] })
  await button(page, 'Pin to top').waitFor()
  await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
  await button(page, 'Pin to top').tap()
  await row(page, 'lobby').getByRole('img', { name: 'Pinned' }).waitFor()
})

test('notifications leave out muted rooms, and show a mention where the user wants only those', async (t) => {
  const [nia, ivo] = await Promise.all([elsewhere(t, node.url, 'nia'), elsewhere(t, node.url, 'ivo')])
  for (const level of ['none', 'mentions', 'all']) {
    await ivo.create(level, { kind: 'private', members: ['nia'] })
    await nia.room(level).setNotify(level)
  }
  const page = await browser.enter('Nia')
  await page.evaluate(() => { // headless browsers show none and are never hidden
    window.shown = []
    delete window.PushManager // the page then shows its own
    window.Notification = class {
      static permission = 'granted'
      static requestPermission = () => Promise.resolve('granted')
      constructor(title, { body }) { window.shown.push(`${title}: ${body}`) }
    }
    Object.defineProperty(document, 'hidden', { value: true })
  })
  await button(page, 'Your account').click()
  await page.getByRole('button', { name: 'Notifications', exact: true }).click()
  await page.getByRole('switch', { name: 'Notifications on this device' }).check()
  await page.getByRole('button', { name: 'Send a test' }).waitFor()
  for (const level of ['none', 'mentions']) {
    await ivo.room(level).post('plain')
    await ivo.room(level).post({ data: { text: '@Nia' }, mentions: ['nia'] })
  }
  await page.waitForFunction(() => window.shown.length > 0)
  await ivo.room('all').post('plain')
  await page.waitForFunction(() => window.shown.length > 1)
  assert.deepEqual(await page.evaluate(() => window.shown), ['mentions: ivo mentioned you in mentions', 'all: ivo: plain'])
})

test('"+" makes a group with members, a direct room and saved messages, and lists public rooms', async (t) => {
  const hana = await elsewhere(t, node.url, 'hana')
  await hana.setProfile({ name: '김하나' })
  await hana.create('chess', { kind: 'public', name: 'Chess club' })
  const page = await browser.enter('Cat')
  await fromPlus(page, 'New group')
  await page.getByLabel('Group name').fill('주말 등산')
  await page.locator('.people-picker input').fill('하나')
  await page.locator('.person', { hasText: '김하나' }).click()
  await checkAccess(page)
  await button(page, 'Create').click()
  await page.locator('.bar-title', { hasText: '주말 등산' }).waitFor()
  await until(() => hana.rooms.some(({ name, kind }) => name === '주말 등산' && kind === 'private'), hana)

  await fromPlus(page, 'New message')
  await page.locator('.people-picker input:focus').fill('hana')
  await page.locator('.person', { hasText: '김하나' }).click()
  await page.locator('.bar-title', { hasText: '김하나' }).waitFor()
  await say(page, 'hello Hana')
  await until(() => hana.direct('cat').last?.text === 'hello Hana', hana)

  await fromPlus(page, 'Saved messages')
  await page.waitForURL(/dm~cat~cat/)
  await page.locator('.bar-title', { hasText: '김하나' }).waitFor({ state: 'detached' })
  await say(page, 'buy milk')
  await row(page, 'Saved messages').getByText('buy milk', { exact: true }).waitFor()

  await fromPlus(page, 'Browse public rooms')
  const dialog = page.locator('dialog')
  await row(dialog, 'lobby').waitFor()
  await checkAccess(page)
  await dialog.getByRole('searchbox').fill('ches')
  await row(dialog, 'lobby').waitFor({ state: 'detached' })
  await row(dialog, 'Chess club').click()
  await page.locator('.bar-title', { hasText: 'Chess club' }).waitFor()
})

test('the page says so if the code of a dialog or of the search cannot be loaded', async () => {
  const page = await browser.enter('Lea', { serviceWorkers: 'block' })
  await page.route(/hashed\/(dialogs|search)-/, (route) => route.abort())
  await fromPlus(page, 'New group')
  await page.locator('.toast', { hasText: 'Couldn’t load this.' }).waitFor()
  await page.getByRole('searchbox').fill('lobby')
  await page.locator('.results .problem', { hasText: 'Couldn’t load this.' }).waitFor()
})

test('search results name their room, mark the found words, and load more', async (t) => {
  const room = await (await elsewhere(t, node.url, 'eve')).create('notes', { kind: 'private', name: 'Field notes', members: ['dan'] })
  await room.post(`${'far from the start, '.repeat(9)}the **CAFÉ** in the Straße has no decafe`)
  await room.post('내일 회의실에서 <b>만나요</b>')
  await fillRoom(node, 'eve', 'notes', numbered(70))
  const page = await browser.enter('Dan')
  const found = page.getByRole('region', { name: 'Messages' })
  const search = async (words, marks) => {
    await page.getByRole('searchbox').fill(words)
    await hasTexts(found.locator('mark'), marks)
  }
  await search('strasse cafe', ['CAFÉ', 'Straße'])
  assert.match(await row(found, 'Field notes').locator('.excerpt').textContent(), /^eve: …start, the CAFÉ in/)
  await search('회의', ['회의'])
  await row(found, '내일 회의실에서 <b>만나요</b>').waitFor()
  await checkAccess(page)

  await search('numb', Array(20).fill('numb'))
  for (const count of [40, 60, 70]) {
    await button(found, 'Show more').click()
    await until(async () => await found.locator('li').count() === count)
  }
  await shows(() => button(found, 'Show more').count(), 0)
  await page.getByRole('searchbox').fill('zzz')
  await page.getByText('No results for “zzz”.').waitFor()
})

test('a mention that an edit adds is read in the menu and in the room', async (t) => {
  const [uma, vic] = await Promise.all([elsewhere(t, node.url, 'uma'), elsewhere(t, node.url, 'vic')])
  const room = await vic.create('edits', { kind: 'private', name: 'Edits', members: ['uma'] })
  const messages = [await room.post('one'), await room.post('two')]
  await uma.call('read', { room: 'edits', seq: messages[1].seq })
  const page = await browser.enter('uma')
  const ways = [() => choose(page, 'Edits', 'Mark as read'), () => row(page, 'Edits').click()]
  for (const [i, read] of ways.entries()) {
    room.edit(messages[i], { text: '@uma look' }, { mentions: ['uma'] })
    await row(page, '1 mention').waitFor()
    await read()
    await row(page, '1 mention').waitFor({ state: 'detached' })
    await until(async () => !(await uma.call('room.get', { room: 'edits' })).mentions)
  }
})

test('the title leaves out a hidden direct room until its next message', async (t) => {
  const page = await browser.enter('yan')
  const room = (await elsewhere(t, node.url, 'zed')).direct('yan')
  await room.post('one')
  await hasTitle(page, '(1) Madang')
  await choose(page, 'zed', 'Hide')
  await hasTitle(page, 'Madang')
  await room.post('two')
  await hasTitle(page, '(2) Madang')
})
