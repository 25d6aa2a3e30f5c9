// examples/live as make live starts it, and with the lines of docs/build/live.md in place of its own.
import assert from 'node:assert/strict'
import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { request } from '@madang/chat'
import { launch } from './browser.mjs'
import { binary, freePort } from './madang.mjs'
import { blocks, newProject, run, web } from './package.mjs'
import { bubble, button, checkAccess, textsOf } from './people.mjs'
import { startProgram } from './program.mjs'
import { screenshot } from './support.mjs'
import { shows, until } from './until.mjs'

const example = join(web, '../examples/live')
const manual = await readFile(join(web, '../docs/build/live.md'), 'utf8')
const cdnManual = await readFile(join(web, '../docs/build/cdn.md'), 'utf8')
const spam = 'Cheap followers at followers.example'
const faults = []
let browser

before(async () => { browser = await launch() })
after(async () => {
  await browser?.close()
  assert.deepEqual(faults, [])
})

// serve starts the site, and returns its origin and the address of its node, which has the next port.
async function serve(t, command) {
  let [port, next] = [await freePort(), await freePort()]
  while (next !== port + 1) [port, next] = [next, await freePort()]
  const origin = `http://localhost:${port}`
  t.after(await startProgram(command, origin, { PORT: port, MADANG: binary }))
  return { origin, url: `http://127.0.0.1:${next}` }
}

async function visit(t, origin, options, prepare) {
  const page = await (await browser.newContext({ locale: 'en', ...options })).newPage()
  t.after(() => page.context().close())
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => faults.push(String(error)))
  await prepare?.(page)
  await page.goto(origin)
  return page
}

async function logIn(page, role) {
  await button(page, 'Log in to chat').click()
  await button(page, `As a ${role}`).click()
}

async function say(page, text) {
  await page.getByRole('textbox').fill(text)
  await page.keyboard.press('Enter')
  return page.locator('article', { hasText: text })
}

test('make live shows the chat beside the video, at both widths and in both schemes', async (t) => {
  const { origin } = await serve(t, ['make', '-C', join(web, '..'), '--old-file=build', '--old-file=library', 'live'])
  const page = await visit(t, origin, { viewport: { width: 1280, height: 720 } })
  await page.locator('.pinned').waitFor()
  const welcomedBy = Date.now()
  await until(async () => await page.locator('article').count() > 30)
  for (const viewport of [{ width: 360, height: 720 }, { width: 1280, height: 720 }]) {
    for (const colorScheme of ['light', 'dark']) {
      await page.setViewportSize(viewport)
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' }) // axe must not see the colours of a transition.
      await checkAccess(page, `${viewport.width} ${colorScheme}`)
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), viewport.width)
      await screenshot(page, `live-${viewport.width}-${colorScheme}`)
    }
  }

  await page.setViewportSize({ width: 640, height: 360 })
  const rows = await page.locator('.live-list').boundingBox()
  assert.ok(rows.height > 200 && rows.y + rows.height < 360 && rows.x + rows.width <= 640, JSON.stringify(rows))
  await screenshot(page, 'live-640')
  await page.setViewportSize({ width: 1280, height: 720 })

  await button(page, 'Send a gift').click()
  await page.locator('.own-card').getByText('Thank you, A guest!').waitFor()
  await logIn(page, 'moderator')
  await say(page, 'I am for :red:')
  await page.locator('article', { hasText: 'I am for' }).getByAltText(':red:').waitFor()
  await (await say(page, 'No spam, please')).getByRole('img', { name: 'Moderator' }).waitFor()
  await bubble(page, spam).last().waitFor()
  await page.locator('.live-list').hover()
  await bubble(page, spam).last().click()
  await screenshot(page, 'live-menu')
  await button(page.locator('.popup'), 'Ban').click()
  await screenshot(page, 'live-ban')
  await button(page.getByRole('dialog', { name: 'Ban free_followers?' }), 'Ban').click()
  await shows(() => bubble(page, spam).count(), 0)

  const raid = bubble(page, 'THIS CHAT IS OURS NOW')
  await say(page, 'That was spam') // It returns the rows to the present.
  await button(page, 'Start a raid').click()
  await until(async () => await raid.count() > 20)
  await button(page, 'Moderator tools').click()
  await page.getByLabel('Who can write').selectOption('1')
  await button(page, 'Clear chat').click()
  await button(page.getByRole('dialog'), 'Clear chat').click()
  await shows(() => raid.count(), 0)
  await page.locator('article .badge-level').first().waitFor()

  const { began } = await (await fetch(`${origin}/stream`)).json()
  await page.getByRole('slider').fill(String(Math.ceil(100 * (welcomedBy - began) / (Date.now() - began)) / 100))
  await page.getByText('Chat replay').waitFor()
  await until(async () => !(await textsOf(page)).includes('No spam, please') && (await textsOf(page)).length > 0)
  assert.equal(await bubble(page, spam).count(), 0)
  await button(page, 'Live').click()
  await button(page, 'Log out').click()
  await button(page, 'Log in to chat').waitFor()
})

