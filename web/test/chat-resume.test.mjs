// The chat page with a long history, after sleep, and with a screen reader.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, elsewhere, openBrowser, say, textsOf } from './people.mjs'
import { startProxy } from './proxy.mjs'
import { until } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['limits.messages_per_second=0'] })
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

async function createRoom(t, id) {
  const room = await (await elsewhere(t, node.url, 'bob')).create(id, { kind: 'public' })
  await room.open()
  return room
}

const allSent = (room) => until(() => room.messages.every(({ status }) => status === 'sent'), room)

test('a phone scrolls back through 5,000 messages and misses none', async (t) => {
  (await createRoom(t, 'long')).close()
  await fillRoom(node, 'bob', 'long', numbered(5000))
  const page = await browser.enter('Ann', { hash: '#long', viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true })
  await bubble(page, 'number 5000').waitFor()
  for (let oldest = 5001; oldest > 1;) {
    const shown = await page.waitForFunction((oldest) => {
      const numbers = [...document.querySelectorAll('article .text')].map((text) => Number(text.textContent.split(' ')[1]))
      if (numbers[0] < oldest) return numbers
      const feed = document.querySelector('.feed')
      feed.scrollTop = -feed.scrollHeight
      return false
    }, oldest).then((numbers) => numbers.jsonValue(), (cause) => { throw new Error(`the feed stops at number ${oldest}`, { cause }) })
    assert.ok(shown.length <= 300, `${shown.length} rows`)
    assert.deepEqual(shown, shown.map((_, i) => shown[0] + i))
    assert.ok(shown.at(-1) >= oldest - 1, `messages below number ${oldest} were skipped`)
    oldest = shown[0]
  }
  await page.getByRole('button', { name: 'Jump to latest' }).click()
  await bubble(page, 'number 5000').waitFor()
})

test('a laptop that slept replaces its dead connection and shows what it missed', async (t) => {
  const room = await createRoom(t, 'night')
  const proxy = await startProxy(t, node)
  const page = await browser.enter('Cat', { hash: '#night', origin: proxy.url })
  room.send('good nihgt')
  await bubble(page, 'good nihgt').waitFor()

  const devtools = await page.context().newCDPSession(page)
  await devtools.send('Page.setWebLifecycleState', { state: 'frozen' })
  proxy.cut()
  room.edit(room.messages[0], { text: 'good night' })
  room.send('are you awake?')
  await allSent(room)
  await devtools.send('Page.setWebLifecycleState', { state: 'active' })
  await page.evaluate(() => document.dispatchEvent(new window.Event('visibilitychange'))) // a headless page is never hidden

  await bubble(page, 'are you awake?').waitFor()
  await say(page, 'good morning')
  assert.deepEqual(await textsOf(page), ['good night', 'are you awake?', 'good morning'])
})

// listen records each text that appears in a live region of the room, as a screen reader does.
// It returns a function that waits for a number of texts and returns all of them.
async function listen(page) {
  await page.locator('.room [aria-live]').waitFor({ state: 'attached' })
  await page.evaluate(() => {
    window.heard = []
    new window.MutationObserver((changes) => {
      for (const { type, target, addedNodes } of changes) {
        for (const added of type === 'characterData' ? [target] : addedNodes) {
          if (added.parentElement?.closest('[aria-live], [role=log], [role=status], [role=alert]')) window.heard.push(added.textContent)
        }
      }
    }).observe(document.querySelector('.room'), { subtree: true, childList: true, characterData: true })
  })
  return async (count) => (await page.waitForFunction((count) => window.heard.length >= count && window.heard, count)).jsonValue()
}

test('a screen reader hears each new message of other users once', async (t) => {
  const room = await createRoom(t, 'aloud')
  const page = await browser.enter('Dan', { hash: '#aloud' })
  const heard = await listen(page)
  room.send('yes')
  assert.deepEqual(await heard(1), ['bob: yes'], 'the first message of a room')
  room.send('yes')
  assert.deepEqual(await heard(2), ['bob: yes', 'bob: yes'], 'another message with the same text')

  await say(page, 'my own')
  room.edit(room.messages[0], { text: 'no' })
  room.react(room.messages[1], '👍', true)
  await page.locator('.reaction').waitFor()
  await node.kill()
  await node.run()
  room.send('back again')
  assert.deepEqual(await heard(3), ['bob: yes', 'bob: yes', 'bob: back again'])
})

test('a screen reader does not hear history that the page loads', async (t) => {
  const room = await createRoom(t, 'backlog')
  await room.invite('eve')
  await fillRoom(node, 'bob', 'backlog', numbered(200))
  const page = await browser.enter('Eve', { hash: '#backlog' })
  await bubble(page, 'number 1').waitFor()
  const heard = await listen(page)
  await page.getByRole('button', { name: 'Jump to latest' }).click()
  await bubble(page, 'number 200').waitFor()
  room.send('this is new')
  assert.deepEqual(await heard(1), ['bob: this is new'])
})
