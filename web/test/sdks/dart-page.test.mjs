// The Dart SDK, compiled to JavaScript, in a page of another origin than the node's.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { launch } from '../browser.mjs'
import { pathOf } from '../ride/riders.mjs'
import { shows } from '../until.mjs'
import { backUp, drive, serve, startNode, startTeam } from './app.mjs'

test('it chats in Chromium with numbers of 14 digits, and keeps its outbox over a reload', async (t) => {
  const origin = await serve(t, (_, response) => response.end('<!doctype html>'))
  // The rooms of a restored cluster begin with large numbers.
  const fill = await backUp(await startNode(t))
  const { node, team, texts } = await startTeam(t, { fill, set: [`listeners.web.origins=${origin}`] })
  const browser = await launch()
  t.after(() => browser.close())
  const context = await browser.newContext()
  const errors = []
  context.on('weberror', (event) => errors.push(event.error()))
  async function load(page) {
    await page.goto(origin)
    await page.addScriptTag({ path: pathOf('bin/dart/page.js') })
    const app = drive((action, text = '') => page.evaluate((order) => globalThis.answer(...order), [action, text]))
    await app.do('start', node.url)
    return app
  }

  const page = await context.newPage()
  const ann = await (await load(page)).enter('ann', 'team')
  const { seq } = await team.post('안녕')
  assert.match(`${seq}`, /^\d{14}$/)
  await ann.shows('newest', seq, (entry) => entry?.seq)
  await ann.do('react', '안녕')
  await ann.do('read', '안녕')
  await ann.shows('rooms', true, ([row]) => row.read >= seq)
  await shows(() => team.messages[0].reactions?.map(({ emoji }) => emoji), ['👍'])
  assert.equal(await (await fetch(await ann.do('sendFile', 'a note'))).text(), 'a note')
  await ann.shows('newest', 2, (entry) => entry.n)
  await assert.rejects(load(await context.newPage()), { code: 'conflict' })

  await ann.do('pause')
  await ann.do('send', 'waited')
  await load(page)
  await ann.do('open', 'team')
  assert.deepEqual(await ann.do('texts'), ['안녕', null])
  await ann.resume()
  await shows(() => texts().at(-1), 'waited')

  await node.kill()
  await ann.shows('status', 'offline')
  await ann.do('send', 'in an outage')
  await node.run()
  await ann.shows('texts', ['안녕', null, 'waited', 'in an outage'])
  assert.deepEqual(errors, [])
})
