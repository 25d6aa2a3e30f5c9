// Code that fails to load in an outage. Firefox never repeats the import of an address that has failed.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { build } from 'vite'
import { startGate } from '../files.mjs'
import { start } from '../madang.mjs'
import { shows, until } from '../until.mjs'
import { engines, keys, openWindow } from './webdriver.mjs'

const { output: bundle } = await build({
  configFile: false,
  logLevel: 'error',
  build: { write: false, rolldownOptions: { input: new URL('outage-app.mjs', import.meta.url).pathname } },
})
const pages = {
  '/plain': '<script type="module">import * as library from "/lib/madang-chat.js"; window.library = library</script>',
  '/bundled': `<script type="module" src="/${bundle[0].fileName}"></script>`,
  '/element': '<script type="module" src="/lib/element.js"></script><madang-chat></madang-chat>',
}

// openSite returns a window, and its network. That fails the requests whose path matches network.blocks.
async function openSite(t, path) {
  const node = await start()
  t.after(() => node.stop())
  const gate = await startGate(t, node)
  const failed = []
  const network = { untilFailed: (pattern) => until(() => failed.some((url) => pattern.test(url))) }
  gate.before = ({ incoming, answer }) => {
    const { pathname } = new URL(incoming.url, gate.url)
    const file = bundle.find(({ fileName }) => pathname === `/${fileName}`)
    if (network.blocks?.test(pathname)) {
      failed.push(incoming.url)
      answer.writeHead(502).end()
    } else if (pages[pathname]) answer.setHeader('Content-Type', 'text/html').end(`<!doctype html>${pages[pathname]}`)
    else if (file) answer.setHeader('Content-Type', 'text/javascript').end(file.code)
  }
  return { page: await openWindow(t, engines.Firefox, gate.url + path), network }
}

test('the lazy parts of a bundle import only its first file, apart from the emoji', () => {
  const sharesFile = ({ imports }) => imports.some((file) => file !== bundle[0].fileName)
  assert.deepEqual(bundle.filter(sharesFile).map(({ name }) => name).filter((name) => !name.includes('emoji')), [])
})

for (const path of ['/plain', '/bundled']) {
  test(`a chat of ${path} that starts in an outage connects, and sends the file that was chosen meanwhile`, async (t) => {
    const { page, network } = await openSite(t, path)
    network.blocks = /./
    await page.run(() => {
      const url = window.location.origin
      window.chat = window.library.connect({ url, user: 'ann', login: () => window.library.logIn(url, 'ann', 'x') })
      const file = new window.File(['x'.repeat(5e6)], 'notes.txt')
      window.chat.room('lobby').post({ files: [file] }).then(({ files }) => { window.size = files[0].size })
    })
    await network.untilFailed(/mqtt.*attempt/)
    await network.untilFailed(/files.*attempt/)
    network.blocks = /files/ // No new connection will cause the next attempt.
    await shows(() => page.run(() => window.chat.status), 'online')
    network.blocks = undefined
    await shows(() => page.run(() => window.size), 5e6)
  })
}

test('a component that starts in an outage shows its fallback, and then the chat with its panels', async (t) => {
  const { page, network } = await openSite(t, '/bundled')
  network.blocks = /./
  await page.run(() => { window.showChat() })
  await network.untilFailed(/^(?!.*mqtt).*attempt/)
  await page.find('p', 'Loading the chat')
  assert.deepEqual(await page.texts('h1'), ['The shop'])
  network.blocks = undefined
  await page.find('[aria-label="Attach files"]')
  await page.click('[aria-label="Threads"]')
  await page.find('p', 'No threads yet.')
})

test('the parts of the element appear after an outage', async (t) => {
  const { page, network } = await openSite(t, '/element')
  await page.click('input[name=user]')
  await page.type(`ann${keys.enter}`)
  await page.find('[aria-label="Attach files"]')
  // The second outage hits only a file that the part imports.
  const parts = [['Threads', /\.js$/, ['p', 'No threads yet.']], ['Emoji', /emoji-(?!picker)/, ['.picker input']]]
  for (const [label, blocks, content] of parts) {
    network.blocks = blocks
    await page.click(`[aria-label="${label}"]`)
    await page.find('p[role=alert]')
    network.blocks = undefined
    await page.find(...content)
  }
})
