// Follows docs/build/issuer.md and docs/build/react.md in an empty Vite project, and drives web/examples/react with two users.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cp, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { ChatError, connect, register } from '@madang/chat'
import { createToken } from '@madang/chat/server'
import { launch } from './browser.mjs'
import { freePort, start, startProduction } from './madang.mjs'
import { blocks, newProject, run, web } from './package.mjs'
import { shows, until } from './until.mjs'

const example = join(web, 'examples/react')
const issuerPage = await readFile(join(web, '../docs/build/issuer.md'), 'utf8')
const reactPage = await readFile(join(web, '../docs/build/react.md'), 'utf8')
const faults = []
let home, project, node, lobbyNode, vite, browser, origin

before(async () => {
  home = await mkdtemp(join(tmpdir(), 'madang-react-'))
  const port = await freePort()
  origin = `http://localhost:${port}`

  await run('sh', ['-ec', blocks(issuerPage, 'sh')[0]], { cwd: home })
  const config = join(home, 'madang.yaml')
  await writeFile(config, blocks(issuerPage, 'yaml')[0].replace('jwt.secret', join(home, 'jwt.secret')).replace('5173', port))
  node = await start({ config, dev: false, set: ['rooms.typing_ttl=1m'] })

  const packages = /npm install \.\.\/madang\/madang-chat-\*\.tgz (.*)/.exec(reactPage)[1].split(' ')
  project = await newProject([...packages, 'jose'], { parent: home })
  await cp(example, project, { recursive: true })
  await save('main.jsx', await readFile(join(example, 'main.jsx'), 'utf8'))
  const set = ['listeners.web.origins=localhost', 'auth.register=open']
  lobbyNode = await startProduction({ users: { ann: 'secret' }, hasLobby: true, set })
  await saveComponents()

  // StrictMode checks only in development, so this is Vite's server and not a build.
  vite = spawn(process.execPath, ['node_modules/vite/bin/vite.js', '--port', port, '--strictPort'], { cwd: project, stdio: ['ignore', 'ignore', 'inherit'] })
  browser = await launch()
  await until(() => fetch(origin).then(({ ok }) => ok, () => false))
})
afterEach(async () => {
  await Promise.all(browser.contexts().map((context) => context.close()))
  assert.deepEqual(faults.splice(0), [])
})
after(async () => {
  await browser?.close()
  if (vite?.kill()) await once(vite, 'exit')
  await node?.stop()
  await lobbyNode?.stop()
  await rm(home, { recursive: true, force: true })
})

const save = (name, code, url = node.url) => writeFile(join(project, name), code.replaceAll('http://127.0.0.1:8080', url))

// saveComponents makes a second page of the code in docs/build/react.md. It must exist when Vite starts and looks for imports.
async function saveComponents() {
  const [lobby, sidebar] = blocks(reactPage, 'jsx')
  await save('lobby.html', blocks(reactPage, 'html')[0])
  await save('sidebar.jsx', sidebar)
  const both = lobby.replace('<Lobby />', '<Lobby /><Sidebar onOpen={(id) => { document.title = id }} />')
  await save('lobby.jsx', `import { Sidebar } from './sidebar.jsx'\n${both}`, lobbyNode.url)
}

async function visit(path) {
  const page = await (await browser.newContext()).newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => faults.push(String(error)))
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.location().url.endsWith('/favicon.ico')) faults.push(message.text())
  })
  await page.goto(origin + path)
  return page
}

const click = (page, name) => page.getByRole('button', { name, exact: true }).click()
const shown = (page, text) => page.getByText(text, { exact: true }).waitFor()

async function say(page, text) {
  await page.getByLabel('Message').fill(text)
  await page.getByLabel('Message').press('Enter')
}

async function issue(user, seconds) {
  return createToken({ secret: await readFile(join(home, 'jwt.secret'), 'utf8'), user, ttl: seconds })
}

