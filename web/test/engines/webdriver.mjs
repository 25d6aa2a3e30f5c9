// Drives the browsers of the system over W3C WebDriver. Playwright needs its own builds of Firefox and WebKit.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { chromiumArgs } from '../browser.mjs'
import { freePort } from '../madang.mjs'
import { startProgram } from '../program.mjs'
import { until } from '../until.mjs'
import { openScreen } from './screen.mjs'

const installed = new URL('../../../bin/engines/bin', import.meta.url).pathname

export const engines = {
  Firefox: { driver: ['geckodriver'], capabilities: { 'moz:firefoxOptions': { prefs: { 'general.smoothScroll': true } } } },
  WebKitGTK: { driver: ['WebKitWebDriver'], capabilities: {} },
}
export const Chromium = { driver: ['chromedriver'], capabilities: { 'goog:chromeOptions': { args: chromiumArgs } } }

export const keys = { enter: '\uE007', escape: '\uE00C' }

async function ask(address, body) {
  const answer = await fetch(address, { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify(body) })
  const { value } = await answer.json()
  if (!answer.ok) throw new Error(`${address}: ${value.error}: ${value.message}`)
  return value
}

// openWindow starts a browser with an empty profile on a screen of its own. Both end with the test.
export async function openWindow(t, { driver, capabilities }, address) {
  const [home, port, screen] = await Promise.all([mkdtemp(join(tmpdir(), 'madang-engine-')), freePort(), openScreen()])
  const url = `http://127.0.0.1:${port}`
  const env = { DISPLAY: screen.display, GDK_BACKEND: 'x11', HOME: home, TMPDIR: home, LANG: 'C.UTF-8', PATH: installed + delimiter + process.env.PATH }
  const stop = await startProgram([...driver, `--port=${port}`], `${url}/status`, env)
  t.after(async () => {
    await stop()
    await screen.close()
    await rm(home, { recursive: true, maxRetries: 10 })
  })
  const session = await ask(`${url}/session`, { capabilities: { alwaysMatch: capabilities } })
  const post = (path, body = {}) => ask(`${url}/session/${session.sessionId}/${path}`, body)
  const run = (script, ...args) => post('execute/sync', { script: `return (${script})(...arguments)`, args })
  await post('window/rect', { x: 0, y: 0, width: 1200, height: 900 })
  await post('url', { url: address })

  // find waits for a visible element, also in a shadow root of a child of the body.
  async function find(selector, text = '') {
    let found
    await until(async () => found = await run((selector, text) => {
      const roots = [document, ...[...document.body.children].flatMap(({ shadowRoot }) => shadowRoot ?? [])]
      return roots.flatMap((root) => [...root.querySelectorAll(selector)]).find((e) => e.offsetWidth && e.textContent.includes(text)) ?? null
    }, selector, text)).catch((cause) => { throw new Error(`nothing matches ${selector} with the text "${text}"`, { cause }) })
    return found
  }
  const act = (source) => post('actions', { actions: [source] })

  // point moves the screen's mouse to the middle of an element. The page's own event tells where the page lies on the screen.
  let offset
  async function point(selector, text) {
    const element = await find(selector, text)
    if (!offset) {
      await run(() => { window.addEventListener('mousemove', (e) => { window.screenOffset = [e.screenX - e.clientX, e.screenY - e.clientY] }, true) })
      let x = 500
      await until(async () => {
        await screen.xdotool('mousemove', x++, 500)
        return offset = await run(() => window.screenOffset ?? null)
      })
    }
    const { x, y, width, height } = await run((element) => element.getBoundingClientRect().toJSON(), element)
    await screen.xdotool('mousemove', Math.round(offset[0] + x + width / 2), Math.round(offset[1] + y + height / 2))
  }

  // resize gives the page this size, whatever the browser's toolbars take.
  const resize = (width, height) => until(async () => {
    const [inner, outer] = await run(() => [[window.innerWidth, window.innerHeight], [window.outerWidth, window.outerHeight]])
    if (inner[0] === width && inner[1] === height) return true
    await post('window/rect', { width: width + outer[0] - inner[0], height: height + outer[1] - inner[1] })
  })
  return {
    version: session.capabilities.browserVersion,
    run, find, point, resize,
    xdotool: screen.xdotool,
    go: (url) => post('url', { url }),
    texts: (selector) => run((all) => [...document.querySelectorAll(all)].map(({ textContent }) => textContent), selector),
    back: () => post('back'),
    reload: () => post('refresh'),
    enterFrame: async () => post('frame', { id: await find('iframe') }),
    click: async (selector, text) => post(`element/${Object.values(await find(selector, text))[0]}/click`),
    // attach chooses a file of this machine in the composer.
    attach: async (path) => post(`element/${Object.values(await run(() => document.querySelector('input[type=file][multiple]')))[0]}/value`, { text: path }),
    // type presses keys, which go to the element that has the focus.
    type: (text) => act({ type: 'key', id: 'keys', actions: [...text].flatMap((value) => [{ type: 'keyDown', value }, { type: 'keyUp', value }]) }),
  }
}
