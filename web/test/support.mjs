// The people around the desk "shop" of a node for development: its admin, operators and visitors, and their browsers.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect, logIn } from '@madang/chat'
import { launch } from './browser.mjs'
import { forPages, startProduction } from './madang.mjs'
import { checkAccess } from './people.mjs'
import { until } from './until.mjs'

const patience = 60_000 // for a slow, loaded machine

async function online(t, options) {
  const chat = connect(options)
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  return chat
}

// startDesk returns a node without --dev that has the desk shop, with its admin and these users. All passwords are x.
export async function startDesk(names) {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'madang-desk-'))
  const config = join(dir.path, 'madang.yaml')
  await writeFile(config, "support: [{ namespace: shop, origins: ['http://127.0.0.1:*'], keep: 180d }]")
  const users = Object.fromEntries(['shop/admin', ...names].map((name) => [name, 'x']))
  return await startProduction({ config, users, set: [...forPages, 'auth.admins=admin,shop/admin'] })
}

// member connects a user of the desk's namespace with the library. t is a test, or any object with its method after.
export const member = (t, url, name) => online(t, { url, login: () => logIn(url, `shop/${name}`, 'x') })

// deskAdmin connects the admin, and waits until the job has created the room desk.
export async function deskAdmin(t, url) {
  const admin = await member(t, url, 'admin')
  await until(() => admin.call('members', { room: 'desk' }).then(() => true, () => false))
  return admin
}

// addOperator makes a user a member of the desk, and returns that user's chat.
export async function addOperator(t, url, admin, id, name) {
  const chat = await member(t, url, id)
  if (name) await chat.setProfile({ name })
  await admin.call('room.invite', { room: 'desk', user: id })
  await until(() => chat.rooms.some((room) => room.id === 'desk'), chat)
  return chat
}

// deskState returns the value of a state key of the desk, with data and ver, or undefined.
export function deskState(chat, key) {
  return chat.call('state.get', { room: 'desk', key }).then((value) => (value.data == null ? undefined : value), (error) => {
    if (error.code !== 'not_found') throw error
  })
}

// changeTicket waits for a ticket and changes fields of it. It tries again if the job has changed the ticket meanwhile.
export async function changeTicket(chat, conversation, change) {
  const key = `ticket.${conversation}`
  await until(async () => {
    const ticket = await deskState(chat, key)
    return ticket && chat.call('state.set', { room: 'desk', key, data: { ...ticket.data, ...change }, if_ver: ticket.ver }).then(() => true, (error) => {
      if (error.code !== 'conflict') throw error
    })
  })
}

// visitor connects a new visitor with the library, as the panel does.
export async function visitor(t, url, body = {}) {
  const response = await fetch(`${url}/api/v1/support/shop/visitor`, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) })
  const login = await response.json()
  assert.ok(response.ok, JSON.stringify(login))
  const chat = await online(t, { url, namespace: login.namespace, login: async () => login })
  return { chat, login, room: chat.room(login.room), conversation: login.room.replace('talk.', '') }
}

// openPages starts a browser. Each page has a storage of its own. close fails if a page has thrown or has broken its policy.
export async function openPages() {
  const browser = await launch()
  const faults = []
  return {
    faults,
    // prepare gets the page before it loads the address.
    async visit(t, address, { prepare, ...options } = {}) {
      const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: 'en', ...options })
      t.after(() => context.close())
      const page = await context.newPage()
      page.setDefaultTimeout(patience)
      page.on('pageerror', (error) => faults.push(String(error)))
      page.on('console', (message) => { if (/Content Security Policy|Trusted(HTML|Script)/.test(message.text())) faults.push(message.text()) })
      await prepare?.(page)
      await page.goto(address)
      return page
    },
    async close() {
      await browser.close()
      assert.deepEqual(faults, [])
    },
  }
}

// screenshot saves a picture of the page if MADANG_SCREENSHOTS names a directory.
export async function screenshot(page, name) {
  const dir = process.env.MADANG_SCREENSHOTS
  if (dir) await page.screenshot({ path: join(dir, `${name}.png`), animations: 'disabled' })
}

// look checks the accessibility of a page or its frame, and that the page fits a phone. It saves both widths.
export async function look(page, name, checked = page, part) {
  if (checked) await checkAccess(checked, name)
  for (const width of [360, 1280]) {
    await page.setViewportSize({ width, height: 800 })
    await until(() => page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth))
    await part?.scrollIntoViewIfNeeded()
    await screenshot(page, `${name}-${width}`)
  }
}

// startShop serves a page with the loader of a node under a strict content policy, and returns its address.
// The query lang sets the page's language. With another host than the node's, Chromium refuses the frame its storage.
export async function startShop(t, url, host = '127.0.0.1') {
  const server = createServer((request, response) => {
    const language = request.url.endsWith('lang=ko') ? 'ko' : 'en'
    response.setHeader('Content-Type', 'text/html; charset=utf-8')
    response.setHeader('Content-Security-Policy', `default-src 'none'; script-src ${url}; frame-src ${url}; require-trusted-types-for 'script'`)
    response.end(`<!doctype html><html lang="${language}"><title>Shop</title><meta name="viewport" content="width=device-width, initial-scale=1">
      <script async src="${url}/support/loader.js" data-desk="shop"></script><main><h1>Shop</h1></main>`)
  }).listen(0, '127.0.0.1')
  t.after(() => { server.close().closeAllConnections() })
  await once(server, 'listening')
  return `http://${host}:${server.address().port}/`
}

export const launcher = (page) => page.getByRole('button', { name: /^(Support chat|채팅 상담)/, includeHidden: true })

// openPanel opens the panel of a shop's page unless it is open, and returns its frame.
export async function openPanel(page) {
  await launcher(page).waitFor({ state: 'attached' })
  if (await page.evaluate(() => window.innerWidth) > 480 && !await page.locator('iframe').count()) await launcher(page).click()
  else await page.evaluate(() => { window.Madang.open() })
  await page.locator('iframe').waitFor()
  return (await page.locator('iframe').elementHandle()).contentFrame()
}

// conversationOf returns the id of the conversation whose login an anonymous visitor's panel has stored.
export async function conversationOf(panel) {
  const read = () => Object.entries(window.localStorage).find(([key]) => key.endsWith(':login'))?.[1]
  await until(() => panel.evaluate(read))
  return JSON.parse(await panel.evaluate(read)).room.replace('talk.', '')
}

export const field = (page, name) => page.getByRole('textbox', { name, exact: true })

// answer sends a text from the open conversation of an inbox.
export async function answer(page, text) {
  await field(page, 'Answer').fill(text)
  await field(page, 'Answer').press('Enter')
}
