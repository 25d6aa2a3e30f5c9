// The main boxes of each screen have the sizes that they have in Chromium. A real mouse and keyboard lead there.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { logIn } from '@madang/chat'
import { fillRoom, numbered, openChat } from '../chats.mjs'
import { start } from '../madang.mjs'
import { addOperator, deskAdmin, startShop, visitor } from '../support.mjs'
import { until } from '../until.mjs'
import { serve } from './site.mjs'
import { Chromium, engines, openWindow } from './webdriver.mjs'

// Engines round the heights of lines differently, and only some scrollbars take room.
const tolerance = { width: 16, height: 4 }

const room = ['.room', '.room .bar', '.feed', '.composer', '.compose textarea']
const login = ['.log-in-card', 'input[name=user]', '.log-in-card .button-main']

// tour visits all screens, and returns the sizes of their boxes.
async function tour(t, engine) {
  const node = await start({ set: ['limits.messages_per_second=0'] })
  t.after(() => node.stop())
  const { url } = node
  await openChat(t, node, 'bob')
  await fillRoom(node, 'bob', 'lobby', numbered(40))
  await addOperator(t, url, await deskAdmin(t, url), 'olga', 'Olga')
  await (await visitor(t, url)).room.post('where is my parcel')

  const page = await openWindow(t, engine, `${url}/chat/`)
  await page.resize(1100, 760)
  const sizes = {}
  const sizeOf = async (selector) => page.run(({ offsetWidth: width, offsetHeight: height }) => ({ width, height }), await page.find(selector))
  const measure = async (screen, selectors) => {
    for (const selector of selectors) await page.find(selector)
    await page.run(() => new Promise((done) => { window.requestAnimationFrame(() => window.requestAnimationFrame(() => done())) }))
    for (const selector of selectors) sizes[`${screen} ${selector}`] = await sizeOf(selector)
  }
  const click = async (selector, text) => {
    await page.point(selector, text)
    await page.xdotool('click', 1)
  }
  const write = async (selector, text) => {
    await click(selector)
    await page.find(`${selector}:focus`)
    await page.xdotool('type', text)
    await page.xdotool('key', 'Return')
  }

  await measure('login', login)
  await write('input[name=user]', 'ann')
  await page.find('.text', 'number 40')
  await measure('chat', ['.list', '.room-row', '.row-continues', ...room])
  await click('textarea')
  await page.xdotool('key', 'a', 'shift+Return', 'b', 'shift+Return', 'c')
  await until(async () => await page.run(() => document.querySelector('textarea').value) === 'a\nb\nc')
  await measure('three lines', room)
  await page.xdotool('key', 'Return')
  await page.find('.row-own[data-seq]')
  await page.point('.bubble', 'number 40')
  await click('.tools [aria-label="Reply in thread"]')
  await measure('thread', ['.thread-panel', '.thread-panel .feed', '.thread-panel textarea'])
  await page.resize(520, 760)
  await measure('narrow thread', ['.thread-panel', '.thread-panel .feed', '.thread-panel textarea'])
  await page.resize(1100, 760)

  const { token } = await logIn(url, 'cat', 'x')
  const embed = async (script, layout) => page.go(await serve(t, `<script type="module" src="${url}/lib/${script}.js"></script>
    <madang-chat url="${url}" room="lobby" token="${token}" layout="${layout}"></madang-chat>`))
  await embed('element', 'messenger')
  await page.find('.text', 'number 40')
  await measure('element', ['madang-chat', '.feed', '.composer', '.compose textarea'])
  await embed('live', 'live')
  await page.find('article', 'number 40')
  await measure('live', ['madang-chat', '.live-head', '.live-list', '.live-list article', '.live-foot'])

  await page.go(`${url}/support/inbox/?desk=shop`)
  await measure('inbox login', login)
  await write('input[name=user]', 'olga')
  await click('.ticket')
  await page.find('.text', 'where is my parcel')
  await measure('inbox', ['.rail', '.ticket', '.talk', '.feed'])

  await page.go(`${url.replace('127.0.0.1', 'localhost')}/console/`) // At the other origin, the console would take Ann's login.
  await measure('console login', ['.gate .card', 'input[name=user]', '.gate .button-main'])
  await write('input[name=user]', 'admin')
  await measure('console', ['.top', 'nav.screens', '.card'])

  await page.go(await startShop(t, url, 'localhost'))
  await measure('site', ['button[aria-expanded]'])
  await click('button[aria-expanded]')
  await measure('site', ['iframe'])
  await page.enterFrame()
  await measure('widget', ['.panel', '.panel-head', '.composer', '.compose textarea'])
  return sizes
}

let expected
test('the tour runs in Chromium', async (t) => { expected = await tour(t, Chromium) })

for (const [name, engine] of Object.entries(engines)) {
  test(`the boxes have Chromium's sizes in ${name}`, async (t) => {
    const sizes = await tour(t, engine)
    const differences = Object.entries(expected).flatMap(([box, wanted]) => ['width', 'height']
      .filter((side) => Math.abs(sizes[box][side] - wanted[side]) > tolerance[side])
      .map((side) => `${box}: ${side} ${sizes[box][side]} instead of ${wanted[side]}`))
    assert.deepEqual(differences, [])
  })
}
