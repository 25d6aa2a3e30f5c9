// A feed moves to the message that its user sends: in a room, a thread, the inbox and the widget.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { fillRoom, numbered, openChat } from './chats.mjs'
import { png, startGate } from './files.mjs'
import { start } from './madang.mjs'
import { bubble, button } from './people.mjs'
import { addOperator, changeTicket, conversationOf, deskAdmin, field, openPages, openPanel, screenshot, startShop, visitor } from './support.mjs'
import { shows, until } from './until.mjs'

const endings = []
const suite = { after: (end) => endings.unshift(end) }
let node, pages, ann, mina

before(async () => {
  [node, pages] = await Promise.all([start({ set: ['limits.messages_per_second=0'] }), openPages()])
  ann = await openChat(suite, node, 'ann')
  mina = await addOperator(suite, node.url, await deskAdmin(suite, node.url), 'mina')
})
after(async () => {
  for (const end of endings) await end()
  await node?.stop()
  await pages?.close()
})

const tallText = 'line\n'.repeat(80).trim()

// isInView reports whether an element is in the visible part of its feed. Playwright also calls it visible outside that part.
const isInView = (locator) => locator.evaluateAll((found) => found.some((element) => {
  if (!element.isConnected) return false // the page has replaced it since the locator found it
  const inner = element.getBoundingClientRect()
  const outer = element.closest('.feed').getBoundingClientRect()
  return inner.top >= outer.top && inner.bottom <= outer.bottom
}))
const comesIntoView = (locator) => shows(() => isInView(locator), true)
const stored = (place, text) => place.locator('article[data-seq] .text').getByText(text, { exact: true })

async function send(place, text) {
  await place.locator('.compose textarea').fill(text)
  await place.locator('.compose textarea').press('Enter')
}

async function scrollUp(place) {
  await until(async () => {
    await place.locator('.feed').evaluate((box) => { box.scrollTop = -box.scrollHeight })
    return button(place, 'Jump to latest').isVisible()
  })
}

// createRoom makes a room in which Bob has unread messages. With more than 100, the page does not load the newest at first.
async function createRoom(id, unread) {
  const room = await ann.create(id, { kind: 'private', name: id, members: ['bob'] })
  await fillRoom(node, 'ann', id, numbered(unread))
  return room
}

async function enter(t, hash, origin = node.url) {
  const page = await pages.visit(t, `${origin}/chat/#${hash}`)
  await page.getByRole('textbox').fill('bob')
  await page.keyboard.press('Enter')
  await page.locator('.composer').first().waitFor()
  return page
}

async function disconnect(page, gate) {
  gate.setOffline(true)
  await page.locator('.banner').waitFor()
}

async function reconnect(page, gate) {
  gate.setOffline(false)
  await page.evaluate(() => window.dispatchEvent(new window.Event('online')))
}

test('a room that opens at its first unread message moves to a sent text, picture and refused message', async (t) => {
  await createRoom('morning', 45)
  const page = await enter(t, 'morning')
  await button(page, 'Jump to latest').waitFor()
  await send(page, 'good morning')
  await comesIntoView(stored(page, 'good morning'))
  await button(page, 'Jump to latest').waitFor({ state: 'detached' })
  await screenshot(page, 'sent-room')

  await scrollUp(page)
  await button(page, 'Attach files').waitFor()
  await page.locator('input[type=file]').setInputFiles({ name: 'sky.png', mimeType: 'image/png', buffer: png(300, 200) })
  await button(page, 'Send').click()
  await comesIntoView(page.locator('article[data-seq] img'))

  await (await openChat(t, node, 'admin')).call('namespace.set', { forbidden_words: ['darn'] })
  await scrollUp(page)
  await send(page, 'darn it')
  await comesIntoView(page.locator('.refusal'))
})

test('a room that a link opens far back loads its newest messages for a sent one', async (t) => {
  await createRoom('linked', 400)
  const page = await enter(t, 'linked/20')
  await page.locator('.row-marked').waitFor()
  assert.equal(await bubble(page, 'number 400').count(), 0)
  await send(page, 'from far back')
  await comesIntoView(stored(page, 'from far back'))
  await comesIntoView(bubble(page, 'number 400'))
})

