// Chromium and the library on Node share a compressed stream through a proxy.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { chatTo, oneWorker, startAudience } from '../audience.mjs'
import { launch } from '../browser.mjs'
import { openChat } from '../chats.mjs'
import { freePort, start } from '../madang.mjs'
import { shows } from '../until.mjs'
import { proxies, startHttpProxy } from './proxies.mjs'

for (const name of Object.keys(proxies)) {
  test(`viewers read a compressed stream behind ${name}`, async (t) => {
    const address = `127.0.0.1:${await freePort()}`
    const url = `http://${address}`
    const node = await start({ env: oneWorker, set: [`listeners.web.advertise=${address}`, 'limits.messages_per_second=0'] })
    t.after(() => node.stop())
    await startHttpProxy(t, name, address, node)
    const room = await (await openChat(t, { url }, 'host')).create('stage', { kind: 'public' })
    const post = (text) => room.post(text)
    await chatTo([], post, 50)

    const browser = await launch()
    t.after(() => browser.close())
    const page = await browser.newPage({ permissions: ['local-network-access'] }) // A routed page counts as public.
    await page.addInitScript(() => {
      window.WebSocket = class extends window.WebSocket {
        constructor(...args) { window.socket = super(...args) }
      }
    })
    await page.route(`${url}/site`, (route) => route.fulfill({
      contentType: 'text/html',
      body: `<script type="module" src="/lib/live.js"></script><madang-chat layout="live" url="${url}" room="stage"></madang-chat>`,
    }))
    await page.goto(`${url}/site`)
    const shown = () => page.locator('article .text').allTextContents()
    await shows(async () => (await shown()).length > 0, true)
    await shows(() => page.evaluate(() => window.socket?.readyState === window.WebSocket.OPEN), true)
    assert.match(await page.evaluate(() => window.socket.extensions), /^permessage-deflate/)

    const texts = await chatTo(await startAudience(t, url, room.id), post, 20)
    await shows(async () => (await shown()).slice(-20), texts)
  })
}
