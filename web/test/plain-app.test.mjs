// Follows docs/build/plain-app.md in an empty project, and drives its buyer and seller in Chromium.
import assert from 'node:assert/strict'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { parseEnv } from 'node:util'
import { launch } from './browser.mjs'
import { binary, freePort, start } from './madang.mjs'
import { blocks, newProject, run, web } from './package.mjs'
import { bubble, say } from './people.mjs'
import { startProgram } from './program.mjs'
import { shows } from './until.mjs'

const manual = await readFile(join(web, '../docs/build/plain-app.md'), 'utf8')
const faults = []
let project, origin, node, stopShop, browser

before(async () => {
  project = await newProject([])
  const port = await freePort()
  origin = `http://localhost:${port}`
  await run('sh', ['-ec', blocks(manual, 'sh')[1].replace('madang init', `'${binary}' init`).replace('3000', port)], { cwd: project })
  node = await start({ config: join(project, 'madang-local/madang.yaml'), dev: false })

  for (const [, name, code] of manual.matchAll(/Save this as `(.+?)`.*?```\w+\n(.*?)```/gs)) {
    await writeFile(join(project, name), code.replace('listen(3000', `listen(${port}`).replaceAll('http://127.0.0.1:8080', node.url))
  }
  const variables = { ...parseEnv(await readFile(join(project, '.env'), 'utf8')), MADANG_URL: node.url }
  stopShop = await startProgram(['sh', '-c', 'cd "$0" && exec "$1" server.mjs', project, process.execPath], origin, variables)
  browser = await launch()
})
afterEach(() => Promise.all(browser.contexts().map((context) => context.close())))
after(async () => {
  await browser?.close()
  await stopShop?.()
  await node?.stop()
  await rm(project, { recursive: true, force: true })
  assert.deepEqual(faults, [])
})

async function visit(path) {
  const page = await (await browser.newContext({ locale: 'en' })).newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => faults.push(String(error)))
  await page.goto(origin + path)
  return page
}

test('the seller sees the count of unread messages, and replies', async () => {
  const [bea, sam] = [await visit('/as/1'), await visit('/as/2')]
  await bea.getByRole('link', { name: 'Order 17' }).click()
  await say(bea, 'Is it still there?')
  await sam.getByRole('link', { name: 'Inbox 1' }).click()
  await shows(() => sam.title(), 'Chat (1)')

  const row = sam.getByRole('link', { name: 'Is it still there?' })
  assert.equal(await row.getAttribute('href'), '/chat?room=order-17')
  await row.click()
  await say(sam, 'Yes')
  await bubble(bea, 'Yes').waitFor()
  await shows(() => sam.title(), 'Chat (0)')
})

test('the element stops at the ChatError of the page’s library', async () => {
  const page = await visit('/chat')
  await page.getByText('You’ve been logged out.').waitFor()
})

test('the element asks for a token again after a failure of the backend', async () => {
  const page = await visit('/as/1')
  await page.goto('about:blank') // so only the element asks
  let requests = 0
  await page.route('**/chat-token', (route) => ++requests === 1 ? route.fulfill({ status: 503, json: { error: 'restarting' } }) : route.continue())
  await page.goto(`${origin}/chat`)
  await page.getByRole('link', { name: 'Red bike' }).waitFor()
  assert.ok(requests > 1, `${requests} requests`)
})

test('the node of madang init starts without a warning about its configuration', () => {
  assert.doesNotMatch(node.log, /configuration warning/)
})