test('a message that is sent offline from far back shows at once, and stays in view after the reconnect', async (t) => {
  await createRoom('tunnel', 400)
  const gate = await startGate(t, node)
  const page = await enter(t, 'tunnel', gate.url)
  await comesIntoView(bubble(page, 'number 1'))
  await disconnect(page, gate)
  await send(page, 'from the tunnel')
  await comesIntoView(bubble(page, 'from the tunnel'))
  await screenshot(page, 'sent-offline')
  await reconnect(page, gate)
  await comesIntoView(bubble(page, 'number 400'))
  await comesIntoView(stored(page, 'from the tunnel'))
})

test('a message that is sent before the room has loaded stays in view when it loads', async (t) => {
  await createRoom('unloaded', 400)
  const gate = await startGate(t, node)
  const page = await enter(t, 'lobby', gate.url)
  const row = page.locator('.room-row', { hasText: 'unloaded' })
  await row.waitFor()
  await disconnect(page, gate)
  await row.click()
  await page.getByRole('region', { name: 'unloaded' }).waitFor()
  await send(page, 'too early')
  await comesIntoView(bubble(page, 'too early'))
  await reconnect(page, gate)
  await comesIntoView(bubble(page, 'number 400'))
  await comesIntoView(stored(page, 'too early'))
})

test('a thread moves to a sent reply', async (t) => {
  const room = await createRoom('threaded', 0)
  const { seq } = await room.post('the plan')
  await fillRoom(node, 'ann', 'threaded', numbered(200), { thread: seq })
  const thread = (await enter(t, `threaded/${seq + 1}`)).locator('.thread-panel')
  await thread.locator('.row-marked').waitFor()
  await send(thread, 'my reply')
  await comesIntoView(stored(thread, 'my reply'))
  await comesIntoView(bubble(thread, 'number 200'))
})

test('a reply that is sent while a linked thread loads stays in view', async (t) => {
  const room = await createRoom('slow', 0)
  const { seq } = await room.post('the plan')
  await fillRoom(node, 'ann', 'slow', numbered(40), { thread: seq })
  const page = await enter(t, 'slow')
  let held, release
  await page.routeWebSocket(/mqtt/, (socket) => {
    const server = socket.connectToServer()
    release = () => { for (const packet of held.splice(0)) server.send(packet); release = undefined }
    socket.onMessage((packet) => {
      if (packet.includes(`"thread":${seq}`)) held ??= []
      if (held && release) held.push(packet)
      else server.send(packet)
    })
  })
  await page.goto(`${node.url}/chat/?again#slow/${seq + 1}`)
  const thread = page.locator('.thread-panel')
  await until(() => held)
  await send(thread, 'my early reply')
  release()
  await comesIntoView(stored(thread, 'my early reply'))
  await button(thread, 'Jump to latest').waitFor({ state: 'detached' })
})

test('the inbox moves to a sent answer, also to the one that takes the conversation', async (t) => {
  const { room } = await visitor(t, node.url)
  await room.post(tallText)
  const page = await pages.visit(t, `${node.url}/support/inbox/?desk=shop#${room.id}`)
  await field(page, 'User name').fill('mina')
  await button(page, 'Log in').click()
  for (const text of ['first answer', 'second answer']) {
    await scrollUp(page)
    await send(page, text)
    await comesIntoView(stored(page, text))
  }
})

test('the widget moves to a sent message', async (t) => {
  const page = await pages.visit(t, await startShop(t, node.url))
  const panel = await openPanel(page)
  await send(panel, tallText)
  await changeTicket(mina, await conversationOf(panel), { status: 'open', operator: 'mina' })
  await panel.getByText('Support is helping you').waitFor()
  await scrollUp(panel)
  await send(panel, 'one more question')
  await comesIntoView(stored(panel, 'one more question'))
  await screenshot(page, 'sent-widget')
})
