// Messages that grow, on the chat page and in the widget.
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { after, before, test } from 'node:test'
import { start } from './madang.mjs'
import { button, elsewhere, openBrowser, say } from './people.mjs'
import { conversationOf, deskAdmin, look, member, openPages, openPanel, startShop } from './support.mjs'
import { until } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

async function streamAndStop(room, place, meanwhile) {
  const tokens = new PassThrough({ objectMode: true })
  const result = room.stream(tokens, { replyTo: 1 })
  tokens.write('## Prices\n\n| Pot | Price |\n|---|---|\n| <b>Onggi</b> | 30 |\n\nAnd')
  await place.getByRole('heading', { name: 'Prices' }).waitFor()
  await meanwhile()
  await place.getByRole('cell', { name: '<b>Onggi</b>' }).waitFor()
  await button(place, 'Stop').click()
  assert.equal((await result).stream, 'stopped')
  await place.locator('.edited').waitFor()
  assert.deepEqual(await place.locator('.edited, .cursor').allTextContents(), ['stopped'])
}

test('the page shows an answer that grows, also after a reload, and stops it', async (t) => {
  const browser = await openBrowser(node.url)
  t.after(() => browser.close())
  await (await elsewhere(t, node.url, 'ann')).room('dm~ann~bot').post('How much?')
  const page = await browser.enter('Ann', { hash: '#dm~ann~bot' })
  await streamAndStop((await elsewhere(t, node.url, 'bot')).room('dm~ann~bot'), page, async () => {
    await look(page, 'stream')
    await page.reload()
  })
})

test('the page marks an answer as read only at its end', async (t) => {
  const browser = await openBrowser(node.url)
  t.after(() => browser.close())
  const [bot, phone] = await Promise.all(['bot', 'cat'].map((name) => elsewhere(t, node.url, name)))
  const [room, read] = [bot.room('dm~bot~cat'), phone.room('dm~bot~cat')]
  await room.post('One moment')
  const tokens = new PassThrough({ objectMode: true })
  const result = room.stream(tokens)
  tokens.write('')
  await until(() => read.unread === 2, phone)
  await browser.enter('Cat', { hash: `#${room.id}` })
  await until(() => read.readUntil > 0, phone)
  assert.equal(read.readUntil, 1)
  tokens.end('Here')
  await result
  await until(() => read.unread === 0, phone)
})

test('a visitor stops an answer in the widget', async (t) => {
  const bot = await member(t, node.url, 'helper')
  await (await deskAdmin(t, node.url)).call('state.set', { room: 'desk', key: 'settings', data: { bot: 'helper' } })
  const pages = await openPages()
  const page = await pages.visit(t, await startShop(t, node.url)).finally(() => t.after(() => pages.close()))
  const panel = await openPanel(page)
  await say(panel, 'How much?')
  const id = `talk.${await conversationOf(panel)}`
  await until(() => bot.rooms.some((room) => room.id === id), bot)
  await streamAndStop(bot.room(id), panel, () => {})
})