test('the example has at most 60 lines', async () => {
  const files = await Promise.all((await readdir(example)).map((name) => readFile(join(example, name), 'utf8')))
  const lines = files.join('').trimEnd().split('\n')
  assert.ok(lines.length <= 60, `${lines.length} lines`)
})

test('two users find each other and chat', async (t) => {
  const [ann, bob] = await Promise.all([visit('/?user=ann'), visit('/?user=bob')])
  await shown(ann, 'Ann Kim (online)')
  await shown(bob, 'Bob Lee (online)')

  await ann.getByLabel('Find a person').fill('lee')
  await click(ann, 'Bob Lee')
  await say(ann, '안녕 <b>Bob</b>')
  await shown(ann, 'Ann Kim: 안녕 <b>Bob</b>')
  await shows(() => ann.getByLabel('Message').inputValue(), '')

  await click(bob, 'Ann Kim (1)')
  await shown(bob, 'Ann Kim: 안녕 <b>Bob</b>')
  await shown(bob, 'Ann Kim (0)')
  await bob.getByLabel('Message').pressSequentially('he')
  await shown(ann, 'Bob Lee is typing.')
  await say(bob, 'hello Ann')
  await shown(ann, 'Bob Lee: hello Ann')
  await ann.getByText('is typing').waitFor({ state: 'detached' })

  // One more page of messages pushes the first ones into the history. Their data is not what the app expects.
  await ann.reload()
  const elsewhere = connect({ url: node.url, login: () => issue('bob', 3600) })
  t.after(() => elsewhere.close())
  await Promise.all(Array.from({ length: 50 }, (_, i) => elsewhere.direct('ann').post({ type: 'order', data: i % 2 ? null : { text: { i } } })))
  await click(ann, 'Bob Lee (50)')
  await click(ann, 'Older messages')
  await shown(ann, 'Ann Kim: 안녕 <b>Bob</b>')
  await shows(() => ann.locator('main p b').count(), 52)
})

test('the components of docs/build/react.md work', async () => {
  await register(lobbyNode.url, { user: 'zoe', name: 'Zoe', password: 'correct horse' })
  const page = await visit('/lobby.html')
  await click(page, 'Say hello')
  await shown(page, 'ann: hello')
  await page.getByLabel('Find a person').fill('zo')
  await click(page, 'Add Zoe')
  await click(page, 'Zoe (pending)')
  await shows(() => page.title(), 'dm~ann~zoe')
})

test('the program of docs/build/issuer.md prints what it says', async () => {
  const [program] = blocks(issuerPage, 'javascript')
  await save('issuer.js', program)
  const { stdout } = await run(process.execPath, [join(project, 'issuer.js')], { cwd: home })
  assert.equal(stdout, [...program.matchAll(/console\.log\(.*\) \/\/ (.*)/g)].map(([, line]) => `${line}\n`).join(''))
})

test('login renews the token of an open connection, and can end the chat', async (t) => {
  const statuses = new Set()
  const tokens = []
  const login = async () => {
    tokens.push(await issue('cat', tokens.length === 0 ? 62 : 3600))
    return tokens.at(-1)
  }
  const chat = connect({ url: node.url, login })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  chat.on('change', () => statuses.add(chat.status))
  await until(async () => (await chat.call('whoami')).expires_at > tokens[0].expires_at)
  assert.equal(tokens.length, 2)
  assert.ok(!statuses.has('offline'))

  const ended = connect({ url: node.url, login: () => Promise.reject(new ChatError('unauthenticated', 'Log in again.')) })
  await until(() => ended.status === 'logged-out', ended)
})

test('the node refuses an origin that is not listed, and logs it', async () => {
  const ask = (from) => fetch(`${node.url}/api/v1/health`, { headers: { Origin: from } })
  assert.equal((await ask(origin)).headers.get('Access-Control-Allow-Origin'), origin)
  assert.equal((await ask('http://localhost:1')).headers.get('Access-Control-Allow-Origin'), null)
  await until(() => node.log.includes('http://localhost:1'))
})
