// Steps that the stories share. A page is a window of webdriver.mjs.
import assert from 'node:assert/strict'
import { start } from '../madang.mjs'
import { shows } from '../until.mjs'
import { keys, openWindow } from './webdriver.mjs'

export async function startNode(t) {
  const node = await start()
  t.after(() => node.stop())
  return node
}

export const watchFaults = (page) => page.run(() => {
  window.faults = []
  for (const type of ['error', 'unhandledrejection', 'securitypolicyviolation']) {
    window.addEventListener(type, (event) => window.faults.push(`${type}: ${event.message ?? event.reason ?? event.violatedDirective}`))
  }
})
export const expectNoFaults = async (page) => { assert.deepEqual(await page.run(() => window.faults), []) }
export const hasTexts = (page, place, wanted) => shows(() => page.texts(`${place} article .text`), wanted)

export async function write(page, field, text) {
  await page.click(field)
  await page.type(text + keys.enter)
}

export async function enter(t, engine, url, name) {
  const page = await openWindow(t, engine, `${url}/chat/`)
  await watchFaults(page)
  await write(page, 'input[name=user]', name)
  await page.find('.composer')
  return page
}

// visit opens the room with this name from the list.
export async function visit(page, name) {
  await page.click('.room-row', name)
  await page.find('.room header', name)
}
