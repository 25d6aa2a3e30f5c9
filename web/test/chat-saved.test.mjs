// The chat page starts from its service worker and its saved rooms, and says whether it is connected.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { connect, logIn, register } from '@madang/chat'
import { storedText, untilDeleted, untilPageSaved, untilStored } from './browser-storage.mjs'
import { numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, button, openBrowser, say, textsOf, write } from './people.mjs'
import { startProxy } from './proxy.mjs'
import { look } from './support.mjs'
import { shows, until } from './until.mjs'

const password = 'a long password'
const endings = []
const all = { after: (end) => endings.unshift(end) }
let node, proxy, browser, bob

async function signUp(t, user) {
  await register(node.url, { user, password })
  const chat = connect({ url: node.url, login: () => logIn(node.url, user, password) })
  t.after(() => chat.close())
  return chat
}

before(async () => {
  const target = {}
  proxy = await startProxy(all, target)
  const set = ['auth.register=open', 'listeners.web.pages=true', 'limits.messages_per_second=0', 'limits.register_rate=0']
  node = await start({ dev: false, set: [...set, `listeners.web.advertise=${new URL(proxy.url).host}`] })
  all.after(() => node.stop())
  target.url = node.url
  browser = await openBrowser(proxy.url)
  all.after(() => browser.close())
  bob = await signUp(all, 'bob')
})
afterEach(async () => {
  proxy.switchOn()
  proxy.flow()
  await browser.closePages()
})
after(async () => {
  for (const end of endings) await end()
  assert.deepEqual(browser.faults, [])
})

async function post(room, ...texts) {
  for (const text of texts) room.send(text)
  await until(() => room.messages.every(({ status }) => status === 'sent'), room)
}

async function fillForm(page, user) {
  await page.locator('input[name=user]').fill(user)
  await page.locator('input[name=password]').fill(password)
  await page.keyboard.press('Enter')
}

// enter gives a new user a room with one message of Bob, and returns when their browser has saved it.
async function enter(t, user, options) {
  const chat = await signUp(t, user)
  const room = await bob.create(`of-${user}`, { kind: 'private', members: [user] })
  await room.open()
  const secret = `a secret for ${user}`
  await post(room, secret)
  const page = await browser.visit({ hash: `#${room.id}`, ...options })
  await fillForm(page, user)
  await bubble(page, secret).waitFor()
  await untilStored(page, secret)
  if (!options?.serviceWorkers) await untilPageSaved(page)
  return { page, chat, room, secret }
}

async function openTab(page) {
  const tab = await page.context().newPage()
  await tab.goto(page.url())
  return tab
}

async function logOut(page) {
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await page.locator('input[name=user]').waitFor()
}

test('a returning user sees the known messages before any byte arrives, and the new ones after it', async (t) => {
  const { page, room, secret } = await enter(t, 'ann')
  const earlyMessengers = () => page.locator('link[rel=modulepreload][href*=messenger]').count()
  assert.equal(await earlyMessengers(), 0, 'on a first visit, it would delay the login form')
  proxy.stall()
  await post(room, 'while you were away')
  await page.reload()
  await bubble(page, secret).waitFor()
  assert.equal(await earlyMessengers(), 1)
  await page.getByRole('status').getByText('Connecting…').waitFor()
  await look(page, 'saved-connecting')
  proxy.flow()
  await shows(() => textsOf(page), [secret, 'while you were away'])
  await page.locator('.connecting, .banner').waitFor({ state: 'detached' })
})

test('a reload without a network shows the saved rooms, opens panels and keeps new messages for later', async (t) => {
  const { page, room, secret } = await enter(t, 'cat')
  await (await page.context().newCDPSession(page)).send('Network.clearBrowserCache')
  proxy.switchOff()
  await page.reload()
  await page.getByText('No connection.').waitFor()
  await page.getByRole('link', { name: room.id }).waitFor()
  await write(page, 'from the tunnel')
  await page.reload()
  await shows(() => textsOf(page), [secret, 'from the tunnel'])
  await look(page, 'saved-offline')
  await button(page, 'Threads').click()
  await page.locator('.details').getByRole('heading', { name: 'Threads' }).waitFor()
  proxy.switchOn()
  await shows(() => room.messages.map(({ data }) => data.text), [secret, 'from the tunnel'], room)
})

