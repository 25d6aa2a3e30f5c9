// The chat page, the live layout and the inbox offer no edit or deletion that a hold or the rule edit_window refuses.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { createHmac } from 'node:crypto'
import { after, afterEach, before, test } from 'node:test'
import { request } from '@madang/chat'
import { call, post } from './admin.mjs'
import { startSite } from './live.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, openBrowser, say } from './people.mjs'
import { addOperator, answer, deskAdmin, field, openPages, screenshot, visitor } from './support.mjs'
import { shows } from './until.mjs'

let node, browser
before(async () => {
  node = await start()
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

// offers opens the menu of a message, and returns whether it has Edit and Delete.
async function offers(page, text, open = { button: 'right' }) {
  await bubble(page, text).click(open)
  const menu = page.locator('.menu', { has: page.locator('.hint') })
  await menu.waitFor()
  const labels = (await menu.getByRole('button').allTextContents()).filter((label) => /^(Edit|Delete)$/.test(label))
  await page.keyboard.press('Escape')
  await menu.waitFor({ state: 'detached' })
  return labels
}

// upArrow returns the text that the key puts into the empty field.
async function upArrow(page) {
  const composer = page.locator('.composer textarea')
  await composer.press('ArrowUp')
  await page.evaluate(() => new Promise(window.requestAnimationFrame))
  const text = await composer.inputValue()
  if (text) await composer.press('Escape')
  return text
}

const passTime = (page, seconds) => page.evaluate((ms) => {
  for (const clock of [Date, window.performance]) {
    const now = clock.now.bind(clock)
    clock.now = () => now() + ms
  }
}, seconds * 1000)

test('an open room follows a hold and its lifting', async () => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'case', kind: 'private', members: ['bob'] })
  await post(node, 'bob', 'case', 'of bob')
  const page = await browser.enter('ann', { hash: '#case' })
  await say(page, 'of ann')
  const both = async () => [await offers(page, 'of ann'), await offers(page, 'of bob'), await upArrow(page)]
  assert.deepEqual(await both(), [['Edit', 'Delete'], ['Delete'], 'of ann'])

  await button(page, 'Members and settings').click()
  await call(node, 'admin', 'PUT', '/rooms/case/hold', {})
  await page.getByText('This room is on hold.').waitFor()
  await checkAccess(page)
  await screenshot(page, 'chat-hold')
  assert.deepEqual(await both(), [[], [], ''])
  await bubble(page, 'of bob').click({ button: 'right' })
  await button(page, 'Mute').click()
  assert.equal(await page.getByRole('dialog').getByRole('combobox').count(), 1, 'only the duration')
  await button(page.getByRole('dialog'), 'Mute').click()
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await button(page, 'Room settings').click()
  await page.getByLabel('Room name').waitFor()
  assert.equal(await button(page, 'Delete room').count(), 0)

  await call(node, 'admin', 'DELETE', '/rooms/case/hold')
  await button(page, 'Delete room').waitFor()
  assert.deepEqual(await both(), [['Edit', 'Delete'], ['Delete'], 'of ann'])
})

test('after the time limit a moderator can delete only the messages of others, and an admin is exempt', async (t) => {
  await call(node, 'admin', 'PATCH', '/namespace', { edit_window: 600 })
  t.after(() => call(node, 'admin', 'PATCH', '/namespace', { edit_window: 0 }))
  await call(node, 'cat', 'POST', '/rooms', { room: 'late', kind: 'private', members: ['admin'] })
  const [cat, admin] = await Promise.all(['cat', 'admin'].map((user) => browser.enter(user, { hash: '#late' })))
  await say(cat, 'of cat')
  await say(admin, 'of admin')
  assert.deepEqual([await offers(cat, 'of cat'), await upArrow(cat)], [['Edit', 'Delete'], 'of cat'])
  for (const page of [cat, admin]) await passTime(page, 601)
  assert.deepEqual([await offers(cat, 'of cat'), await offers(cat, 'of admin'), await upArrow(cat)], [[], ['Delete'], ''])
  assert.deepEqual(await offers(admin, 'of admin'), ['Edit', 'Delete'])
})

// adminTokenOf adds a role to a token, which createToken cannot do.
function adminTokenOf({ tokenOf, variables }) {
  const [head, claims] = tokenOf('boss').split('.')
  const withRole = JSON.stringify({ ...JSON.parse(Buffer.from(claims, 'base64url')), roles: ['admin'] })
  const signed = `${head}.${Buffer.from(withRole).toString('base64url')}`
  return `${signed}.${createHmac('sha256', variables.MADANG_SECRET).update(signed).digest('base64url')}`
}

test('the live layout follows a hold', async (t) => {
  const site = await startSite(['auth.jwt.roles_claim=roles'])
  t.after(() => site.stop())
  const room = await site.openRoom()
  for (const user of ['mod', 'fan']) await site.service.as(user).send(room, `of ${user}`)
  const page = await site.watch(room, { user: 'mod' })
  const both = async () => [await offers(page, 'of mod', {}), await offers(page, 'of fan', {})]
  await button(page, 'Moderator tools').waitFor()
  assert.deepEqual(await both(), [['Delete'], ['Delete']])
  await button(page, 'Moderator tools').click()
  const clear = button(page, 'Clear chat')
  await clear.waitFor()
  await request(site.node.url, `/api/v1/rooms/${room}/hold`, { method: 'PUT', token: adminTokenOf(site), body: {} })
  await clear.waitFor({ state: 'detached' })
  await page.keyboard.press('Escape')
  assert.deepEqual(await both(), [[], []])
})

test('a viewer behind a CDN is offered Delete only within the time limit', async (t) => {
  const site = await startSite(['auth.jwt.roles_claim=roles'])
  t.after(() => site.stop())
  await request(site.node.url, '/api/v1/namespace', { method: 'PATCH', token: adminTokenOf(site), body: { edit_window: 600 } })
  const room = await site.openRoom()
  await site.service.as('fan').send(room, 'of fan')
  const page = await site.watch(room, { user: 'fan', cdn: site.node.url })
  assert.deepEqual(await offers(page, 'of fan', {}), ['Delete'])
  await request(site.node.url, '/api/v1/namespace', { method: 'PATCH', token: adminTokenOf(site), body: { edit_window: 1 } })
  await shows(() => offers(page, 'of fan', {}), [])
})

test('the inbox follows the time limit, also for notes', async (t) => {
  const pages = await openPages()
  const admin = await deskAdmin(t, node.url)
  await admin.rules.set({ editWindow: 600 })
  await addOperator(t, node.url, admin, 'dan')
  const guest = await visitor(t, node.url)
  await guest.room.post('help')
  const page = await pages.visit(t, `${node.url}/support/inbox/?desk=shop#${guest.room.id}`)
  t.after(() => pages.close())
  await field(page, 'User name').fill('dan')
  await button(page, 'Log in').click()
  await answer(page, 'of dan')
  await page.locator('article[data-seq]', { hasText: 'of dan' }).waitFor()
  await field(page, 'Note for the team').fill('refund')
  await button(page, 'Add note').click()
  await page.locator('.notes li').getByText(/\d:\d\d/).waitFor()
  const all = async () => {
    const labels = await offers(page, 'of dan')
    await page.locator('.notes li').hover()
    return [labels, await upArrow(page), await button(page, 'Delete note').count()]
  }
  assert.deepEqual(await all(), [['Edit', 'Delete'], 'of dan', 1])
  await passTime(page, 601)
  await shows(all, [[], '', 0])
})
