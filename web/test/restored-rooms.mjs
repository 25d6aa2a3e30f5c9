// A room that 0.5.0 has restored, in Chromium. TestBrowserShowsRestoredRooms passes the binary of that release.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { logIn } from '@madang/chat'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'
import { openBrowser, say, textsOf } from './people.mjs'
import { shows } from './until.mjs'

const [released] = process.argv.slice(2)
const runReleased = (...args) => promisify(execFile)(released, args)

test('a room that 0.5.0 has restored shows its messages', async (t) => {
  const original = await start({ binary: released })
  t.after(() => original.stop())
  const ann = await openChat(t, original, 'ann')
  await (await ann.create('club', { kind: 'private', members: ['bob'] })).post('before the restore')
  const backup = join(original.dir, 'backup')
  await runReleased('backup', backup, '--server', original.url, '--token', (await logIn(original.url, 'admin', 'x')).token)
  const browser = await openBrowser()
  t.after(() => browser.close())

  async function check(t, { binary, filesFrom }) {
    const node = await start({ binary, fill: (dir) => runReleased('restore', backup, '--dev', '--data-dir', dir) })
    t.after(() => node.stop())
    t.after(() => browser.closePages())
    const page = await browser.enter('bob', {
      origin: node.url, hash: '#club', serviceWorkers: 'block',
      permissions: ['local-network-access'], // Chromium treats a page that a route has served as a public one.
      prepare: (page) => page.route(({ pathname }) => /^\/(chat|lib)\//.test(pathname), async (route) => {
        const url = route.request().url().replace(node.url, (filesFrom ?? node).url)
        await route.fulfill({ response: await route.fetch({ url }) })
      }),
    })
    await shows(() => textsOf(page), ['before the restore'])
    await page.getByText('This room was restored from a backup').waitFor()
    await say(page, 'after the restore')
    await page.reload()
    await shows(() => textsOf(page), ['before the restore', 'after the restore'])
    await page.unrouteAll({ behavior: 'ignoreErrors' })
    assert.deepEqual(browser.faults, [])
  }

  const present = await start()
  t.after(() => present.stop())
  await t.test('with the present node and page', (t) => check(t, {}))
  await t.test('with the present node, and the page and library of 0.5.0', (t) => check(t, { filesFrom: original }))
  await t.test('with the node of 0.5.0, and the present page', (t) => check(t, { binary: released, filesFrom: present }))
})
