// How the chat page shows the rooms that a backend manages.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { promisify } from 'node:util'
import { createService } from '@madang/chat/server'
import { binary, start } from './madang.mjs'
import { bubble, button, elsewhere, openBrowser, say } from './people.mjs'
import { shows } from './until.mjs'

let home, node, browser, backend
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'madang-managed-'))
  const makeKey = `'${binary}' token service app --scope rooms,users,moderate 2>&1 >app.key | tail -1 >keys`
  await promisify(execFile)('sh', ['-ec', makeKey], { cwd: home })
  node = await start({ set: [`auth.service_keys_file=${join(home, 'keys')}`, 'files.enabled=true'] })
  backend = createService({ url: node.url, key: await readFile(join(home, 'app.key'), 'utf8') })
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  await rm(home, { recursive: true, force: true })
  assert.deepEqual(browser.faults, [])
})

const put = (room, users, fields) => backend.call('room.put', { room, members: users.map((user) => ({ user })), ...fields })
const has = (locator, wanted) => shows(() => locator.allTextContents(), wanted)

test('the events name no backend, and a frozen room is closed, also in the list', async () => {
  await put('order', ['ann'])
  await put('other', ['ann'])
  const page = await browser.enter('ann', { hash: '#order' })
  await say(page, 'no nuts')
  await bubble(page, 'no nuts').waitFor()
  await put('order', ['ann', 'mehmet'])
  await backend.call('mod.mute', { room: 'order', user: 'ann' })
  await put('order', ['ann'])
  await put('order', ['ann'], { frozen: true })
  await has(page.locator('.event'), ['mehmet joined', 'You were muted', 'mehmet left', 'The chat was closed'])
  await has(page.locator('.instead'), [' This chat is closed.'])
  await has(page.locator('.room-row-closed'), ['Closed'])

  await page.locator('.room-row', { hasText: 'other' }).click()
  await page.locator('textarea').waitFor()
  await put('order', ['ann'], { frozen: false })
  await has(page.locator('.room-row-closed'), [])
  await put('order', ['ann'], { frozen: true })
  await has(page.locator('.room-row-closed'), ['Closed'])
})

test('a user writes in a public managed room without joining', async () => {
  await put('stream', ['host'], { kind: 'public' })
  const page = await browser.enter('bob', { hash: '#stream' })
  await say(page, 'hello')
  await page.locator('article[data-seq]', { hasText: 'hello' }).waitFor()
  assert.equal(await button(page, 'Join').count(), 0)
})

test('the composer keeps the limits of a room', async (t) => {
  const room = await (await elsewhere(t, node.url, 'cat')).create('brief', { kind: 'private', members: ['dan'] })
  await room.open()
  const page = await browser.enter('dan', { hash: '#brief' })
  await button(page, 'Attach files').waitFor()
  await page.locator('textarea').fill('Hello!!')
  await room.update({ maxLength: 5, allowsFiles: false })
  await shows(() => [room.maxLength, room.allowsFiles], [5, false], room)
  await page.getByText('Too long by 2 characters').waitFor()
  await button(page, 'Attach files').waitFor({ state: 'detached' })
  await page.locator('textarea').press('Enter')
  assert.equal(await page.locator('textarea').inputValue(), 'Hello!!')
  await say(page, 'Hey 😀')
  await shows(() => room.messages.map(({ data }) => data.text), ['Hey 😀'], room)

  await room.update({ maxLength: 0, allowsFiles: true })
  await shows(() => [room.maxLength, room.allowsFiles], [undefined, true], room)
})
