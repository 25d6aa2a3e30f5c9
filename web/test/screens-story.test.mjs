// The pages show each entry of the recorded story. They use a real node, whose pages of history the test replaces.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import packets from 'mqtt-packet'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'
import { button, say } from './people.mjs'
import { pageOf, story, typesOfApps, wordsOf } from './story.mjs'
import { conversationOf, deskAdmin, field, openPages, openPanel, startShop } from './support.mjs'
import { shows } from './until.mjs'

const version = { protocolVersion: 5 }
const standIn = /Unsupported message|The room was updated|cannot be shown|undefined|\[object|(svc|guest|deleted)~/
const openSockets = new Map() // It has the newest WebSocket of each page.
let node, pages

before(async () => { [node, pages] = await Promise.all([start(), openPages()]) })
after(async () => {
  await node?.stop()
  await pages?.close()
})

// replaceHistory passes on all packets of a page. historyOf returns the result that replaces the node's, if there is one.
const replaceHistory = (historyOf) => (page) => page.routeWebSocket(/mqtt/, (near) => {
  const far = near.connectToServer()
  const results = new Map()
  const up = packets.parser(version).on('packet', ({ topic, payload }) => {
    if (!topic?.endsWith('/rpc/history')) return
    const { id, params } = JSON.parse(payload)
    results.set(id, historyOf(params))
    openSockets.set(page, { near, namespace: topic.split('/')[0] })
  })
  const down = packets.parser(version).on('packet', (packet) => {
    const { id } = packet.topic?.endsWith('/me/reply') ? JSON.parse(packet.payload) : {}
    const result = results.get(id)
    near.send(packets.generate(result ? { ...packet, payload: JSON.stringify({ id, ok: true, result }) } : packet, version))
  })
  near.onMessage((bytes) => {
    up.parse(bytes)
    far.send(bytes)
  })
  far.onMessage((bytes) => down.parse(bytes))
})

async function checkRows(frame, entries) {
  const readRows = () => frame.locator('article[data-seq]').evaluateAll((rows) => rows.map((row) => ({ seq: Number(row.dataset.seq), text: row.textContent })))
  await shows(async () => {
    const rows = await readRows()
    return entries.flatMap((entry) => {
      const sharesRow = ['joined', 'invited'].includes(entry.data?.event) // The row of a run has the seq of its last event.
      const { text } = rows.find(({ seq }) => sharesRow ? seq >= entry.seq : seq === entry.seq) ?? {}
      return text && isProper(text, entry) ? [] : [{ entry, text }]
    })
  }, [])
  assert.deepEqual(pages.faults, [])
}

async function checkBehindNotice(page, frame = page) {
  const { near, namespace } = openSockets.get(page)
  for (const behind of [true, false]) {
    near.send(packets.generate({ cmd: 'publish', topic: `${namespace}/me/node`, payload: JSON.stringify({ behind }) }, version))
    await frame.getByText('may not be up to date').waitFor({ state: behind ? 'visible' : 'detached' })
  }
}

function isProper(text, entry) {
  if (entry.deleted) return text.includes('deleted')
  if (typesOfApps.includes(entry.type)) return text.includes('Unsupported message')
  // A mention shows the name of its user.
  return !standIn.test(text) && wordsOf(entry).every((words) => text.toLowerCase().includes(words.toLowerCase()))
}

test('each entry of the story has its row on the chat page', async (t) => {
  const recorded = new Map(Object.values(story.rooms).map((room, i) => [`room-${i}`, room]))
  const reader = await openChat(t, node, story.reader)
  for (const id of recorded.keys()) await reader.create(id, { kind: 'private' })
  const prepare = replaceHistory((params) => recorded.has(params.room) && pageOf(recorded.get(params.room), params))
  const page = await pages.visit(t, `${node.url}/chat/`, { prepare })
  await page.getByRole('textbox').fill(story.reader)
  await page.keyboard.press('Enter')
  await page.locator('.composer').waitFor()
  for (const [id, { history }] of recorded) {
    await page.evaluate((hash) => { window.location.hash = hash }, id)
    await page.getByRole('heading', { name: id }).waitFor()
    await checkRows(page, history.timeline.messages)
  }
  await checkBehindNotice(page)
})

test('each entry of the story that is a message has its row in the widget and the inbox', async (t) => {
  await deskAdmin(t, node.url)
  let shown
  const prepare = replaceHistory((params) => params.room.startsWith('talk.') && !params.type && shown)
  const shop = await pages.visit(t, await startShop(t, node.url), { prepare })
  await say(await openPanel(shop), 'a question')
  const conversation = await conversationOf(await openPanel(shop))

  // A visitor has one room, so it gets the messages of all rooms under new numbers.
  const messages = Object.values(story.rooms).flatMap(({ history }) => history.chat.messages).map((entry, i) => ({ ...entry, seq: i + 1000 }))
  shown = { messages, head: messages.at(-1).seq, more: false }
  await shop.reload()
  const panel = await openPanel(shop)
  await checkRows(panel, messages)
  await checkBehindNotice(shop, panel)
  const inbox = await pages.visit(t, `${node.url}/support/inbox/?desk=shop#talk.${conversation}`, { prepare })
  await field(inbox, 'User name').fill('admin')
  await button(inbox, 'Log in').click()
  await checkRows(inbox, messages)
  await checkBehindNotice(inbox)
})
