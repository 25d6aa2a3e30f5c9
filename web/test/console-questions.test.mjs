// The three questions that an admin must be able to answer in three clicks after the login.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import mqtt from 'mqtt'
import { act, button, call, link, openConsoles, post } from './admin.mjs'
import { start } from './madang.mjs'
import { checkAccess } from './people.mjs'
import { until } from './until.mjs'

const markup = '<img src=x onerror=alert(1)>'

let node
let browser
before(async () => { [node, browser] = await Promise.all([start(), openConsoles()]) })
after(() => Promise.all([node.stop(), browser.close()]))

async function connect(t, username, options = {}) {
  const client = await mqtt.connectAsync(node.mqtt, { username, password: 'x', protocolVersion: 5, reconnectPeriod: 0, ...options })
  t.after(() => client.endAsync(true))
  return client
}

const send = (client, room) => client.publishAsync(`chat/rooms/${room}/send`, 'hello', { qos: 1 })

// enterCounting opens the console, and returns a function that reads how often the page was clicked.
async function enterCounting(t) {
  const page = await browser.enter(t, node)
  await page.evaluate(() => {
    window.clicks = 0
    document.addEventListener('click', () => { window.clicks++ }, true)
  })
  return { page, clicks: () => page.evaluate(() => window.clicks) }
}

test('why could alice not write?', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'hall', kind: 'private', members: ['alice'] })
  await call(node, 'ann', 'POST', '/rooms/hall/mute', { user: 'alice' })
  const alice = await connect(t, 'alice', { clientId: markup })
  await assert.rejects(send(alice, 'hall'))

  const { page, clicks } = await enterCounting(t)
  await link(page, 'Users').click()
  await page.locator('[type=search]:focus').waitFor()
  await page.keyboard.type('alice')
  await page.keyboard.press('Enter')
  const refusal = page.locator('.events li', { hasText: 'Write refused' })
  await refusal.getByText('The user is muted in this room.').waitFor()
  await refusal.locator('time').getByText(/\d\d:\d\d:\d\d/).waitFor()
  await page.locator('.verdict', { hasText: 'Cannot write' }).getByText('The user is muted in this room.').waitFor()
  assert.equal(await clicks(), 1)
  await refusal.getByText(markup).waitFor()
  assert.equal(await page.locator('main img').count(), 0)

  await link(page, 'Refusals').click()
  await page.locator('.events').getByText('Connected', { exact: true }).waitFor({ state: 'detached' })
  await page.getByRole('textbox', { name: 'Room id' }).fill('lobby')
  await button(page, 'Check').click()
  await page.getByText('Can write').waitFor()

  await button(page, 'Start trace').click()
  await page.getByText('Live', { exact: true }).waitFor()
  await assert.rejects(send(alice, 'hall'))
  await page.locator('.packets').getByText('chat/rooms/hall/send').waitFor()
  await page.locator('.packets').getByText('0x87 · Not authorized').waitFor()
  await checkAccess(page)
  await button(page, 'Stop').click()
  await page.getByText('Ended', { exact: true }).waitFor()
})

test('why did the message not reach bert?', async (t) => {
  const bert = await connect(t, 'bert', { clientId: markup })
  await bert.subscribeAsync('chat/rooms/temp/msg/#', { qos: 1 })
  await post(node, 'ann', 'team', 'hello')
  const page = await browser.enter(t, node)
  await page.evaluate(() => { window.location.hash = '#/users/bert' })
  await page.getByLabel('Room of the message').fill('team')
  await page.getByLabel('Number of the message').fill('1')
  await button(page, 'Explain').click()
  const answer = page.locator('.verdict', { hasText: 'No matching filter' })
  await answer.getByText('chat/rooms/temp/msg/#').waitFor()
  await answer.getByText(markup).waitFor()
  await checkAccess(page)
})

test('who floods, and who is slow?', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'square', kind: 'public' })
  await connect(t, 'calm')
  const slow = await connect(t, 'slow', { properties: { receiveMaximum: 1 } })
  await slow.subscribeAsync('chat/rooms/square/msg/#', { qos: 1 })
  slow.stream.unpipe() // it reads and acknowledges nothing more
  const flooder = await connect(t, 'flooder')
  await Promise.all(Array.from({ length: 40 }, () => send(flooder, 'square')))

  const { page, clicks } = await enterCounting(t)
  const first = page.locator('tbody tr').first()
  await link(page, 'Clients').click()
  await link(first, 'flooder').waitFor()
  assert.equal(await clicks(), 1)
  await link(page, 'Slowest').click()
  await link(first, 'slow').waitFor()
  assert.equal(await clicks(), 2)
  await checkAccess(page)

  await page.getByRole('searchbox').fill('flood')
  await link(first, 'flooder').waitFor()
  await page.waitForURL(/#\/clients\?sort=lag&q=flood$/)
  await act(page, 'Disconnect', first)
  await until(() => !flooder.connected)
})

test('Rooms has private and direct rooms, and Status an answer about alerts', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'board', kind: 'private', name: markup })
  await post(node, 'ann', 'dm~ann~bob', 'between us')
  const page = await browser.enter(t, node)
  await page.locator('.head').getByText(/Healthy|Needs attention/).waitFor() // the disk of a test machine may be nearly full
  await link(page, 'Rooms').click()
  await page.locator('tr', { hasText: 'board' }).getByText(markup).waitFor()
  await checkAccess(page)
  await link(page, 'dm~ann~bob').click()
  await page.getByText('The node logs that you read it.').waitFor()
  await page.getByText('between us').waitFor()
})
