// People who use the chat page, each in a browser of their own, and the library for what happens elsewhere meanwhile.
import assert from 'node:assert/strict'
import { connect, logIn } from '@madang/chat'
import axe from 'axe-core'
import { launch } from './browser.mjs'
import { until } from './until.mjs'

const patience = 60_000 // for a slow, loaded machine

// openBrowser returns a function that opens the page for one person. The test fails if a page logs an error.
export async function openBrowser(url) {
  const browser = await launch()
  const faults = []
  const visit = async ({ hash = '', origin = url, prepare, ...options } = {}) => {
    const context = await browser.newContext({ viewport: { width: 1100, height: 760 }, locale: 'en', ...options })
    const page = await context.newPage()
    page.setDefaultTimeout(patience)
    page.on('pageerror', (error) => faults.push(String(error)))
    page.on('console', (message) => { if (/Content Security Policy|TrustedHTML/.test(message.text())) faults.push(message.text()) })
    await prepare?.(page)
    await page.goto(`${origin}/chat/${hash}`)
    return page
  }
  return {
    faults, visit,
    // enter opens the page on a node for development, which asks for a name only.
    async enter(name, options) {
      const page = await visit(options)
      await page.getByRole('textbox').fill(name)
      await page.keyboard.press('Enter')
      await page.locator('.composer').waitFor()
      return page
    },
    closePages: () => Promise.all(browser.contexts().map((context) => context.close())),
    close: () => browser.close(),
  }
}

// fromEnd returns by how many pixels the feed is scrolled up, in either direction of its column.
export const fromEnd = (page) => page.locator('.feed').evaluate((feed) => (
  Math.abs(Math.round(feed.firstElementChild.getBoundingClientRect().bottom - feed.getBoundingClientRect().bottom))
))

// write sends a message and waits until it is in the feed.
export async function write(page, text) {
  await page.locator('textarea').fill(text)
  await page.locator('textarea').press('Enter')
  await bubble(page, text).waitFor()
}

// say also waits until the broker has stored the message. Only then can it be edited or answered.
export async function say(page, text) {
  await write(page, text)
  await page.locator('article[data-seq] .text').getByText(text, { exact: true }).waitFor()
}

// checkAccess runs axe-core. The policy of the page blocks script tags, so its source is evaluated.
export async function checkAccess(page, where = '') {
  if (!await page.evaluate(() => 'axe' in window)) await page.evaluate(axe.source)
  await page.evaluate(() => { // axe must not see the colours of a transition
    for (const animation of document.getAnimations()) if (animation instanceof window.CSSTransition) animation.finish()
  })
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ['violations'] }))
  assert.deepEqual(violations.map(({ id, nodes }) => `${where} ${id}: ${nodes.map(({ html }) => html).join(' ')}`), [])
}

export const button = (place, name) => place.getByRole('button', { name, exact: true })
export const bubble = (page, text) => page.locator('article .text').getByText(text, { exact: true })
export const textsOf = (page) => page.locator('article .text').allTextContents()

// elsewhere connects a user with the library.
export async function elsewhere(t, url, name) {
  const chat = connect({ url, login: () => logIn(url, name, 'x') })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  return chat
}
