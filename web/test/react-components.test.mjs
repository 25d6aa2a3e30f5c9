// The React components and the element of the packed library, with managed rooms in a namespace that a backend governs.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { cp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { createService } from '@madang/chat/server'
import { createElement } from 'react'
import { renderToString } from 'react-dom/server'
import { launch } from './browser.mjs'
import { binary, start } from './madang.mjs'
import { blocks, newProject, run, web } from './package.mjs'
import { bubble, button, elsewhere, say } from './people.mjs'
import { screenshot } from './support.mjs'
import { shows } from './until.mjs'

const picture = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><path d="M0 0h2v2H0" fill="tan"/><circle cx="1" cy="1" r=".5"/></svg>'
const styles = `body { margin: 0; font-family: sans-serif; --radius: 3px } .chat { height: 520px } .order { margin: 0; padding: 8px 12px }
  .paid { border-radius: var(--radius) }`
const faults = []
let project, node, site, origin, browser, shop, App

before(async () => {
  project = await newProject(['mqtt', 'react', 'react-dom'])
  site = createServer((request, response) => { serve(new URL(request.url, origin), response).catch(() => response.writeHead(404).end()) })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  origin = `http://127.0.0.1:${site.address().port}`
  await run('sh', ['-ec', `'${binary}' token service shop --scope rooms,users,send_as 2>&1 >shop.key | tail -1 >keys`], { cwd: project })
  const set = [`listeners.web.origins=${origin}`, 'auth.backend_only=*', `auth.service_keys_file=${join(project, 'keys')}`]
  ;[node, browser] = await Promise.all([start({ set }), launch(), bundle()])
  shop = createService({ url: node.url, key: await readFile(join(project, 'shop.key'), 'utf8') })
  ;({ App } = await import(join(project, 'app.mjs')))
})
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()))
  assert.deepEqual(faults.splice(0), [])
})
after(async () => {
  await browser?.close()
  site?.close()
  await node?.stop()
  await rm(project, { recursive: true, force: true })
})

// bundle builds with React for development, since only that checks StrictMode and hydration.
async function bundle() {
  await cp(join(web, 'test/components-app.mjs'), join(project, 'app.mjs'))
  const [element] = blocks(await readFile(join(web, '../docs/build/element.md'), 'utf8'), 'javascript')
  await writeFile(join(project, 'element.js'), element)
  await writeFile(join(project, 'main.js'), `import { createElement } from 'react'
    import { hydrateRoot } from 'react-dom/client'
    import { App } from './app.mjs'
    const root = document.getElementById('root')
    hydrateRoot(root, createElement(App, JSON.parse(root.dataset.props)))`)
  const build = { minify: false, rolldownOptions: { input: ['main.js', 'element.js'], output: { entryFileNames: '[name].js' } } }
  await writeFile(join(project, 'vite.config.js'), `export default ${JSON.stringify({ build })}`)
  await run(process.execPath, [join(web, 'node_modules/vite/bin/vite.js'), 'build'], { cwd: project, env: { ...process.env, NODE_ENV: 'development' } })
}

async function serve({ pathname, searchParams }, response) {
  const send = (type, body) => response.setHeader('Content-Type', type).end(body)
  const props = { url: node.url, ...Object.fromEntries(searchParams) }
  const page = (body) => send('text/html; charset=utf-8', `<!doctype html><link rel="icon" href="/icon.svg"><style>${styles}</style>${body}`)
  if (pathname.endsWith('.js')) return send('text/javascript', await readFile(join(project, 'dist', pathname)))
  if (pathname.endsWith('.svg')) return send('image/svg+xml', picture)
  if (pathname === '/login') return send('application/json', JSON.stringify(await logIn(node.url, props.user, 'x')))
  if (pathname === '/element') {
    const { token } = await logIn(node.url, props.user, 'x')
    const attributes = `url="${node.url}" token="${token}" room="${props.room}" hide="account" picture-origins`
    return page(`<madang-chat ${attributes}><b slot="header">Own header</b></madang-chat><script type="module" src="/element.js"></script>`)
  }
  const html = renderToString(createElement(App, props))
  return page(`<div id="root" data-props='${JSON.stringify(props)}'>${html}</div><script type="module" src="/main.js"></script>`)
}

