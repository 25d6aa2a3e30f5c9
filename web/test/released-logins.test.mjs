// The pages open the logins that release 0.3.0 has stored.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { launch } from './browser.mjs'
import { start } from './madang.mjs'

let node, browser
before(async () => { [node, browser] = await Promise.all([start({ set: ['auth.login_ttl=10s'] }), launch()]) }) // pages renew every 5 s
after(() => Promise.all([browser.close(), node.stop()]))

for (const [path, area, key, fields] of [
  ['/chat/', 'localStorage', 'madang-chat:login', { id: '1,2', token: '' }],
  ['/examples/board/', 'sessionStorage', 'madang-chat:board', {}],
]) {
  test(`two tabs of ${path} rotate a login of 0.3.0, also if one of them starts late`, async (t) => {
    const context = await browser.newContext()
    t.after(() => context.close())
    const login = JSON.stringify({ ...await logIn(node.url, 'ann', 'x'), ...fields })
    const tabs = [await context.newPage(), await context.newPage()]
    for (const tab of tabs) {
      await tab.goto(`${node.url}/api/v1/health`)
      await tab.evaluate(([area, key, login]) => { window[area].setItem(key, login) }, [area, key, login])
    }
    for (const tab of tabs) {
      await tab.goto(node.url + path)
      for (let rotations = 0; rotations < 2; rotations++) {
        const old = await tab.evaluate(([area, key]) => JSON.parse(window[area].getItem(key)).renewal, [area, key])
        await tab.waitForFunction(([area, key, old]) => !window[area].getItem(key).includes(old), [area, key, old], { polling: 100 })
      }
    }
    assert.doesNotMatch(node.log, /outdated renewal secret/)
  })
}
