// The chat page with a real node in a real Chromium, as people use it.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, elsewhere, openBrowser, say, textsOf, write } from './people.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['limits.messages_per_second=0', 'rooms.typing_ttl=1m'] }) // a slow browser must not miss the typing
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

test('two tabs with two names are a chat', async () => {
  const ann = await browser.enter('Ann')
  await ann.getByText('open this page in a second tab').waitFor()
  const hana = await browser.enter('김하나', { locale: 'ko' })
  await say(ann, 'hello')
  await bubble(hana, 'hello').waitFor()
  await say(hana, '안녕하세요')
  await bubble(ann, '안녕하세요').waitFor()
  await ann.locator('.writer', { hasText: '김하나' }).waitFor()
  await ann.locator('.delivery.is-read').waitFor()
  await hana.locator('.unread-count').waitFor({ state: 'detached' })
  assert.deepEqual(await textsOf(ann), ['hello', '안녕하세요'])
  await ann.reload()
  await bubble(ann, 'hello').waitFor() // the login outlives a reload

  await hana.locator('textarea').pressSequentially('음')
  await ann.locator('.bar-title', { hasText: '김하나 is typing' }).waitFor()
  await bubble(ann, '안녕하세요').hover()
  await ann.getByRole('button', { name: 'React', exact: true }).click()
  await ann.getByRole('button', { name: '👍' }).click()
  await hana.getByRole('button', { name: '👍 공감 1개' }).waitFor()
  await bubble(ann, '안녕하세요').hover()
  await ann.getByRole('button', { name: 'Reply', exact: true }).click()
  await say(ann, 'nice to meet you')
  await hana.locator('.quote', { hasText: '안녕하세요' }).waitFor()
  await ann.locator('textarea').press('ArrowUp')
  await ann.getByText('Edit message').waitFor()
  await ann.locator('textarea').fill('nice to see you')
  await ann.locator('textarea').press('Enter')
  await bubble(hana, 'nice to see you').waitFor()
  await shows(() => hana.locator('.edited').count(), 1)

  await ann.evaluate(() => { window.location.hash = '' }) // to the list of rooms
  await ann.getByText('Choose a room').waitFor()
  await hana.locator('textarea').fill('')
  await hana.locator('textarea').pressSequentially('@An')
  await hana.getByRole('option', { name: 'Ann' }).waitFor()
  await hana.keyboard.press('Enter')
  await hana.locator('textarea').pressSequentially('are you there?')
  await hana.keyboard.press('Enter')
  await ann.getByText('김하나 mentioned you in lobby').waitFor()
  await ann.getByRole('button', { name: 'Open' }).click()
  await ann.locator('.row-marked', { hasText: '@Ann are you there?' }).waitFor()
})

test('history loads in both directions and the text stays where it is', async (t) => {
  const bob = await elsewhere(t, node.url, 'bob')
  const room = await bob.create('history', { kind: 'public', name: 'History' })
  await room.open()
  await fillRoom(node, 'bob', 'history', numbered(700))

  const page = await browser.enter('Cat', { hash: '#history' })
  await bubble(page, 'number 700').waitFor()
  const feed = page.locator('.feed')
  await feed.hover()
  await until(async () => {
    await page.mouse.wheel(0, -3000)
    assert.ok(await page.locator('article').count() <= 300)
    return await bubble(page, 'number 1').count() === 1
  })
  room.send('written meanwhile')
  const place = async () => (await bubble(page, 'number 1').boundingBox())?.y
  await until(async () => { // at the top, a late wheel event moves nothing
    await page.mouse.wheel(0, -3000)
    return feed.evaluate((box) => box.scrollTop === 0)
  })
  const before = await place()
  room.send('and one more')
  await page.getByRole('button', { name: '2 new messages', exact: true }).waitFor() // rows that the reader scrolled past are not new
  assert.equal(await place(), before)
  await page.getByRole('button', { name: 'Jump to latest' }).click()
  await bubble(page, 'and one more').waitFor()
  assert.ok(await page.locator('article').count() <= 300)

  await page.getByRole('button', { name: 'Join' }).click() // the search covers the reader's own rooms
  await page.locator('.room-row', { hasText: 'History' }).waitFor()
  await page.getByRole('searchbox').fill('number 350')
  await page.getByRole('button', { name: 'number 350' }).first().click()
  await page.locator('.row-marked', { hasText: 'number 350' }).waitFor()
  await until(() => bubble(page, 'number 350').isVisible())
  await feed.hover()
  await until(async () => {
    await page.mouse.wheel(0, 3000)
    return await bubble(page, 'and one more').count() === 1
  })
})

