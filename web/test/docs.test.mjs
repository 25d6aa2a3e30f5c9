// Opens the pages of docs/build/browser.md as a reader would save them, and runs the examples of docs/build/library.md.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { after, afterEach, before, test } from 'node:test'
import { promisify } from 'node:util'
import { launch } from './browser.mjs'
import { forPages, startProduction } from './madang.mjs'
import { shows } from './until.mjs'

const guide = await readFile(new URL('../../docs/build/browser.md', import.meta.url), 'utf8')
const blocks = (language) => [...guide.matchAll(new RegExp(`\`\`\`${language}\n(.*?)\`\`\``, 'gs'))].map((m) => m[1])
const [readPage, writePage, line] = blocks('html')
const [script] = blocks('javascript')

const users = { ann: 'x', bob: 'x', cat: 'x' }

let node, browser, site, saved
before(async () => {
  const set = [...forPages, 'auth.guest=read', 'rooms.typing_ttl=1m']
  ;[node, browser] = await Promise.all([startProduction({ users, hasLobby: true, set }), launch()])
  site = createServer((_, answer) => answer.setHeader('Content-Type', 'text/html; charset=utf-8').end(saved)).listen(0, '127.0.0.1')
  await once(site, 'listening')
})
afterEach(() => Promise.all(browser.contexts().map((context) => context.close())))
after(async () => {
  await browser?.close()
  site?.close()
  await node?.stop()
})

// open shows a page as one user would see it. The page asks for a name with a dialog. page.alerts lists its alerts.
async function open(text, name, url = node.url) {
  saved = text.replaceAll('http://127.0.0.1:8080', url)
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60_000)
  page.alerts = []
  page.on('dialog', (dialog) => {
    if (dialog.type() === 'alert') page.alerts.push(dialog.message())
    return dialog.accept(name)
  })
  page.on('pageerror', (error) => assert.fail(String(error)))
  await page.goto(`http://127.0.0.1:${site.address().port}/`)
  return page
}

async function say(page, text) {
  await page.locator('input').fill(text)
  await page.locator('input').press('Enter')
}

test('two people write, and a guest reads', async () => {
  const ann = await open(writePage, 'ann')
  await say(ann, '안녕 <b>all</b>')
  await ann.getByText('ann: 안녕 <b>all</b>').waitFor()
  const guest = await open(readPage)
  await guest.getByText('ann: 안녕 <b>all</b>').waitFor()
  const bob = await open(writePage, 'bob')
  await say(bob, 'hello ann')
  for (const page of [ann, guest]) await page.getByText('bob: hello ann').waitFor()
})

test('a message that was written while the node was down arrives once', async () => {
  const ann = await open(writePage, 'ann')
  await say(ann, 'before')
  await ann.getByText('ann: before', { exact: true }).waitFor()
  await node.kill()
  await say(ann, 'while it was down')
  await ann.getByText('while it was down …').waitFor()
  await node.run()
  await ann.getByText('ann: while it was down', { exact: true }).waitFor()
  assert.equal(await ann.getByText('while it was down').count(), 1)
})

test('the page shows who types', async () => {
  const page = writePage.replace('<form', `${line}<form`).replace('</script>', `${script}</script>`)
  const [ann, bob] = [await open(page, 'ann'), await open(page, 'bob')]
  await ann.getByText('2 online').waitFor()
  await bob.locator('input').pressSequentially('he')
  await ann.getByText('bob …').waitFor()
})

test('the pages show why a node refuses a guest, a login, a room or a message', async (t) => {
  const bare = await startProduction({ users: { ann: 'x' }, set: forPages })
  t.after(() => bare.stop())
  const guest = await open(readPage, '', bare.url)
  await shows(() => guest.alerts.map((text) => text.includes('guests')), [true])
  const stranger = await open(writePage, 'eve', bare.url)
  await shows(() => stranger.alerts, ['Unknown user or wrong password.'])
  const ann = await open(writePage, 'ann', bare.url)
  await shows(() => ann.alerts, ['There is no room "lobby".'])
  await say(ann, 'hello')
  await ann.getByText('ann: hello Room "lobby" does not exist.').waitFor()
})

// Each comment after console.log is a line that the program prints.
test('the examples of the library print what they say', async (t) => {
  const own = await startProduction({ users, set: ['files.enabled=true'] })
  t.after(() => own.stop())
  const manual = await readFile(new URL('../../docs/build/library.md', import.meta.url), 'utf8')
  const program = [...manual.matchAll(/```javascript\n(.*?)```/gs)].map(([, code]) => code).join('').replaceAll('http://127.0.0.1:8080', own.url)
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', program], { cwd: new URL('..', import.meta.url) })
  assert.deepEqual(stdout.trim().split('\n'), [...program.matchAll(/console\.log\(.*\/\/ (.*)/g)].map(([, printed]) => printed))
})
