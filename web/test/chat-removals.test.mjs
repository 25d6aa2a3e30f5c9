// What is deleted, edited or forbidden elsewhere changes an open chat page without a reload.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser, write } from './people.mjs'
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

const erase = async (t, user) => (await elsewhere(t, node.url, 'admin')).call('user.delete', { user, mode: 'erase' })
const gone = (page, text) => shows(() => page.getByText(text).count(), 0)

test('an erased user leaves an open direct room and the list, and the field closes', async (t) => {
  const bob = await elsewhere(t, node.url, 'bob')
  await bob.setProfile({ name: 'Bob Secret' })
  await bob.direct('ann').post('secret words')
  const page = await browser.enter('ann', { hash: '#dm~ann~bob' })
  await bubble(page, 'secret words').waitFor()
  await erase(t, 'bob')
  await page.getByText('This account was deleted.').waitFor()
  await page.locator('.room-row-name').getByText('Deleted account').waitFor()
  await page.locator('article').getByText('This message was deleted.').waitFor()
  await gone(page, /secret|online|last seen/i)
  assert.equal(await page.locator('textarea').count(), 0)
  await checkAccess(page)

  const admin = await elsewhere(t, node.url, 'admin')
  await shows(async () => (await admin.call('user.get', { user: 'bob' })).removed.done_at > 0, true)
  await admin.call('user.register', { user: 'bob', password: 'correct horse' })
  await page.reload()
  await write(page, 'to the new Bob')
  await shows(async () => (await admin.call('history', { room: 'dm~ann~bob' })).messages.at(-1).data?.text, 'to the new Bob')
})

test('an erased user leaves the messages and pins of a group, also while it is busy', async (t) => {
  const [cy, dan] = await Promise.all(['cy', 'dan'].map((name) => elsewhere(t, node.url, name)))
  const room = await cy.create('busy', { kind: 'private', members: ['dan', 'eve'] })
  await room.moderation.pin((await dan.room('busy').post('secret words')).seq, true)
  const page = await browser.enter('eve', { hash: '#busy' })
  await shows(async () => await page.locator('.room').getByText('secret words').count(), 2)
  await room.post('chatter')
  await erase(t, 'dan')
  await shows(async () => {
    await room.post('chatter')
    return page.getByText('secret words').count()
  }, 0)
})

test('an open search follows edits and deletions, in the open room and in others', async (t) => {
  const fay = await elsewhere(t, node.url, 'fay')
  const rooms = await Promise.all(['shown', 'closed'].map((id) => fay.create(id, { kind: 'private', members: ['gus'] })))
  const messages = await Promise.all(rooms.map((room) => room.post(`walrus ${room.id}`)))
  const page = await browser.enter('gus', { hash: '#shown' })
  await page.getByRole('searchbox').first().fill('walrus')
  const found = async () => (await page.locator('.result .room-row-last').allTextContents()).sort()
  await shows(found, ['fay: walrus closed', 'fay: walrus shown'])
  rooms[1].edit(messages[1], { text: 'walrus edited' })
  await shows(found, ['fay: walrus edited', 'fay: walrus shown'])
  rooms[0].delete(messages[0])
  await shows(found, ['fay: walrus edited'])
  rooms[1].delete(messages[1])
  await shows(found, [])
})

test('a text that was written offline before a ban can be seen and discarded, also after a reload', async (t) => {
  const room = await (await elsewhere(t, node.url, 'hal')).create('strict', { kind: 'private', name: 'Strict', members: ['ida'] })
  await room.post('the rules')
  const sockets = []
  let isCut = false
  const prepare = (page) => page.routeWebSocket(/./, (socket) => {
    if (isCut) return socket.close()
    socket.connectToServer()
    return sockets.push(socket)
  })
  const page = await browser.enter('ida', { hash: '#strict', prepare })
  await bubble(page, 'the rules').waitFor()
  isCut = true
  await page.context().setOffline(true)
  await Promise.all(sockets.map((socket) => socket.close()))
  await page.locator('.banner').waitFor()
  await write(page, 'my last words')
  await room.moderation.ban('ida')
  isCut = false
  await page.context().setOffline(false)
  await page.getByRole('alert').getByText('You’re banned from this room.').waitFor()
  await page.locator('.unsent').getByText('my last words').waitFor()
  await gone(page, 'the rules')
  const row = page.locator('.room-row', { hasText: 'Not sent' })
  await row.waitFor()
  await checkAccess(page)
  const wide = page.viewportSize()
  await page.setViewportSize({ ...wide, width: 360 })
  await checkAccess(page, 'without the list')
  await page.setViewportSize(wide)

  await button(page, 'Back to the rooms').click()
  await page.reload()
  await row.click()
  await button(page.locator('.unsent'), 'Discard').click()
  await gone(page, /my last words|Not sent/)
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await page.locator('.log-in').waitFor()
})

test('a ban does not stall the page of a reader who has an unsent text', async (t) => {
  const room = await (await elsewhere(t, node.url, 'max')).create('plaza', { kind: 'public' })
  await room.post('the rules')
  const prepare = (page) => page.routeWebSocket(/./, (socket) => {
    const server = socket.connectToServer()
    socket.onMessage((frame) => { if (!frame.includes('unheard')) server.send(frame) })
  })
  const page = await browser.enter('ned', { hash: '#plaza', prepare })
  await bubble(page, 'the rules').waitFor()
  await write(page, 'unheard')
  await bubble(page, 'unheard').waitFor()
  await room.moderation.ban('ned')
  await page.locator('.unsent').getByText('unheard').waitFor()
})

test('the erasure of a former member, and of a writer who never joined, reaches an open timeline', async (t) => {
  const [owner, former, visitor] = await Promise.all(['jo', 'kai', 'lea'].map((name) => elsewhere(t, node.url, name)))
  const rooms = [await owner.create('club', { kind: 'private', members: ['kai'] }), await owner.create('square', { kind: 'public' })]
  await Promise.all([former.room('club').post('secret'), visitor.room('square').post('secret')])
  await former.room('club').leave()
  await Promise.all(rooms.map(({ timeline }) => timeline.open()))
  const secrets = () => rooms.map(({ timeline }) => timeline.messages.filter(({ data }) => data.text === 'secret').length)
  assert.deepEqual(secrets(), [1, 1])
  for (const user of ['kai', 'lea']) await erase(t, user)
  await shows(secrets, [0, 0])
})

test('the members of a deleted room read that it was deleted', async (t) => {
  const owner = await elsewhere(t, node.url, 'olga')
  const room = await owner.create('doomed', { kind: 'private', name: 'Tea club', members: ['paul'] })
  await room.moderation.setSlowMode(7 * 86_400)
  const page = await browser.enter('paul', { hash: '#doomed' })
  await page.locator('.foot-note', { hasText: '7 days' }).waitFor()
  await owner.call('room.delete', { room: 'doomed' })
  await shows(() => page.locator('.toast').allTextContents(), ['Tea club was deleted'])
})