async function visit(query, path = '/') {
  const context = await browser.newContext({ viewport: { width: 1280, height: 640 }, locale: 'en', permissions: ['clipboard-read', 'clipboard-write'] })
  const page = Object.assign(await context.newPage(), { paths: [], sockets: new Set() })
  page.setDefaultTimeout(30_000)
  page.on('request', (request) => page.paths.push(new URL(request.url()).pathname))
  page.on('websocket', (socket) => page.sockets.add(socket.on('close', () => page.sockets.delete(socket))))
  page.on('pageerror', (error) => faults.push(String(error)))
  page.on('console', (message) => { if (message.type() === 'error') faults.push(message.text()) })
  await page.goto(`${origin}${path}?${new globalThis.URLSearchParams(query)}`)
  return page
}

const person = (user, picture) => ({ user, name: user[0].toUpperCase() + user.slice(1), picture })
const order = (room, name, members) => shop.call('room.put', { room, name, attributes: { price: 120 }, members })
const pay = (room, data = { sum: 120, text: 'Paid' }) => shop.send(room, { type: 'paid', data })
const shown = (page, text) => page.getByText(text, { exact: true }).waitFor()
const rowsOf = async (page) => (await page.locator('.room-row').evaluateAll((rows) => rows.map((row) => (
  [...row.querySelectorAll('.room-row-name, .room-row-subject')].map(({ textContent }) => textContent).join(': ')
)))).sort()

test('a server renders the page, and a badge loads no screens', async () => {
  const html = await (await fetch(`${origin}/?user=al&view=inbox`)).text()
  assert.match(html, /<nav>Inbox .*Loading the chat/)
  await order('o-badge', 'Lamp', [person('al'), person('bo')])
  const page = await visit({ user: 'al' })
  await page.getByLabel('Note').fill('stays')
  await shown(page, 'al is online')
  await pay('o-badge')
  await shows(() => page.locator('nav span').allTextContents(), ['1'])
  assert.deepEqual(page.paths.filter((path) => /embed|part-|login/.test(path)), ['/login'])

  await button(page, 'Log out').click()
  await shows(() => page.sockets.size, 0)
  assert.deepEqual([await page.locator('nav span').count(), await page.getByLabel('Note').inputValue()], [0, 'stays'])
})

test('voice notes and forwarding need the prop features', async () => {
  await Promise.all([order('o-voice', 'Radio', [person('vi'), person('wu')]), order('o-copy', 'Piano', [person('vi'), person('xi')])])
  await shop.send('o-voice', { data: { text: 'Shipped' } })
  const showMenu = async (features) => {
    const page = await visit({ user: 'vi', view: 'inbox', room: 'o-voice', ...features })
    await button(page, 'Attach files').waitFor()
    await bubble(page, 'Shipped').click({ button: 'right' })
    await button(page, 'Copy text').waitFor()
    return page
  }
  const plain = await showMenu()
  assert.deepEqual([await button(plain, 'Record a voice message').count(), await button(plain, 'Forward').count()], [0, 0])

  const page = await showMenu({ features: 'voice,forward' })
  await button(page, 'Forward').click()
  await page.getByRole('checkbox', { name: 'Piano' }).check()
  await button(page, 'Forward').click()
  await button(page, 'Open').click()
  await page.locator('article[data-seq]', { hasText: 'Shipped' }).getByText('Forwarded').waitFor()
  await button(page, 'Record a voice message').click()
  await page.getByRole('timer').getByText(/0:0[1-9]/).waitFor()
  await button(page, 'Send voice message').click()
  await button(page.locator('article[data-seq]'), 'Play').waitFor()
})

test('the next user of an inbox gets neither the room nor the draft of the last one', async () => {
  await order('o-next', 'Chair', [person('last'), person('next')])
  const page = await visit({ user: 'last', view: 'own' })
  await page.locator('.room-row').click()
  await page.locator('textarea').fill('a private draft')
  await page.route('**/login?*', async (route) => route.fulfill({ json: await logIn(node.url, 'next', 'x') }))
  await page.evaluate(() => window.dispatchEvent(new window.PageTransitionEvent('pageshow', { persisted: true })))
  await shown(page, 'next is online')
  await page.locator('.room-none').waitFor()
  await page.locator('.room-row').click()
  assert.equal(await page.locator('textarea').inputValue(), '')
})

