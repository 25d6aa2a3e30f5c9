// The chat in a browser that lacks something. Chromium stands in for it, without the function.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { start } from './madang.mjs'
import { bubble, button, elsewhere, openBrowser, say, textsOf } from './people.mjs'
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

async function enterWith(name, change) {
  const page = await browser.enter(name)
  await page.addInitScript(change)
  await page.reload()
  await page.locator('.composer').waitFor()
  return page
}

test('menus open at their button and close without popovers, as in Safari 16', async () => {
  const page = await enterWith('Ann', () => {
    for (const name of ['popover', 'showPopover', 'hidePopover', 'togglePopover']) delete window.HTMLElement.prototype[name]
  })
  await page.locator('main').evaluate((main) => { main.style.cssText = 'margin: 70px 90px; height: 600px' }) // as in <madang-chat>
  const [opener, popup] = [button(page, 'Room options'), page.locator('.popup')]
  await opener.click()
  await shows(async () => {
    const [anchor, box] = [await opener.boundingBox(), await popup.boundingBox()]
    return [box.x + box.width - anchor.x - anchor.width, box.y - anchor.y - anchor.height].map((gap) => Math.abs(Math.round(gap)))
  }, [0, 4])
  await page.keyboard.press('Escape')
  await popup.waitFor({ state: 'detached' })
  await opener.and(page.locator(':focus')).waitFor()

  await opener.click()
  await popup.waitFor()
  await page.locator('textarea').click()
  await popup.waitFor({ state: 'detached' })

  await say(page, 'a menu')
  await bubble(page, 'a menu').hover()
  await page.locator('.tools .icon-more').click()
  await button(popup, 'Edit').click()
  await shows(() => page.locator('textarea').inputValue(), 'a menu')
})

test('a message that throws becomes a note, and the feed goes on', async (t) => {
  const page = await enterWith('Bob', () => {
    const create = document.createElementNS.bind(document)
    document.createElementNS = (space, name, ...rest) => {
      if (name === 'code') throw new Error('no code here')
      return create(space, name, ...rest)
    }
  })
  const room = await (await elsewhere(t, node.url, 'cy')).create('broken', { kind: 'private', members: ['bob'] })
  await room.open()
  await page.getByRole('link', { name: 'broken' }).click()
  for (const text of ['before', 'some `code`', 'after']) room.send(text)
  await shows(() => page.locator('.bubble').allTextContents(), ['before', 'This message cannot be shown.', 'after'])
  assert.deepEqual([...new Set(browser.faults.splice(0))], ['Error: no code here'])

  await shows(() => room.messages.at(-2).status, 'sent', room)
  room.edit(room.messages.at(-2), 'plain')
  await say(page, 'an answer')
  await shows(() => textsOf(page), ['before', 'plain', 'after', 'an answer'])
})
