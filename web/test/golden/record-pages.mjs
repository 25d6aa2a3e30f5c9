// Writes the fixtures of chat-golden.test.mjs. Each page has a browser of its own.
import { Buffer } from 'node:buffer'
import { after, test } from 'node:test'
import { logIn, register } from '@madang/chat'
import { openChat } from '../chats.mjs'
import { button, say, write } from '../people.mjs'
import { addOperator, deskAdmin, openPages, openPanel } from '../support.mjs'
import { until } from '../until.mjs'
import { startLasting, writeFixture } from './fixtures.mjs'
import { opsToken, password, serveSite, withPasswords } from './site.mjs'
import { readStorage } from './storage.mjs'

const pages = await openPages()
after(() => pages.close())

const visit = (t, address) => pages.visit(t, address, { prepare: serveSite })
const hasSaved = (page, text) => until(async () => JSON.stringify(await page.evaluate(readStorage)).includes(text))
const attach = (page, text) => page.locator('input[type=file]').setInputFiles({ name: 'note.txt', mimeType: 'text/plain', buffer: Buffer.from(text) })

// hasSavedMessage waits until a message is among the saved rooms. The outbox has its text earlier.
const hasSavedMessage = (page, text) => until(async () => {
  const { databases } = await page.evaluate(readStorage)
  const rows = databases.filter(({ name }) => name.endsWith('rooms')).flatMap(({ tables }) => JSON.parse(tables[0].values))
  return rows.some((row) => row[0] === 'message' && row[3].includes(text))
})

async function submit(page, ...values) {
  for (const [i, value] of values.entries()) await page.locator('form input').nth(i).fill(value)
  await page.keyboard.press('Enter')
}

// record leaves unsent messages and a draft in each page or frame of writers, and then writes the storage of each tab.
// A visitor can send no file before the first answer.
async function record(name, node, tabs, writers) {
  const uploaders = writers.filter((page) => !page.url().includes('/support/panel/'))
  for (const page of writers) await say(page, 'sent')
  for (const page of uploaders) {
    await attach(page, 'a sent file') // loads the code for files while the node runs
    await say(page, 'sent with a file')
  }
  for (const page of [tabs.page, tabs.saving].filter(Boolean)) await hasSavedMessage(page, 'sent with a file')
  await node.kill('SIGTERM')
  for (const page of writers) await write(page, 'unsent')
  for (const page of uploaders) {
    await attach(page, 'an unsent file')
    await write(page, 'unsent with a file')
    await hasSaved(page, 'an unsent file')
  }
  for (const page of writers) {
    await page.locator('textarea').fill('a draft')
    await hasSaved(page, 'a draft')
  }
  const device = {}
  for (const [tab, page] of Object.entries(tabs)) device[tab] = await page.evaluate(readStorage)
  await writeFixture(name, node, device)
}

test('record the pages of a node with passwords', async (t) => {
  const node = await startLasting(await withPasswords(t))
  t.after(() => node.stop())
  await register(node.url, { user: 'ann', password })
  const ann = await openChat(t, node, 'ann', { login: () => logIn(node.url, 'ann', password) })
  for (const room of ['page', 'element', 'saving']) await ann.create(room, { kind: 'private' })
  await ann.close()

  const page = await visit(t, `${node.url}/chat/#page`)
  await button(page, '한국어').click()
  const element = await visit(t, `${node.url}/site/element`)
  const saving = await visit(t, `${node.url}/site/saving`)
  const board = await visit(t, `${node.url}/examples/board/`)
  for (const tab of [page, element, saving, board]) await submit(tab, 'ann', password)
  await button(board, 'Send out 500 riders').waitFor()
  const status = await visit(t, node.ops)
  await submit(status, opsToken)
  await status.getByText('Leader', { exact: true }).waitFor()
  await record('pages', node, { page, element, saving, board, status }, [page, element, saving])
})

test('record the pages of a node for development', async (t) => {
  const node = await startLasting()
  t.after(() => node.stop())
  await addOperator(t, node.url, await deskAdmin(t, node.url), 'olga')

  const page = await visit(t, `${node.url}/chat/`)
  await submit(page, 'ann')
  const admin = await visit(t, `${node.url}/console/`)
  await submit(admin, 'admin')
  await admin.locator('.screens').waitFor()
  const inbox = await visit(t, `${node.url}/support/inbox/?desk=shop`)
  await submit(inbox, 'olga')
  await inbox.getByRole('switch', { name: 'On duty' }).waitFor()
  const widget = await visit(t, `${node.url}/site/widget`)
  await record('pages-dev', node, { page, admin, inbox, widget }, [page, await openPanel(widget)])
})
