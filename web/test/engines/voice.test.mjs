// Voice notes from the fake microphones of Chromium and Firefox play and seek in all three engines.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { launch } from '../browser.mjs'
import { start } from '../madang.mjs'
import { elsewhere } from '../people.mjs'
import { shows, until } from '../until.mjs'
import { engines, keys, openWindow } from './webdriver.mjs'

// Without the mock speaker, Firefox fails to play on a machine that has no sound card.
const prefs = { 'media.navigator.streams.fake': true, 'media.navigator.permission.disabled': true, 'media.cubeb.force_mock_context': true }
const firefox = { ...engines.Firefox, capabilities: { 'moz:firefoxOptions': { ...engines.Firefox.capabilities['moz:firefoxOptions'], prefs } } }

// openChromium returns the functions of openWindow that this file uses.
async function openChromium(t, address) {
  const browser = await launch()
  t.after(() => browser.close())
  const page = await browser.newPage({ locale: 'en' })
  await page.goto(address)
  return {
    run: (script, argument) => page.evaluate(script, argument),
    find: (selector, hasText) => page.locator(selector, { hasText }).waitFor(),
    click: (selector) => page.click(selector),
    type: (text) => page.keyboard.type(text.replace(keys.enter, '\n')),
  }
}

async function record(page) {
  await page.click('[aria-label="Record a voice message"]')
  await until(() => page.run(() => document.querySelector('[role=timer]')?.textContent >= '0:06'))
  await page.click('[aria-label="Send voice message"]')
}

async function listen(page, { seq, files: [{ duration }] }) {
  const note = `article[data-seq="${seq}"]`
  const audio = () => page.run((row) => {
    const { duration, currentTime, error } = document.querySelector(`${row} audio`)
    return { duration, currentTime, error: error?.message ?? null, seeks: window.seeks, ends: window.ends }
  }, note)
  await page.find(`${note} .voice-time`, `0:${String(Math.round(duration)).padStart(2, '0')}`)
  await page.run((row) => {
    const element = document.querySelector(`${row} audio`)
    Object.assign(window, { seeks: [], ends: 0 })
    element.addEventListener('seeked', () => window.seeks.push(element.currentTime))
    element.addEventListener('ended', () => window.ends++)
  }, note)
  await page.click(`${note} [aria-label="Play"]`)
  await until(async () => (await audio()).currentTime > 0.2).catch(async () => assert.fail(JSON.stringify(await audio())))
  await page.click(`${note} [aria-label="Pause"]`)
  const measured = (await audio()).duration
  assert.ok(Math.abs(measured - duration) < 0.05, `the file lasts ${measured} s, and its message says ${duration} s`)

  await page.click(`${note} input[type=range]`) // the middle
  await until(async () => (await audio()).seeks.length > 0)
  const { currentTime } = await audio()
  assert.ok(Math.abs(currentTime / duration - 0.5) < 0.05, `at ${currentTime} s of ${duration} s`)
  await page.click(`${note} .voice-speed`)
  await page.click(`${note} [aria-label="Play"]`)
  await shows(async () => (await audio()).ends, 1)
  await page.find(`${note} [aria-label="Play"]`)
  await shows(async () => (await audio()).currentTime, 0)
}

test('voice notes of Chromium and Firefox play and seek in each engine', async (t) => {
  const node = await start()
  t.after(() => node.stop())
  const address = `${node.url}/chat/`
  const pages = { Chromium: await openChromium(t, address), Firefox: await openWindow(t, firefox, address), WebKitGTK: await openWindow(t, engines.WebKitGTK, address) }
  for (const [name, page] of Object.entries(pages)) {
    await page.click('input[name=user]')
    await page.type(name + keys.enter)
    await page.find('.composer')
  }
  const lobby = (await elsewhere(t, node.url, 'watcher')).room('lobby')
  await lobby.open()
  await record(pages.Chromium)
  await record(pages.Firefox)
  await shows(() => lobby.messages.length, 2, lobby)
  for (const message of lobby.messages) {
    const { duration } = message.files[0]
    assert.ok(duration > 5, `${message.from.name} has recorded ${duration} s of at least 6 s`)
    assert.equal(Math.max(...message.data.waveform), 100)
    for (const [name, page] of Object.entries(pages)) await t.test(`from ${message.from.name} in ${name}`, () => listen(page, message))
  }
})
