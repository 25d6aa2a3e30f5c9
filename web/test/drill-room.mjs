// Logs in on a chat page in Chromium, and waits for the messages of the room club. TestSixTasksOfAnOperator calls it.
// usage: node drill-room.mjs URL PASSWORD TEXT...
import assert from 'node:assert/strict'
import { button, openBrowser, textsOf } from './people.mjs'
import { shows } from './until.mjs'

const [url, password, ...texts] = process.argv.slice(2)
const browser = await openBrowser(url)
try {
  const hosts = new Set()
  const record = (request) => hosts.add(new URL(request.url()).host)
  const page = await browser.visit({ hash: '#club', prepare: (page) => page.on('request', record).on('websocket', record) })
  await page.getByLabel('User name').fill('admin')
  await page.getByLabel('Password').fill(password)
  await button(page, 'Log in').click()
  await shows(() => textsOf(page), texts)
  await page.getByText('This room was restored from a backup').waitFor()
  assert.deepEqual([...hosts], [new URL(url).host], 'the page of a copy must not reach production')
  assert.deepEqual(browser.faults, [])
} finally {
  await browser.close()
}