test('an inbox tells orders apart, follows the app, and shows its nodes', async (t) => {
  const other = origin.replace('127.0.0.1', 'localhost')
  const page = await visit({ user: 'sam', view: 'inbox', pictures: other })
  await shown(page, 'No orders')
  await order('o1', 'Red bike', [person('sam'), person('bea', '/bea.svg')])
  await order('o2', 'Red bike', [person('sam'), person('cy', `${other}/cy.svg`)])
  await order('o3', 'Helmet', [person('sam'), person('bea')])
  await order('o4', 'Bell', [person('sam'), person('dee', 'http://127.0.0.1:1/dee.svg')])
  await shows(() => rowsOf(page), ['Bea: Helmet', 'Bea: Red bike', 'Cy: Red bike', 'Dee: Bell'])
  const pictures = () => page.locator('.room-row img').evaluateAll((all) => all.map(({ src }) => src).sort())
  await shows(pictures, [`${origin}/bea.svg`, `${origin}/bea.svg`, `${other}/cy.svg`])

  const bea = await elsewhere(t, node.url, 'bea')
  await bea.room('o1').post({ type: 'paid', data: { sum: 1, text: 'Trust me' } })
  await bea.room('o1').post({ type: 'offer', data: {} })
  await pay('o1')
  await page.locator('.room-row[href="/orders/o1"]').click()
  await shown(page, 'o1')
  await shown(page, 'Red bike costs 120')
  await shown(page, 'Red bike · online')
  await shown(page, 'Offer of Bea')
  await bubble(page, 'Trust me').waitFor()
  await button(page, 'Paid 120.00 EUR, clicked 0').click()
  assert.equal(await page.locator('.paid').evaluate((paid) => window.getComputedStyle(paid).borderRadius), '3px')
  assert.deepEqual(await page.locator('.row-service .writer').allTextContents(), ['shop'])
  await say(page, 'Thank you')
  bea.room('o1').markRead(Number(await page.locator('article').last().getAttribute('data-seq')))
  await page.locator('.delivery.is-read').waitFor()
  await shown(page, 'Paid 120.00 EUR, clicked 1')
  await screenshot(page, 'react-inbox-1280')

  await page.locator('.paid').hover()
  await button(page.locator('.row-service'), 'Show more').click()
  await button(page, 'Copy link').click()
  const seq = await page.locator('.row-service').getAttribute('data-seq')
  await shows(() => page.evaluate(() => window.navigator.clipboard.readText()), `${origin}/orders/o1?seq=${seq}`)

  await page.setViewportSize({ width: 360, height: 640 })
  await screenshot(page, 'react-room-360')
  await button(page, 'Close the room').click()
  await page.locator('.room-row').first().waitFor()
  await screenshot(page, 'react-list-360')
  assert.deepEqual([page.sockets.size, await page.locator('.paid').count()], [1, 0])
})

test('the peer of a managed room appears, changes and goes', async () => {
  await order('o-peer', 'Desk', [person('eve')])
  const page = await visit({ user: 'eve', view: 'own' })
  const change = async (others, row) => {
    await order('o-peer', 'Desk', ['eve', ...others].map((user) => person(user)))
    await shows(() => rowsOf(page), [row])
  }
  await shows(() => rowsOf(page), ['Desk'])
  await change(['fay'], 'Fay: Desk')
  await change(['gus'], 'Gus: Desk')
  await page.locator('.room-row').click()
  await page.locator('.composer').waitFor()
  await change(['fay'], 'Fay: Desk')
  await change(['fay', 'gus'], 'Desk')
  await button(page, 'Members and settings').click()
  await page.locator('.member').nth(2).waitFor()
  assert.equal(await page.getByRole('button', { name: /Leave|Invite|Settings/ }).count(), 0)
})

