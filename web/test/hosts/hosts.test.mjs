// The packed library in the apps of testdata/hosts: Vue with the files of docs/build/vue.md, and React with a dialog of Radix.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join, relative } from 'node:path'
import { after, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { untilStored } from '../browser-storage.mjs'
import { fillRoom, numbered, openChat } from '../chats.mjs'
import { startProduction } from '../madang.mjs'
import { newProject, run, web } from '../package.mjs'
import { bubble, button, fromEnd, say, write } from '../people.mjs'
import { openPages } from '../support.mjs'
import { shows, until } from '../until.mjs'

const apps = join(web, '../testdata/hosts')
let node, pages, project, site, origin

before(async () => {
  const buyers = ['vue', 'react'].flatMap((host) => ['typist', 'tapper', 'ann', 'bob'].map((name) => `${host}-${name}`))
  const users = Object.fromEntries([...buyers, 'seller', 'cat', 'dan'].map((name) => [name, 'x']))
  node = await startProduction({ users, hasLobby: true, set: ['listeners.web.origins=localhost', 'files.enabled=true'] })
  pages = await openPages()
  await buildApps()
  site = createServer((request, response) => { serve(request, response).catch(() => response.writeHead(503).end()) })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  origin = `http://127.0.0.1:${site.address().port}`
})
after(async () => {
  site?.close()
  await node?.stop()
  if (project) await rm(project, { recursive: true })
  await pages?.close()
})

async function buildApps() {
  const { dependencies } = JSON.parse(await readFile(join(apps, 'package.json'), 'utf8'))
  const installed = relative(join(web, 'node_modules'), join(apps, 'node_modules'))
  project = await newProject(['mqtt', ...Object.keys(dependencies).map((name) => join(installed, name))])
  for (const name of await readdir(apps)) if (/\.(html|jsx?|vue)$/.test(name)) await cp(join(apps, name), join(project, name))
  const guide = await readFile(join(web, '../docs/build/vue.md'), 'utf8')
  for (const [, name, code] of guide.matchAll(/`([\w.]+)`:\n\n```\w+\n(.*?)```/gs)) await writeFile(join(project, name), code)
  const script = "import('vite').then(({ build }) => build({ build: { rolldownOptions: { input: ['vue.html', 'react.html'] } } }))"
  await run(process.execPath, ['-e', script], { cwd: project, env: { ...process.env, VITE_MADANG_URL: node.url } })
}

// serve is the backend of the shop. A cookie names its user. With an expiry of 0, a chat asks for a token at each connection.
async function serve({ url, headers }, response) {
  const { pathname, searchParams } = new URL(url, origin)
  if (searchParams.has('user')) response.setHeader('Set-Cookie', `user=${searchParams.get('user')}`)
  if (pathname === '/api/chat-token') {
    const { user, token } = await logIn(node.url, headers.cookie.replace('user=', ''), 'x')
    return response.end(JSON.stringify({ user, token, expires_at: 0 }))
  }
  const file = await readFile(join(project, 'dist', pathname))
  return response.setHeader('Content-Type', pathname.endsWith('.js') ? 'text/javascript' : 'text/html').end(file)
}

// order makes a room of the seller with some buyers. It returns the seller's view.
async function order(t, id, members, texts) {
  const room = await (await openChat(t, node, 'seller')).create(id, { kind: 'private', members })
  await fillRoom(node, 'seller', id, texts)
  await room.open()
  return room
}

const rowOf = (page, room) => page.locator('.room-row', { hasText: room.id })
const writersOf = (room, text) => room.messages.filter(({ data }) => data.text === text).map(({ from }) => from.id)
const colorOf = (place) => place.evaluate((element) => window.getComputedStyle(element).color)

async function tabTo(page, place, key = 'Tab') {
  for (let presses = 0; !await place.evaluate((element) => element.matches(':focus')); presses++) {
    assert.ok(presses < 40, `${key} does not reach ${place}`)
    await page.keyboard.press(key)
  }
}

// swipeDown cancels its touch. A lifted finger would fling the list, and the next tap would only stop that.
async function swipeDown(page) {
  const devtools = await page.context().newCDPSession(page)
  const touch = (type, ...touchPoints) => devtools.send('Input.dispatchTouchEvent', { type, touchPoints })
  await touch('touchStart', { x: 280, y: 260 })
  for (let y = 290; y < 560; y += 30) await touch('touchMove', { x: 280, y })
  await touch('touchCancel')
}

for (const host of ['vue', 'react']) {
  const addressOf = (user) => `${origin}/${host}.html?user=${user}`

  test(`${host}: a user chats by keyboard alone`, async (t) => {
    const user = `${host}-typist`
    const room = await order(t, `${host}-keys`, [user], numbered(3))
    const page = await pages.visit(t, addressOf(user), { colorScheme: 'dark' })
    const { keyboard } = page
    const activate = async (place, key) => {
      await tabTo(page, place, key)
      await keyboard.press('Enter')
    }
    await shows(() => page.locator('#badge').textContent(), '3')
    await keyboard.press('g')
    await activate(button(page, 'Open the chat'))
    await activate(rowOf(page, room))
    await tabTo(page, page.locator('textarea'))
    await keyboard.type('good morning\n')
    await shows(() => writersOf(room, 'good morning'), [user])
    await keyboard.press('F2')
    await shows(() => page.locator('output').textContent(), 'gF2')
    assert.equal(await colorOf(bubble(page, 'good morning')), 'rgb(27, 34, 30)')

    await activate(button(page, 'Emoji'), 'Shift+Tab')
    await page.locator('.popup input').waitFor()
    await keyboard.press('Escape')
    await page.locator('[aria-label="Emoji"]:focus').waitFor()
    await tabTo(page, page.locator('article[tabindex="0"]'), 'Shift+Tab')
    await tabTo(page, button(page, 'Close the chat'))
    await keyboard.press('Shift+Tab')
    await page.locator('.frame:focus-within').waitFor()
    await tabTo(page, button(page, host === 'vue' ? 'Open the chat' : 'Close the chat'), 'Shift+Tab')
    if (host === 'react') await tabTo(page, page.getByText('Your orders'))
    await tabTo(page, page.locator('textarea'))
    await keyboard.press('Escape')
    await page.locator('textarea').waitFor({ state: 'hidden' })
  })

  test(`${host}: a user chats by touch, and scrolls by touch and wheel`, async (t) => {
    const user = `${host}-tapper`
    const room = await order(t, `${host}-touch`, [user], numbered(30))
    const page = await pages.visit(t, addressOf(user), { hasTouch: true, isMobile: true, viewport: { width: 390, height: 800 } })
    await button(page, 'Open the chat').tap()
    await rowOf(page, room).tap()
    await bubble(page, 'number 30').waitFor()
    await page.locator('textarea').tap()
    await page.keyboard.insertText('on my way')
    await page.locator('.send').tap()
    await shows(() => writersOf(room, 'on my way'), [user])
    await shows(async () => Number(await page.locator('#badge').textContent()), 0)
    await shows(() => fromEnd(page), 0)
    await page.mouse.move(280, 300)
    await page.mouse.wheel(0, -100)
    await shows(() => fromEnd(page), 100)
    await swipeDown(page)
    await until(async () => await fromEnd(page) > 250)
    await button(page, 'Close the chat').tap()
    await page.locator('textarea').waitFor({ state: 'hidden' })
  })

  test(`${host}: after a change of accounts in a second tab, nothing is shown or stored under the wrong user`, async (t) => {
    const [ann, bob] = [`${host}-ann`, `${host}-bob`]
    const shared = await order(t, `${host}-shared`, [ann, bob], ['welcome'])
    const bobs = await order(t, `${host}-gift`, [bob], ['a secret gift'])
    const anns = await order(t, `${host}-lamp`, [ann], ['a lamp'])
    const first = await pages.visit(t, addressOf(bob))
    await button(first, 'Open the chat').click()
    await rowOf(first, bobs).waitFor()
    await rowOf(first, shared).click()
    await say(first, 'before the outage')
    await node.kill()
    await write(first, 'a secret that waits')
    await first.locator('textarea').fill('a secret draft')

    const second = await first.context().newPage()
    await second.goto(addressOf(ann))
    await node.run()
    await button(second, 'Open the chat').click()
    for (const [text, page] of [['from the second tab', second], ['from the first tab', first]]) {
      await rowOf(page, anns).waitFor()
      assert.equal(await page.locator('textarea').count(), 0, 'no room is open')
      await rowOf(page, shared).click()
      assert.equal(await page.locator('textarea').inputValue(), '')
      await say(page, text)
      await shows(() => writersOf(shared, text), [ann])
      assert.doesNotMatch(await page.locator('.frame').textContent(), /secret|gift/)
    }
    assert.deepEqual(writersOf(shared, 'a secret that waits'), [])
    const stored = await first.evaluate(() => Object.entries(window.localStorage))
    assert.deepEqual(stored.filter(([key, value]) => value.includes('a secret') && !key.includes(bob)), [])

    await second.goto(addressOf(bob))
    await shows(() => writersOf(shared, 'a secret that waits'), [bob])
  })
}

test('react: the badge is readable on a light colour', async (t) => {
  await order(t, 'badge', ['cat'], ['hello'])
  const page = await pages.visit(t, `${origin}/react.html?user=cat`)
  assert.equal(await colorOf(page.locator('#badge span')), 'lch(0 0 0)')
})

test('vue: a chat, its rooms and its files work in reactive state', async (t) => {
  const page = await pages.visit(t, `${origin}/vue.html?user=dan`)
  await page.goto(`${origin}/vue.html?lobby`)
  await button(page, 'Say hello').click()
  await page.getByText('dan: hello').waitFor()
  await page.evaluate(async () => {
    const { store } = window
    store.room = await store.chat.create('reactive', { kind: 'private' })
    store.moderation = store.room.moderation
    store.members = store.room.memberList
    store.message = await store.room.post('to be pinned')
    await Promise.all([store.room.open(), store.members.load(), store.moderation.pin(store.message.seq, true)])
  })
  await shows(() => page.evaluate(() => window.store.room.pinned.length), 1)

  // The browser must store the file for the next page, and IndexedDB refuses a Proxy.
  await page.route('**/api/v1/**', (route) => route.abort())
  await page.evaluate(() => {
    const { room, files } = window.store
    files.push({ data: new window.Blob(['paid']), name: 'invoice.txt' })
    room.send({ text: 'the invoice', files })
  })
  await untilStored(page, 'invoice.txt')
})
