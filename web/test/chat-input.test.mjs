// The text field of the chat page with input methods, and the page without a mouse.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { start } from './madang.mjs'
import { bubble, button, elsewhere, openBrowser, say, textsOf } from './people.mjs'
import { shows, until } from './until.mjs'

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

test('Enter during Korean, Japanese and Chinese input sends once, whatever the order of the events', async () => {
  const page = await browser.enter('김하나')
  const devtools = await page.context().newCDPSession(page)
  const key = (type, code) => devtools.send('Input.dispatchKeyEvent', {
    type, key: code === 229 ? 'Process' : 'Enter', code: 'Enter', windowsVirtualKeyCode: code, ...code === 13 && type === 'keyDown' && { text: '\r' },
  })
  const compose = (text) => devtools.send('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length })
  const commit = (text) => devtools.send('Input.insertText', { text })
  const orders = {
    'keydown 229, end': async (text) => { await key('rawKeyDown', 229); await commit(text) },
    'keydown 229, end, keydown 13': async (text) => { await key('rawKeyDown', 229); await commit(text); await key('keyDown', 13) },
    'keydown 13, end': async (text) => { await key('keyDown', 13); await commit(text) },
    'end, keydown 229': async (text) => { await commit(text); await key('rawKeyDown', 229) },
  }
  const expected = []
  for (const [i, press] of Object.values(orders).entries()) {
    const text = `${i} 안녕하세요`
    await page.locator('textarea').pressSequentially(`${i} `)
    for (const part of ['안', '안녕', '안녕하', '안녕하세', '안녕하세요']) await compose(part)
    await press('안녕하세요')
    await key('keyUp', 13)
    await bubble(page, text).waitFor()
    expected.push(text)
    assert.deepEqual(await textsOf(page), expected, Object.keys(orders)[i])
    await shows(() => page.locator('textarea').inputValue(), '')
  }

  // While there is a choice of people, Enter takes one of them.
  await browser.enter('이준호')
  await page.getByText('2 online').waitFor()
  await page.locator('textarea').pressSequentially('@이')
  await compose('준')
  await page.getByRole('option', { name: '이준호' }).waitFor()
  await orders['keydown 229, end, keydown 13']('준')
  await key('keyUp', 13)
  await shows(() => page.locator('textarea').inputValue(), '@이준호 ')
  await page.locator('textarea').fill('')

  // In Japanese and Chinese Enter accepts the candidate, and only the next Enter sends.
  for (const [typed, candidate] of [['にほん', '日本'], ['ni hao', '你好']]) {
    for (const [order, press] of Object.entries(orders)) {
      await compose(typed)
      await press(candidate)
      await key('keyUp', 13)
      assert.equal(await page.locator('textarea').inputValue(), candidate, order)
      assert.deepEqual(await textsOf(page), expected, order)
      await page.keyboard.press('Enter')
      expected.push(candidate)
      await until(async () => (await textsOf(page)).length >= expected.length)
      assert.deepEqual(await textsOf(page), expected, order)
      await shows(() => page.locator('textarea').inputValue(), '')
    }
  }
})

test('the keyboard alone is enough', async (t) => {
  await (await elsewhere(t, node.url, 'bob')).room('lobby').open() // a user who is alone gets one more link
  const page = await browser.visit()
  await page.locator('input:focus').waitFor()
  await page.keyboard.type('Kim')
  await page.keyboard.press('Enter')
  await page.locator('textarea').waitFor()
  await page.keyboard.type('one')
  await page.keyboard.press('Shift+Enter')
  await page.keyboard.type('two')
  await page.keyboard.press('Enter')
  await bubble(page, 'one\ntwo').waitFor()
  await say(page, 'three')

  await page.keyboard.press('ArrowUp') // edits the last message
  await page.getByText('Edit message').waitFor()
  await page.keyboard.press('Escape')
  await page.getByText('Edit message').waitFor({ state: 'detached' })

  await page.keyboard.press('Shift+Tab') // emoji
  await page.keyboard.press('Shift+Tab') // the feed
  await page.locator('article:focus-within', { hasText: 'three' }).waitFor()
  await page.keyboard.press('PageUp')
  await page.locator('article:focus', { hasText: 'two' }).waitFor()
  await page.keyboard.press('Tab')
  await page.keyboard.press('Enter')
  await page.getByRole('dialog', { name: 'React', exact: true }).locator('input:focus').waitFor()
  await page.keyboard.press('ArrowDown')
  await page.keyboard.press('ArrowRight')
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: '❤️ 1 reaction' }).waitFor()
})

test('the arrows walk through the messages, scroll through a long one, and leave the field and shortcuts alone', async (t) => {
  const room = await (await elsewhere(t, node.url, 'cy')).create('arrows', { kind: 'private', members: ['dan'] })
  for (const text of ['first', `long${'\nline'.repeat(25)}`, 'last']) await room.post(text)
  const page = await browser.enter('dan', { hash: '#arrows', viewport: { width: 1100, height: 400 } })
  const focused = () => page.locator('article:focus .text').evaluateAll(([text]) => text?.textContent.slice(0, 4))
  await page.locator('textarea').fill('one\ntwo')
  await page.keyboard.press('ArrowUp')
  await page.keyboard.type('!')
  assert.equal(await page.locator('textarea').inputValue(), 'one!\ntwo')

  await bubble(page, 'last').click()
  await page.keyboard.press('Shift+ArrowUp')
  assert.equal(await focused(), 'last')
  await page.keyboard.press('ArrowUp')
  assert.equal(await focused(), 'long')
  await page.keyboard.press('ArrowUp')
  assert.equal(await focused(), 'long', 'its start is not in view yet')
  for (const [key, text] of [['ArrowUp', 'firs'], ['ArrowDown', 'last']]) {
    await shows(async () => {
      await page.keyboard.press(key)
      return focused()
    }, text)
  }
})

test('Escape closes a panel after the focused button in it was removed', async (t) => {
  const room = await (await elsewhere(t, node.url, 'eve')).create('focus', { kind: 'private', members: ['fay', 'gus'] })
  const page = await browser.enter('fay', { hash: '#focus' })
  await button(page, 'Members and settings').click()
  await page.locator('.member', { hasText: 'gus' }).getByRole('button').first().focus()
  await room.moderation.kick('gus')
  await page.locator('.member', { hasText: 'gus' }).waitFor({ state: 'detached' })
  await page.locator('.details:focus-within').waitFor()
  await page.keyboard.press('Escape')
  await page.locator('.details').waitFor({ state: 'detached' })
})
