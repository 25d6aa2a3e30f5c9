// The Dart SDK, compiled to JavaScript, in a page of another origin than the node's.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { shows } from '../until.mjs'
import { backUp, startNode, startTeam } from './app.mjs'
import { launchIn, newContext, serveEmptyPage } from './page.mjs'

test('it chats in Chromium with numbers of 14 digits, and keeps its outbox over a reload', async (t) => {
  const origin = await serveEmptyPage(t)
  // The rooms of a restored cluster begin with large numbers.
  const fill = await backUp(await startNode(t))
  const { node, team, texts } = await startTeam(t, { fill, set: [`listeners.web.origins=${origin}`] })
  const context = await newContext(t)
  const errors = []
  context.on('weberror', (event) => errors.push(event.error()))
  async function load(page) {
    await page.goto(origin)
    return launchIn(page, node.url)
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
