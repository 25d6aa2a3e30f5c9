// The status board in Chromium, with the 500 riders of its demo.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import axe from 'axe-core'
import mqtt from 'mqtt'
import { launch } from './browser.mjs'
import { start, startProduction } from './madang.mjs'
import { shows, until } from './until.mjs'

const limit = 180_000
let node, browser
const errors = []
before(async () => { browser = await launch() })
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()))
  await node.stop()
})
after(async () => {
  await browser?.close()
  assert.deepEqual(errors, [])
})

// dispatcher returns the board of a user in a browser of its own.
async function dispatcher(user, password) {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: 'en-US' })
  const page = await context.newPage()
  page.setDefaultTimeout(limit)
  page.on('pageerror', (error) => errors.push(String(error)))
  page.on('console', (message) => { if (message.type() === 'error') errors.push(message.text()) })
  await page.goto(`${node.url}/examples/board/`)
  await page.getByLabel('User name').fill(user)
  if (password) await page.getByLabel('Password').fill(password)
  await page.getByRole('button', { name: 'Open the board' }).click()
  return page
}

// observer returns the room of the board as the library sees it.
async function observer(t, user) {
  const chat = connect({ url: node.url, login: () => logIn(node.url, user, 'x') })
  t.after(() => chat.close())
  const room = chat.room('deliveries')
  await until(() => chat.rooms.includes(room), chat, limit)
  await room.open()
  return room
}

const stepOf = (room, key) => room.state.get(key)?.data.step

test('500 riders move, and an order goes through its steps', { timeout: 2 * limit }, async (t) => {
  node = await start() // The demo logs its riders in without passwords, which needs --dev.
  const page = await dispatcher('ann')
  await page.getByRole('button', { name: 'Send out 500 riders' }).click()
  await page.getByRole('img', { name: 'Map with 500 riders' }).waitFor()
  const room = await observer(t, 'ann')

  const positions = () => new Map([...room.live].filter(([key]) => key.startsWith('position.')).map(([key, { data }]) => [key, data]))
  await until(() => positions().size === 500, room, limit)
  const earlier = positions()
  await until(() => [...positions()].every(([key, { lat, lng }]) => lat !== earlier.get(key).lat || lng !== earlier.get(key).lng), room, limit)

  const rows = page.getByRole('table', { name: 'Riders' })
  await shows(() => rows.getAttribute('aria-rowcount'), '501')
  assert.ok(await rows.getByRole('row').count() < 50, 'only visible rows exist')
  await page.evaluate(axe.source) // the page's policy forbids script tags
  const { violations } = await page.evaluate(() => window.axe.run())
  assert.deepEqual(violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`), [])

  // The demo assigns new orders itself while there are fewer than 30, and would be faster than the dispatcher.
  await until(() => [...room.state.values()].some(({ data }) => data.step === 'assigned'), room, limit)
  const from = { lat: 37.5563, lng: 126.9236 }
  const order = { goods: 'Tea', from, to: { ...from, lng: from.lng + 0.001 } } // one block, since riders move in real time
  for (let i = 2; i < 32; i++) await room.setState(`order.${i}`, { ...order, step: 'assigned', rider: 'absent' }, 0)
  const steps = await recordSteps(t, 'order.1')
  await room.setState('order.1', { ...order, step: 'new' }, 0)
  await page.locator('[data-order="order.1"]').getByRole('button', { name: /^Assign / }).click()
  await until(() => steps.includes('deleted'), room, limit)
  assert.deepEqual(steps, ['new', 'assigned', 'on the way', 'delivered', 'deleted'])
})

// recordSteps returns a list that grows with each change of an order. Polling could miss a short step.
async function recordSteps(t, key) {
  const client = await mqtt.connectAsync(node.mqtt, { username: 'ann', password: 'x', protocolVersion: 5, reconnectPeriod: 0 })
  t.after(() => client.endAsync(true))
  const steps = []
  client.on('error', () => {}) // the node stops before the client
  client.on('message', (_, payload) => { steps.push(JSON.parse(payload).data?.step ?? 'deleted') })
  await client.subscribeAsync(`chat/rooms/deliveries/state/${key}`, { qos: 1 })
  return steps
}

test('of two dispatchers only one assigns an order', { timeout: 2 * limit }, async (t) => {
  node = await startProduction({ users: { ann: 'x', bob: 'x' }, set: ['listeners.web.pages=true'] })
  const ann = await dispatcher('ann', 'x')
  await ann.getByRole('button', { name: 'Invite' }).waitFor()
  const room = await observer(t, 'ann')
  const bob = await dispatcher('bob', 'x')
  await bob.getByText('The board is private').waitFor()
  await ann.getByRole('button', { name: 'Invite' }).click()
  await ann.getByLabel('User name of a dispatcher').fill('bob')
  await ann.locator('#invite').getByRole('button', { name: 'Invite' }).click()

  const place = { lat: 37.5563, lng: 126.9236 }
  const riding = setInterval(() => { // a rider without a position for 30 s cannot be assigned
    room.setLive('position.near', place)
    room.setLive('position.far', { ...place, lat: place.lat + 0.01 })
  }, 1000)
  t.after(() => clearInterval(riding))
  await room.setState('order.9000', { goods: 'Tea', from: place, to: place, step: 'new' }, 0)
  const buttons = [ann, bob].map((page) => page.locator('[data-order="order.9000"]').getByRole('button', { name: /^Assign / }))
  await Promise.all(buttons.map((button) => button.waitFor()))
  await buttons[1].and(bob.getByRole('button', { name: 'Assign near' })).waitFor()
  await bob.getByRole('table', { name: 'Riders' }).getByRole('button', { name: 'far' }).click()
  await buttons[1].and(bob.getByRole('button', { name: 'Assign far' })).waitFor()
  // The first click removes the other dispatcher's button, so both are looked up before it.
  const elements = await Promise.all(buttons.map((button) => button.elementHandle()))
  await Promise.all(elements.map((element) => element.evaluate((button) => { button.click() })))
  await until(() => stepOf(room, 'order.9000') === 'assigned', room, limit)
  await Promise.all(buttons.map((button) => button.waitFor({ state: 'detached' })))
  assert.equal(room.state.get('order.9000').version, 2)

  await assert.rejects(room.setState('order.9000', { step: 'assigned', rider: 'other' }, 1), { code: 'conflict' })
  assert.equal(room.state.get('order.9000').version, 2)
})