test('a user with many unread messages returns to the first of them, and they stay unread', async (t) => {
  const { page, chat, room, secret } = await enter(t, 'dan')
  await shows(() => chat.room(room.id).unread, 0, chat)
  const address = page.url()
  await page.goto('about:blank')
  await post(room, ...numbered(200))
  await page.goto(address)
  await page.locator('.new-line').waitFor()
  await shows(async () => (await textsOf(page)).slice(0, 2), [secret, 'number 1'])
  await until(() => chat.room(room.id).unread < 200, chat)
  assert.ok(chat.room(room.id).unread > 100, `${chat.room(room.id).unread} are unread`)
})

test('two tabs save one consistent copy, and a logout in one deletes it for the next user', async (t) => {
  const { page, room, secret } = await enter(t, 'eve')
  const tab = await openTab(page)
  await say(tab, 'from the second tab')
  await say(page, 'from the first tab')
  room.edit(room.messages[0], { text: `${secret}, edited` })
  await untilStored(page, 'edited')
  proxy.switchOff()
  await shows(async () => {
    await tab.reload()
    await bubble(tab, 'from the second tab').waitFor()
    return textsOf(tab)
  }, [`${secret}, edited`, 'from the second tab', 'from the first tab'])
  proxy.switchOn()

  await logOut(page)
  await tab.locator('input[name=user]').waitFor()
  await untilDeleted(page, secret)
  await signUp(t, 'fay')
  await fillForm(page, 'fay')
  await page.getByText('No chats yet.').waitFor()
  await untilStored(page, 'chat/fay')
  for (const place of [page, tab]) assert.doesNotMatch(await storedText(place), /a secret|from the (first|second) tab|of-eve/)
})

test('a logout without a network deletes the saved rooms', async (t) => {
  const { page, secret } = await enter(t, 'gus')
  proxy.switchOff()
  await page.reload()
  await bubble(page, secret).waitFor()
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await untilDeleted(page, secret)
  await page.reload()
  await page.getByRole('alert').getByText('Can’t reach the server.').waitFor()
  assert.doesNotMatch(await storedText(page), /a secret|of-gus/)
})

for (const isOpen of [true, false]) {
  test(`a revocation deletes the saved rooms of ${isOpen ? 'an open' : 'a closed'} page`, async (t) => {
    const { page, chat, secret } = await enter(t, `hal-${isOpen}`)
    const address = page.url()
    const { device } = await page.evaluate(() => JSON.parse(window.localStorage.getItem('madang-chat:login')))
    if (!isOpen) await page.goto('about:blank')
    await chat.devices.remove(device)
    if (!isOpen) await page.goto(address)
    await page.locator('input[name=user]').waitFor()
    await untilDeleted(page, secret)
  })
}

test('a login whose refresh token has expired shows no saved room', async (t) => {
  const { page, secret } = await enter(t, 'ida')
  await page.evaluate(() => {
    const login = JSON.parse(window.localStorage.getItem('madang-chat:login'))
    window.localStorage.setItem('madang-chat:login', JSON.stringify({ ...login, renewal_expires_at: 1 }))
  })
  proxy.switchOff()
  await page.reload()
  await page.getByText('Your chats will load when you’re connected.').waitFor()
  assert.ok(!(await storedText(page)).includes(secret))
})

test('a page without a service worker shows its saved rooms while it connects', async (t) => {
  const { page, secret } = await enter(t, 'jon', { serviceWorkers: 'block' })
  await page.addInitScript(() => { // as on plain http
    for (const name of ['serviceWorker', 'locks']) delete window.Navigator.prototype[name]
  })
  const renewal = new Promise((resolve) => { void page.route('**/auth/renew', resolve) })
  await page.reload()
  await bubble(page, secret).waitFor()
  await (await renewal).continue()
  await say(page, 'online again')
})

for (const [locale, offline, waiting] of [
  ['en', 'No connection.', 'Your chats will load when you’re connected.'],
  ['ko', '연결이 끊겼습니다.', '연결되면 채팅방 목록을 불러옵니다.'],
]) {
  test(`a browser that refuses databases chats, and says in ${locale} that its rooms have not loaded`, async (t) => {
    const { page } = await enter(t, `kim-${locale}`, { locale })
    await page.addInitScript(() => Object.defineProperty(window, 'indexedDB', { get() { throw new window.DOMException('refused', 'SecurityError') } }))
    await page.reload()
    await say(page, 'in memory')
    assert.equal(await page.locator('.toast').count(), 0)
    proxy.switchOff()
    await page.goto(`${proxy.url}/chat/`)
    await page.getByText(offline).waitFor()
    await page.getByText(waiting).waitFor()
    await look(page, `unloaded-${locale}`)
  })
}
