// The pages of a cluster without a balancer, when the node that has served them dies.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn, request } from '@madang/chat'
import { untilPageSaved, untilStored } from './browser-storage.mjs'
import { png } from './files.mjs'
import { startCluster } from './madang.mjs'
import { bubble, button, openBrowser, say } from './people.mjs'
import { look, openPanel, startShop } from './support.mjs'
import { shows, until } from './until.mjs'

let nodes, browser
before(async () => {
  nodes = await startCluster(3, () => ['listeners.web.origins=https://app.example']) // a node for development would accept all local ports
  browser = await openBrowser(nodes[0].url)
  for (const { url } of nodes) await shows(async () => (await request(url, '/api/v1/connect')).servers.length, 3)
})
after(async () => {
  await browser?.close()
  await Promise.all(nodes.map((node) => node.stop()))
  assert.deepEqual(browser.faults, [])
})

async function accepts(node, origin) {
  const answer = await fetch(`${node.url}/api/v1/connect`, { headers: { Origin: origin } })
  return answer.headers.get('Access-Control-Allow-Origin') === origin
}

test('a node accepts the origins of the other members, and no similar one', async () => {
  const [first, second, third] = nodes
  const similar = [first.ops, first.url.replace('http', 'https'), first.url.replace('127.0.0.1', 'localhost'), 'http://127.0.0.1', 'null']
  assert.deepEqual(await Promise.all([first.url, third.url].map((origin) => accepts(second, origin))), [true, true])
  for (const origin of similar) assert.equal(await accepts(second, origin), false, origin)
})

test('chat page and widget continue at another node, with files, a reload, a renewal and a logout', async (t) => {
  const [first, second] = nodes
  const page = await browser.enter('Ann')
  await say(page, 'before')
  await untilPageSaved(page)
  const shop = await browser.visit()
  await shop.goto(await startShop(t, first.url))
  const panel = await openPanel(shop)
  await say(panel, 'a question')
  for (const place of [page, panel]) await untilStored(place, second.url)

  await first.kill()
  await say(page, 'after')
  await say(panel, 'another question')
  await until(async () => (await request(second.url, '/api/v1/connect')).servers.length === 2)

  const bob = connect({ url: second.url, login: () => logIn(second.url, 'bob', 'x') })
  t.after(() => bob.close())
  await bob.room('lobby').join()
  bob.room('lobby').send('an answer')
  await bubble(page, 'an answer').waitFor()
  const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button(page, 'Attach files').click()])
  await chooser.setFiles({ name: 'pot.png', mimeType: 'image/png', buffer: png(40, 30) })
  await page.locator('.tray').waitFor()
  await page.locator('textarea').press('Enter')
  await page.waitForFunction(() => [...document.querySelectorAll('article img[src^=http]')].some((image) => image.naturalWidth > 0))

  const login = await page.evaluate(() => {
    const stored = JSON.parse(window.sessionStorage.getItem('madang-chat:login'))
    window.sessionStorage.setItem('madang-chat:login', JSON.stringify({ ...stored, expires_at: 0 }))
    return stored
  })
  await page.reload()
  await say(page, 'with a new token')
  const { token } = await page.evaluate(() => JSON.parse(window.sessionStorage.getItem('madang-chat:login')))
  assert.notEqual(token, login.token)
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await shows(() => request(second.url, '/api/v1/whoami', { token }).then(() => 'accepted', ({ code }) => code), 'unauthenticated')

  await Promise.all(nodes.map((node) => node.kill()))
  await panel.getByRole('status').getByText('No connection.').waitFor()
  await look(shop, 'widget-offline', panel)
})
