// Opens examples/screen.html as a developer would: from an address of its own, with the library from the node.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { launch } from './browser.mjs'
import { forPages, startProduction } from './madang.mjs'
import { elsewhere } from './people.mjs'
import { until } from './until.mjs'

const example = await readFile(new URL('../examples/screen.html', import.meta.url), 'utf8')

let node, browser, site
before(async () => {
  const users = { ann: 'secret', bob: 'secret', carl: 'x', dan: 'secret' }
  ;[node, browser] = await Promise.all([startProduction({ users, hasLobby: true, set: forPages }), launch()])
  const text = example.replaceAll('http://127.0.0.1:8080', node.url)
  site = createServer((_, answer) => answer.setHeader('Content-Type', 'text/html').end(text)).listen(0, '127.0.0.1')
  await once(site, 'listening')
})
after(async () => {
  await browser?.close()
  site?.close()
  await node?.stop()
})

async function visit(name) {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60_000)
  page.on('dialog', (dialog) => dialog.accept(name))
  page.on('pageerror', (error) => assert.fail(String(error)))
  await page.goto(`http://127.0.0.1:${site.address().port}/`)
  return page
}

// open shows the page to one user and waits until the user is a member of the lobby.
async function open(name) {
  const page = await visit(name)
  await page.getByRole('button', { name: 'lobby (' }).waitFor()
  return page
}

async function say(page, text) {
  await page.getByPlaceholder('Message').fill(text)
  await page.getByRole('button', { name: 'Send' }).click()
}

test('the example has at most 40 lines of 120 characters', () => {
  const lines = example.trimEnd().split('\n')
  assert.ok(lines.length <= 40, `${lines.length} lines`)
  assert.deepEqual(lines.filter((line) => line.length > 120), [])
})

test('two users talk, and see who is online, who types and what was read', async () => {
  const [ann, bob] = [await open('ann'), await open('bob')]
  await ann.getByText('lobby, 2 online').waitFor()
  await say(ann, 'hello <b>bob</b>')
  await bob.getByText('ann: hello <b>bob</b>').waitFor()
  await ann.getByText('ann: hello <b>bob</b> (read by 1)').waitFor()
  await until(async () => { // the broker ends typing after some seconds, which may be too early for a slow browser
    await bob.getByPlaceholder('Message').press('a')
    return ann.getByText('bob …').isVisible()
  })
  await say(bob, 'hi ann')
  await ann.getByText('bob: hi ann').waitFor()
  await ann.getByText('bob …').waitFor({ state: 'hidden' })
})

test('the list counts the unread messages of each room, and a room has its history', async (t) => {
  const carl = await elsewhere(t, node.url, 'carl')
  const dan = await open('dan')
  const tea = await carl.create('tea', { kind: 'private', name: 'Tea' })
  await tea.invite('dan')
  const count = 80 // more than room.open() loads
  for (let i = 1; i <= count; i++) tea.send(`cup ${i}`)
  await dan.getByRole('button', { name: `Tea (${count})` }).click()
  await dan.getByText(`carl: cup ${count} (`).waitFor()
  await dan.getByRole('button', { name: 'Tea (0)' }).waitFor()

  assert.equal(await dan.getByText('carl: cup 1 (').count(), 0)
  await dan.getByRole('button', { name: 'Older messages' }).click()
  await dan.getByText('carl: cup 1 (').waitFor()

  const lobby = carl.room('lobby')
  await lobby.join()
  lobby.send('back to work')
  await dan.getByRole('button', { name: 'lobby (1)' }).click()
  await dan.getByText('carl: back to work').waitFor()
  await dan.getByRole('button', { name: 'lobby (0)' }).waitFor()
})

test('the page shows why the node refuses a login, a room or a message', async (t) => {
  await (await visit('eve')).getByRole('alert').getByText('Unknown user or wrong password.').waitFor()
  await (await elsewhere(t, node.url, 'admin')).call('room.delete', { room: 'lobby' })
  const ann = await visit('ann')
  await ann.getByRole('alert').getByText('"lobby"').waitFor()
  await say(ann, 'hello')
  await ann.getByText('ann: hello (Room "lobby" does not exist.)').waitFor()
})