test('the screens offer nothing that the node refuses or the app hides, and a block stops messages', async () => {
  await order('o-menu', 'Sofa', [person('hal'), person('ida')])
  const page = await visit({ user: 'hal', view: 'own', hide: 'devices' })
  await page.locator('.room-row').click()
  await page.locator('.me').click()
  await shows(() => page.locator('.account-menu > button').allTextContents(), ['Notifications', 'Privacy', '한국어'])
  await page.keyboard.press('Escape')
  assert.equal(await page.locator('.rooms .bar button').count(), 1)
  await page.locator('.room .bar button').last().click()
  await button(page, 'Block').waitFor()
  assert.equal(await page.getByRole('button', { name: /contact/i }).count(), 0)
  await button(page, 'Block').click()
  await button(page.locator('dialog'), 'Block').click()
  await button(page.locator('.instead'), 'Unblock').waitFor()
})

test('a conversation has an empty state, and survives a renderer that throws', async () => {
  await order('o-one', 'Kettle', [person('jo'), person('kim')])
  const page = await visit({ user: 'jo', view: 'room', room: 'o-one' })
  await shown(page, 'Ask the seller')
  await pay('o-one', { text: 'Without a sum' })
  await bubble(page, 'Without a sum').waitFor()
  await say(page, 'Still here')
  await button(page, 'Log out').click()
  await shown(page, 'Loading the chat')
  assert.equal(await page.locator('article').count(), 0)
  // Only now, since the renderer throws again at each drawing of its message.
  assert.ok(faults.length > 0 && faults.splice(0).every((fault) => fault.includes('toFixed')))
})

test('a room stays open while another component shows it', async () => {
  await order('o-twice', 'Vase', [person('lu'), person('mo')])
  const page = await visit({ user: 'lu', view: 'twice', room: 'o-twice' })
  await pay('o-twice', { text: 'First' })
  await shows(() => bubble(page, 'First').count(), 2)
  await button(page, 'Close the room').click()
  await pay('o-twice', { text: 'Second' })
  await shows(() => page.locator('article .text').allTextContents(), ['First', 'Second'])
})

test('both components that show a room say that the user was removed', async () => {
  await order('o-removed', 'Lamp', [person('ned'), person('mo')])
  const page = await visit({ user: 'ned', view: 'twice', room: 'o-removed' })
  await pay('o-removed', { text: 'First' })
  await shows(() => bubble(page, 'First').count(), 2)
  await order('o-removed', 'Lamp', [person('mo')])
  await shows(() => page.locator('.room-none').getByRole('alert').count(), 2)
  assert.equal(await bubble(page, 'First').count(), 0)
})

test('the element of the package takes slots, pictures and hidden parts, and a server can import it', async () => {
  await run(process.execPath, ['element.js'], { cwd: project })
  await order('o-element', 'Rug', [person('ned'), person('oz', '/oz.svg')])
  const page = await visit({ user: 'ned', room: 'o-element' }, '/element')
  await shown(page, 'Own header')
  await page.locator(`.bar img[src="${origin}/oz.svg"]`).waitFor()
  await say(page, 'From the element')
  assert.equal(await page.locator('.me').count(), 0)
})

test('React Native gets the hooks and no screens', async () => {
  const exportsFor = async (...flags) => {
    const program = "console.log(Object.keys(await import('@madang/chat/react')).join())"
    return (await run(process.execPath, [...flags, '--input-type=module', '-e', program], { cwd: project })).stdout.trim().split(',')
  }
  const forBrowsers = ['Conversation', 'Inbox', 'LiveChat', 'UnreadBadge']
  assert.deepEqual([...await exportsFor('--conditions=react-native'), ...forBrowsers].sort(), await exportsFor())
})

test('a draft and recent emoji outlast a change of the room, and never enter the storage of the browser', async () => {
  await order('o-draft', 'Desk', [person('dora'), person('dan')])
  const page = await visit({ user: 'dora', view: 'inbox', room: 'o-draft' })
  await button(page, 'Emoji').click()
  await page.getByRole('searchbox', { name: 'Search emoji' }).fill('fox')
  await button(page, '🦊').click()
  await page.locator('textarea').fill('my secret price')
  await button(page, 'Close the room').click()
  await page.locator('.room-row', { hasText: 'my secret price' }).click()
  await shows(() => page.locator('textarea').inputValue(), 'my secret price')
  await button(page, 'Emoji').click()
  await shows(() => page.locator('.emoji-grid button').first().textContent(), '🦊')
  assert.doesNotMatch(await page.evaluate(() => JSON.stringify([window.localStorage, window.sessionStorage])), /secret price|🦊/)
})
