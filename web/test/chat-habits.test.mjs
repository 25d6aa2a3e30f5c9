// What users of other messengers expect of mouse and keyboard.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser, say, textsOf, write } from './people.mjs'
import { shows } from './until.mjs'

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

// enter opens a new group, which has the name of its user.
async function enter(t, user, options) {
  const ann = await elsewhere(t, node.url, 'ann')
  const room = await ann.create(user, { kind: 'private', name: `Team ${user}`, members: [user] })
  const page = await browser.enter(user, { hash: `#${user}`, reducedMotion: 'reduce', serviceWorkers: 'block', ...options })
  await page.locator('.event').first().waitFor()
  return { ann, room, page, field: page.locator('textarea') }
}

test('a right click opens the menu of a message, and a link keeps the menu of the browser', async (t) => {
  const { room, page } = await enter(t, 'rita')
  await room.post('lunch?')
  await room.post(`${node.url}/menu`)
  await page.evaluate(() => { window.addEventListener('contextmenu', (event) => { window.wasTaken = event.defaultPrevented }) })
  await bubble(page, 'lunch?').click({ button: 'right' })
  assert.equal(await page.evaluate(() => window.wasTaken), true)
  await button(page.locator('.popup'), 'Reply').click()
  await page.getByText('Replying to ann').waitFor()
  await page.locator('.text a').click({ button: 'right' })
  assert.equal(await page.evaluate(() => window.wasTaken), false)
})

test('the code of an emoji is replaced and completed, except in code and inside words', async (t) => {
  const { page, field } = await enter(t, 'emil')
  await field.fill(':tada: :heart::+1: `:tada:` 1:100:2 a::x::b :nothing:')
  await shows(() => field.inputValue(), '🎉 ❤️👍 `:tada:` 1:100:2 a::x::b :nothing:')
  await field.fill('done :tad')
  await page.getByRole('option', { name: ':tada:' }).waitFor()
  await field.press('Enter')
  await field.pressSequentially(':rocket:')
  await field.press('Enter')
  await shows(() => textsOf(page), ['done 🎉 🚀'])
})

test('Enter adds a line inside a code block, and a button copies the code', async (t) => {
  const { page, field } = await enter(t, 'cody', { permissions: ['clipboard-read', 'clipboard-write'] })
  await field.pressSequentially('```go\na\n  b\n```\n')
  await button(page, 'Copy code').click()
  await shows(() => page.evaluate(() => window.navigator.clipboard.readText()), 'a\n  b')
  await checkAccess(page)
  await field.fill('```\nopen')
  await field.press('Control+Enter')
  await shows(() => textsOf(page), ['a\n  b', 'open'])
})

test('Ctrl+K finds a room at each width, and "New message" lists colleagues', async (t) => {
  const { ann, page } = await enter(t, 'kay')
  await ann.create('zoo', { kind: 'private', name: 'Zoo', members: ['kay'] })
  await button(page, 'New chat').click()
  await button(page, 'New message').click()
  await page.locator('.people-found .person-text').getByText('ann', { exact: true }).click()
  await page.getByRole('textbox', { name: 'Message ann' }).waitFor()
  for (const [width, name, keys] of [[1100, 'Zoo', ['Enter']], [360, 'Team kay', ['ArrowDown', 'Enter']]]) {
    await page.setViewportSize({ width, height: 740 })
    await page.keyboard.press('ControlOrMeta+k')
    await page.locator('[type=search]:focus').fill(name)
    await page.locator('.result', { hasText: name }).waitFor()
    for (const key of keys) await page.keyboard.press(key)
    await page.getByRole('textbox', { name: `Message ${name}` }).waitFor()
  }
})

test('Escape during a conversion ends neither an edit nor a dialog', async (t) => {
  const { page, field } = await enter(t, 'yui')
  const escapeConversions = async (place) => { // Safari ends the composition before it sends the key.
    for (const state of [{ isComposing: true }, { keyCode: 229 }]) await place.dispatchEvent('keydown', { key: 'Escape', ...state })
  }
  await say(page, 'きょう')
  await field.press('ArrowUp')
  await page.locator('.intent').waitFor()
  await escapeConversions(field)
  await say(page, '今日')
  assert.deepEqual(await textsOf(page), ['今日'])
  await button(page, 'New chat').click()
  await button(page, 'New message').click()
  await escapeConversions(page.locator('dialog input'))
  await page.locator('dialog input').fill('nobody')
  await page.getByText('No one found').waitFor()
})

test('a Korean group counts the members who have not read', async (t) => {
  const { room, page } = await enter(t, 'hana', { locale: 'ko' })
  await say(page, '안녕')
  await shows(() => page.locator('.unread-count [aria-hidden], .delivery').allTextContents(), ['1'])
  room.markRead(Number(await page.locator('article').last().getAttribute('data-seq')))
  await page.locator('.unread-count').waitFor({ state: 'detached' })
})

test('a cancelled message is never sent', async (t) => {
  const { page } = await enter(t, 'carl')
  await node.kill()
  await page.getByText('No connection.').waitFor()
  await write(page, 'regretted')
  await button(page, 'Cancel sending').click()
  await node.run()
  await say(page, 'meant')
  assert.deepEqual(await textsOf(page), ['meant'])
})