test('a line shows where the unread messages begin', async (t) => {
  const [fay, gus] = await Promise.all([elsewhere(t, node.url, 'fay'), elsewhere(t, node.url, 'gus')])
  const room = await gus.create('news', { kind: 'private', name: 'News' })
  await room.invite('fay')
  await room.open()
  const send = async (text) => {
    const { key } = room.send(text)
    await until(() => room.messages.find((m) => m.key === key).status === 'sent', room)
  }
  await send('read before')
  const same = fay.room('news')
  await until(() => same.unread === 1, same)
  await same.open()
  same.markRead()
  await until(() => fay.rooms.find(({ id }) => id === 'news')?.unread === 0, fay)
  same.close()
  for (let i = 1; i < 120; i++) room.send(`new ${i}`)
  await send('new 120')

  const page = await browser.enter('Fay')
  await page.locator('.room-row', { hasText: 'News' }).getByText('120 unread').waitFor({ state: 'attached' })
  await page.locator('.room-row', { hasText: 'News' }).click()
  await page.locator('article', { hasText: 'New messages' }).getByText('new 1', { exact: true }).waitFor()
  await until(() => page.evaluate(() => {
    const [line, feed] = ['.new-line', '.feed'].map((name) => document.querySelector(name).getBoundingClientRect())
    return line.top >= feed.top - 1 && line.bottom <= feed.bottom
  }))
  await page.locator('.feed').hover()
  await until(async () => {
    await page.mouse.wheel(0, 1000)
    return await page.locator('.room-row .badge').count() === 0
  })
  await bubble(page, 'new 120').waitFor()
  assert.equal(await page.locator('.new-line').count(), 1) // it stays while the room is open
})

test('a hidden page shows notifications, if its user wants them', async (t) => {
  const nia = await browser.enter('Nia')
  await nia.evaluate(() => { // headless browsers show none and are never hidden
    window.shown = []
    delete window.PushManager // the page then shows its own
    window.Notification = class {
      static permission = 'granted'
      static requestPermission = () => Promise.resolve('granted')
      constructor(title, { body }) { window.shown.push(`${title}: ${body}`) }
    }
    Object.defineProperty(document, 'hidden', { value: true })
  })
  const ivo = await elsewhere(t, node.url, 'ivo')
  ivo.direct('nia').send('too early')
  await nia.locator('.room-row', { hasText: 'too early' }).waitFor()
  await nia.getByRole('button', { name: 'Your account' }).click()
  await nia.getByRole('button', { name: 'Notifications', exact: true }).click()
  await nia.getByRole('switch', { name: 'Notifications on this device' }).check()
  await nia.getByRole('button', { name: 'Send a test' }).waitFor()
  ivo.direct('nia').send('in time')
  await nia.waitForFunction(() => window.shown.length > 0)
  assert.deepEqual(await nia.evaluate(() => window.shown), ['ivo: in time'])
})

test('a message written while the node is down is sent once', async (t) => {
  const dan = await browser.enter('Dan')
  await say(dan, 'before')
  await dan.locator('.delivery .icon-clock').waitFor({ state: 'detached' })
  await node.kill()
  await dan.getByText('No connection.').waitFor()
  await write(dan, 'written offline')
  await dan.getByText('Waiting to be sent').first().waitFor({ state: 'attached' })
  await dan.goto('about:blank') // a reload would show an error page, whose own navigation can interrupt the next one
  await node.run()
  await dan.goto(`${node.url}/chat/#lobby`)
  await bubble(dan, 'written offline').waitFor()
  await dan.getByText('Waiting to be sent').waitFor({ state: 'detached' })

  const eve = await elsewhere(t, node.url, 'eve')
  const lobby = eve.room('lobby')
  await lobby.open()
  assert.equal(lobby.messages.filter(({ data }) => data.text === 'written offline').length, 1)
})
