// The pages during an upgrade, behind a balancer whose nodes have the files of different builds.
import assert from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer, request as forward } from 'node:http'
import { connect } from 'node:net'
import { extname } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { untilPageSaved, untilStored } from './browser-storage.mjs'
import { start } from './madang.mjs'
import { button, openBrowser, say } from './people.mjs'
import { openPanel, startShop } from './support.mjs'

const types = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css', '.svg': 'image/svg+xml' }
const site = '<script type="module" src="/lib/element.js?v=2"></script><madang-chat></madang-chat>'
let node, browser

before(async () => {
  node = await start()
  browser = await openBrowser(node.url)
  execSync(`git archive 6b580a78 dist | tar -x -C '${node.dir}'`, { cwd: new URL('..', import.meta.url) })
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

// Each build answers a request for a file. The next one is this one, with other names for all hashed files, and so without their digests.
const builds = {
  async released(path, answer) {
    const name = path.replace(/\/$/, '/index.html')
    const content = await readFile(`${node.dir}/dist${name}`).catch(() => undefined)
    const headers = { 'Content-Type': types[extname(name)] ?? 'text/plain', 'Cache-Control': 'no-cache', 'Access-Control-Allow-Origin': '*' }
    answer.writeHead(content ? 200 : 404, headers).end(content)
  },
  present(_, answer, request) {
    const options = { method: request.method, headers: request.headers }
    request.pipe(forward(node.url + request.url, options, (got) => got.pipe(answer.writeHead(got.statusCode, got.headers))).on('error', () => answer.destroy()))
  },
  async next(path, answer) {
    if (path.includes('/hashed/') && !path.includes('.next.')) return answer.writeHead(404).end()
    const got = await fetch(node.url + path.replace('.next.', '.'))
    const text = (await got.text()).replace(/(-[\w-]{8})\.(js|css|svg)\b/g, '$1.next.$2').replace(/ data-digests="[^"]+"/, '')
    answer.writeHead(got.status, Object.fromEntries(['Content-Type', 'Cache-Control', 'Content-Security-Policy'].map((name) => [name, got.headers.get(name)]))).end(text)
  },
}

// startBalancer passes calls and WebSockets to the node. choose names the build for a file, by its path and its number of earlier requests.
async function startBalancer(t, choose) {
  const counts = new Map()
  const balancer = { choose }
  const server = createServer((request, answer) => {
    const { pathname } = new URL(request.url, node.url)
    if (pathname === '/site') return answer.setHeader('Content-Type', 'text/html').end(site)
    const count = counts.get(pathname) ?? 0
    counts.set(pathname, count + 1)
    builds[/^\/(api|mqtt)\b/.test(pathname) ? 'present' : balancer.choose(pathname, count)](pathname, answer, request)
  }).on('upgrade', ({ url, headers }, near) => {
    const far = connect(new URL(node.url).port, '127.0.0.1')
    far.write(`GET ${url} HTTP/1.1\r\n${Object.entries(headers).map((pair) => `${pair.join(': ')}\r\n`).join('')}\r\n`)
    for (const [from, to] of [[near, far], [far, near]]) from.on('error', () => to.destroy()).pipe(to)
  }).listen(0, '127.0.0.1')
  t.after(() => { server.close().closeAllConnections() })
  await once(server, 'listening')
  return Object.assign(balancer, { url: `http://127.0.0.1:${server.address().port}` })
}

async function useLaterParts(page) {
  await button(page, 'Threads').click()
  await page.getByText('No threads yet.').waitFor()
  await button(page, 'Your account').click()
  await button(page, 'Contacts').click()
  await page.getByText('No contacts yet.').waitFor()
}

const scriptOf = (page) => page.locator('script[src]').getAttribute('src')
const scriptIn = (html) => /<script [^>]*src="([^"]+)"/.exec(html)[1]
const releasedScript = async () => scriptIn(await readFile(`${node.dir}/dist/chat/index.html`, 'utf8'))
const presentScript = async () => scriptIn(await (await fetch(`${node.url}/chat/`)).text())
const isPage = (path) => path.endsWith('/')
const oldAtFirst = (path, count) => path.includes('/hashed/') && count < 2 ? 'released' : 'present'

test('a tab of 0.8.0 loads its later parts from an upgraded node', async (t) => {
  const balancer = await startBalancer(t, () => 'released')
  const page = await browser.enter('Ann', { origin: balancer.url, serviceWorkers: 'block' }) // the worker would have saved the parts
  balancer.choose = () => 'present'
  await useLaterParts(page)
  await page.reload()
  assert.equal(await scriptOf(page), await presentScript())
  await say(page, 'still logged in')
})

test('the page of 0.8.0 starts with the files of an upgraded node', async (t) => {
  const balancer = await startBalancer(t, (path) => isPage(path) ? 'released' : 'present')
  const page = await browser.enter('Bob', { origin: balancer.url })
  await say(page, 'an old page')
  await useLaterParts(page)
})

test('the page starts although nodes of 0.8.0 get the first requests for each of its files', async (t) => {
  const balancer = await startBalancer(t, oldAtFirst)
  const page = await browser.enter('Cat', { origin: balancer.url, serviceWorkers: 'block' })
  assert.equal(await scriptOf(page), await presentScript())
  await say(page, 'a new page')
  await useLaterParts(page)
})

test('a user logs in before the messenger has loaded, which appears after a failed download too', async () => {
  const messenger = '**/hashed/messenger-*.js'
  const page = await browser.visit({ serviceWorkers: 'block', prepare: (page) => page.route(messenger, (route) => route.abort()) })
  await page.getByRole('textbox').fill('ann')
  const connected = page.waitForEvent('websocket')
  await page.keyboard.press('Enter')
  await connected
  await page.getByRole('status').getByText('Connecting…').waitFor()
  await page.unroute(messenger)
  await say(page, 'here at last')
})

test('the widget starts although nodes of 0.8.0 get the first requests', async (t) => {
  const balancer = await startBalancer(t, oldAtFirst)
  const page = await browser.visit()
  await page.goto(await startShop(t, balancer.url))
  await say(await openPanel(page), 'a question')
})

test('the element starts although nodes of 0.8.0 get the first requests, also with a query in its address', async (t) => {
  const balancer = await startBalancer(t, oldAtFirst)
  const page = await browser.visit()
  await page.goto(`${balancer.url}/site`)
  await page.getByRole('textbox').fill('Dan')
  await page.keyboard.press('Enter')
  await say(page, 'an element')
  await useLaterParts(page)
})

test('after an upgrade the second load has the new page, and an open tab keeps its parts', async (t) => {
  const balancer = await startBalancer(t, () => 'present')
  const page = await browser.enter('Eve', { origin: balancer.url })
  await untilPageSaved(page)
  balancer.choose = () => 'next'
  await page.reload()
  assert.doesNotMatch(await scriptOf(page), /next/)
  await untilStored(page, '.next.js')
  const tab = await page.context().newPage()
  await tab.goto(page.url())
  assert.match(await scriptOf(tab), /next/)
  await tab.getByRole('textbox').waitFor()
  await useLaterParts(page)
})

test('after a return to 0.8.0 the second load has its page', async (t) => {
  const balancer = await startBalancer(t, () => 'present')
  const page = await browser.enter('Fay', { origin: balancer.url })
  await untilPageSaved(page)
  balancer.choose = () => 'released'
  await page.reload()
  await untilStored(page, `src=\\"${await releasedScript()}`) // the saved page, as JSON
  await page.reload()
  assert.equal(await scriptOf(page), await releasedScript())
  await say(page, 'the old page again')
})