test('at most 25 lines of the manual give guests, logins, badges and moderators', async (t) => {
  const [backend, script] = blocks(manual, 'javascript')
  const [html] = blocks(manual, 'html')
  const lines = [backend, script, html].join('\n').split('\n').filter(Boolean)
  assert.ok(lines.length <= 25, `${lines.length} lines`)
  assert.match(blocks(manual, 'sh')[0], /^madang init --app \S+ --live /)

  const project = await newProject(['mqtt', 'react', 'react-dom'])
  t.after(() => rm(project, { recursive: true, force: true }))
  for (const name of await readdir(example)) if (/\.(m?js|css|html)$/.test(name)) await cp(join(example, name), join(project, name))
  const index = await readFile(join(example, 'index.html'), 'utf8')
  assert.ok(index.replace(/^ +/gm, '').includes(html))
  await writeFile(join(project, 'chat.mjs'), backend)
  await writeFile(join(project, 'chat.js'), script)
  const gifts = await readFile(join(example, 'gifts.mjs'), 'utf8')
  await writeFile(join(project, 'gifts.mjs'), gifts.replace('{ room,', `{ room: 'missing',`)) // The node refuses each gift.
  const { origin, url } = await serve(t, [process.execPath, join(project, 'start.mjs')])

  const [viewer, moderator] = [await visit(t, origin), await visit(t, origin)]
  const refusal = viewer.waitForEvent('dialog').then((dialog) => dialog.dismiss().then(() => dialog.message()))
  await button(viewer, 'Send a gift').click()
  assert.match(await refusal, /^The gift was not sent: .*missing/)
  await logIn(viewer, 'viewer')
  await (await say(viewer, 'hello')).getByRole('img', { name: 'Level 3' }).waitFor()
  await logIn(moderator, 'moderator')
  await viewer.getByText(/^Slow mode: 2 seconds$/).waitFor()
  await button(moderator, 'Moderator tools').click()
  await moderator.getByLabel('Slow mode').selectOption('0')
  await viewer.getByText(/^Slow mode/).waitFor({ state: 'detached' })

  await t.test('the React component and the element of the package load no messenger', async (t) => {
    await writeFile(join(project, 'stream.jsx'), blocks(manual, 'jsx')[0])
    await writeFile(join(project, 'cdn.jsx'), blocks(cdnManual, 'jsx')[0].replace('https://chat.example.com', url))
    await writeFile(join(project, 'element.js'), `import '@madang/chat/live-element'`)
    await writeFile(join(project, 'react.jsx'), `import { StrictMode, useState } from 'react'
      import { createRoot } from 'react-dom/client'
      import { StreamChat as Connected } from './stream.jsx'
      import { StreamChat as Polling } from './cdn.jsx'
      import { LiveChat } from '@madang/chat/react'
      const look = { host: 'ann@example.com', emotes: { dot: 'data:,' }, renderers: { vote: () => ({ text: 'a vote' }) }, viewerTypes: ['vote'] }
      const Overlay = ({ url }) => <LiveChat cdn={url} room="stream-1" overlay {...look} />
      const StreamChat = window.overlays ? Overlay : window.polls ? Polling : Connected
      function App() {
        const [user, setUser] = useState()
        const logIn = () => fetch('/as/viewer', { method: 'POST' }).then(() => setUser({ id: 'ann@example.com' }))
        return <StreamChat url="${url}" user={user} logIn={logIn} />
      }
      createRoot(document.getElementById('root')).render(<StrictMode><App /></StrictMode>)`)
    const build = { rolldownOptions: { input: ['react.jsx', 'element.js'], output: { entryFileNames: '[name].js' } } }
    await writeFile(join(project, 'vite.config.js'), `export default ${JSON.stringify({ base: '/dist/', build })}`)
    await run(process.execPath, [join(web, 'node_modules/vite/bin/vite.js'), 'build'], { cwd: project, env: { ...process.env, NODE_ENV: 'development' } })

    const loaded = []
    const open = (body) => visit(t, `${origin}/dist/`, { permissions: ['local-network-access'] }, (page) => page.route('**/dist/**', async (route) => {
      const { pathname } = new URL(route.request().url())
      if (pathname === '/dist/') return route.fulfill({ contentType: 'text/html', body })
      loaded.push(await readFile(join(project, pathname), 'utf8'))
      return route.fulfill({ contentType: 'text/javascript', body: loaded.at(-1) })
    }))
    const element = await open(`<script type="module" src="element.js"></script><madang-chat layout="live" url="${url}" room="stream-1"></madang-chat>`)
    const page = await open('<div id="root"></div><script type="module" src="react.js"></script>')
    await page.locator('.pinned').waitFor()
    const row = await page.locator('article').last().elementHandle()
    await button(page, 'Log in to chat').click()
    await say(page, 'from React')
    for (const view of [page, element]) await bubble(view, 'from React').waitFor()
    assert.ok(await row.evaluate(({ isConnected }) => isConnected), 'the login keeps the rows')

    const polling = await open('<div id="root"></div><script>polls = true; WebSocket = undefined</script><script type="module" src="react.js"></script>')
    await bubble(polling, 'from React').waitFor()
    await button(polling, 'Log in to chat').click()
    await say(polling, 'over HTTP')
    for (const view of [polling, element]) await bubble(view, 'over HTTP').waitFor()

    const overlay = await open('<div id="root"></div><script>overlays = true</script><script type="module" src="react.js"></script>')
    await say(page, 'hi :dot:')
    const byHost = overlay.locator('article', { has: overlay.getByAltText(':dot:') })
    await byHost.getByRole('img', { name: 'Host' }).waitFor()
    const { token } = await moderator.evaluate(() => fetch('/chat-token').then((response) => response.json()))
    await request(url, '/api/v1/rooms/stream-1/messages', { token, body: { type: 'vote', data: {} } })
    await overlay.getByText('a vote').waitFor()
    assert.equal(await overlay.locator('button, input').count(), 0)
    assert.deepEqual(['live-list', 'row-continues'].map((name) => loaded.join().includes(name)), [true, false])
  })
})
