// Follows docs/build/app.md in an empty directory, builds the shop for production, and drives its users in Chromium.
// MADANG_SCREENSHOTS names a directory for pictures of the pages.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, afterEach, before, describe, test } from 'node:test'
import { launch } from '../browser.mjs'
import { addAppKey, addKey, createNamespace, importOrder } from '../imported.mjs'
import { binary, freePort } from '../madang.mjs'
import { serve, setUp } from '../marketplace-page.mjs'
import { run, web } from '../package.mjs'
import { shows, until } from '../until.mjs'

const children = []
const faults = []
const mails = []
const env = { ...process.env, PATH: `${dirname(binary)}:${process.env.PATH}`, NEXT_TELEMETRY_DISABLED: '1' }
const [port, nodePort, mqttPort, opsPort, mailPort] = await Promise.all(Array.from({ length: 5 }, freePort))
const origin = `http://localhost:${port}`
let home, shop, browser, mailServer

before(async () => {
  home = await mkdtemp(join(tmpdir(), 'madang-marketplace-'))
  shop = join(home, 'shop')
  await mkdir(join(home, 'madang'))
  await symlink(join(web, '../examples'), join(home, 'madang/examples'))
  await run('npm', ['pack', '--ignore-scripts', '--pack-destination', join(home, 'madang')], { cwd: join(web, 'client') })

  await run('sh', ['-ec', setUp.replaceAll(':3000', `:${port}`)], { cwd: home, env })
  await edit('.env.local', (text) => `${text.replace(':8080', `:${nodePort}`)}SMTP_URL=smtp://127.0.0.1:${mailPort}\n`)
  await edit('madang-local/madang.yaml', (text) => text.replace(/^( +)events:.*/m, '$&\n$1unread_after: 2s'))
  await edit('lib/shop.ts', (text) => text.replace("'u4'", "'auth0|64f1c2'").replace("'u17'", "'ann@example.com'"))
  await edit('app/api/chat-token/route.ts', (text) => text.replace('user: user.id', '$&, namespace: process.env.TENANT'))
  await run('npm', ['run', 'build'], { cwd: shop, env }) // before the node runs, as on a build server

  mailServer = createServer(receiveMail).listen(mailPort, '127.0.0.1')
  browser = await launch()
})
after(async () => {
  await browser?.close()
  mailServer?.close()
  await rm(home, { recursive: true, force: true })
})

// openShop starts a node without data, and the shop. Without a namespace, the shop uses the variables of madang init.
async function openShop(namespace) {
  const [url, dir] = [`http://127.0.0.1:${nodePort}`, join(shop, 'madang-local')]
  const key = await addKey(dir, 'operator', 'admin,namespaces', '*')
  const tenant = namespace && { TENANT: namespace, MADANG_KEY: await addAppKey(dir, namespace) }
  if (namespace) await edit('madang-local/madang.yaml', (text) => text.replace('namespaces: [chat]', `namespaces: [${namespace}]`))
  const binds = { web: nodePort, mqtt: mqttPort, ops: opsPort }
  const settings = Object.entries(binds).flatMap(([name, at]) => ['--set', `listeners.${name}.bind=127.0.0.1:${at}`])
  const [program, ...args] = serve.split('\n')[0].split(' ')
  args.push('--data-dir', await mkdtemp(join(home, 'data-')), '--set', 'log.level=error')
  const options = { cwd: shop, env: { ...env, ...tenant }, stdio: ['ignore', 'ignore', 'inherit'] }
  children.push(spawn(program, [...args, ...settings], { ...options, env }))
  children.push(spawn(process.execPath, ['node_modules/next/dist/bin/next', 'start', '-H', '127.0.0.1', '-p', port], options))
  for (const at of [`http://127.0.0.1:${opsPort}/readyz`, origin]) await until(() => fetch(at).then(({ ok }) => ok, () => false))
  if (namespace) await createNamespace({ url, key, namespace })

  // The red bike's conversation with Bea comes from another chat service. The shop creates the other rooms.
  await importOrder({ url, key, namespace, room: 'order-1', buyer: 'ann@example.com', seller: 'auth0|64f1c2', read: 3 })
}

async function closeShop() {
  for (const child of children.splice(0)) if (child.kill('SIGKILL')) await once(child, 'exit')
  mails.length = 0
}

async function edit(name, change) {
  await writeFile(join(shop, name), change(await readFile(join(shop, name), 'utf8')))
}

// receiveMail speaks as much SMTP as a sender needs.
function receiveMail(socket) {
  let mail
  socket.on('error', () => {}).write('220 ready\r\n')
  createInterface(socket).on('line', (line) => {
    if (mail === undefined) {
      if (line === 'DATA') mail = ''
      socket.write(line === 'DATA' ? '354 go on\r\n' : '250 ok\r\n')
    } else if (line === '.') {
      mails.push(mail)
      mail = undefined
      socket.write('250 ok\r\n')
    } else {
      mail += `${line}\n`
    }
  })
}

async function logIn(name, width = 1280) {
  const page = await (await browser.newContext({ viewport: { width, height: 720 } })).newPage()
  page.setDefaultTimeout(60_000)
  page.on('pageerror', (error) => faults.push(String(error)))
  page.on('console', (message) => {
    if (message.type() === 'error' && !message.location().url.endsWith('/favicon.ico')) faults.push(message.text())
  })
  await page.goto(origin)
  await page.getByRole('button', { name, exact: true }).click()
  await page.getByRole('heading', { name: 'Your orders' }).waitFor()
  return page
}

const follow = (page, name) => page.getByRole('link', { name }).click()
const message = (page, text) => page.getByRole('article').filter({ hasText: text })
const badge = async (page) => (await page.getByRole('link', { name: 'Inbox' }).innerText()).replace(/\D/g, '')
const row = (page, ...texts) => texts.reduce((rows, hasText) => rows.filter({ hasText }), page.locator('.chat').getByRole('listitem'))

async function say(page, text) {
  await page.getByRole('textbox', { name: /^Message/ }).fill(text)
  await page.keyboard.press('Enter')
  await message(page, text).waitFor()
}

async function look(page, name) {
  const overflow = await page.evaluate(() => document.documentElement.scrollWidth - window.innerWidth)
  assert.ok(overflow <= 0, `${name} is ${overflow} px too wide`)
  if (process.env.MADANG_SCREENSHOTS) await page.screenshot({ path: join(process.env.MADANG_SCREENSHOTS, `${name}.png`) })
}

describe('in the default namespace', () => defineTests())
describe('in a second namespace', () => defineTests('bikes'))

function defineTests(namespace) {
  before(() => openShop(namespace))
  after(closeShop)
  afterEach(async () => {
    await Promise.all(browser.contexts().map((context) => context.close()))
    assert.deepEqual(faults.splice(0), [])
  })

  test('two buyers ask, the seller is reminded and answers, and the shop confirms a payment', async () => {
    const [bea, kim, sam] = await Promise.all([logIn('Bea', 360), logIn('Kim'), logIn('Sam')])
    await follow(bea, 'Helmet')
    await bea.getByText('Any questions?').waitFor()
    await bea.goBack()
    await follow(bea, 'Red bike')
    await message(bea, 'Two years.').waitFor()
    await say(bea, 'Does it have lights?')

    // The seller has a tab open, and reads nothing.
    await shows(() => badge(sam), '1')
    await until(() => mails.length > 0)
    assert.match(mails[0], /^To: sam@example.com$[^]*^Red bike: 1 unread$/m)
    await follow(kim, 'Red bike')
    await say(kim, 'Is it still there?')
    await shows(() => badge(sam), '2')

    await follow(sam, 'Inbox')
    await row(sam, 'Kim', 'Red bike', 'Is it still there?').waitFor()
    await row(sam, 'Bea', 'Red bike').click()
    await sam.waitForURL('**/inbox?room=order-1')
    await say(sam, 'Yes, front and back.')
    await shows(() => badge(sam), '1')
    await message(bea, 'Yes, front and back.').waitFor()

    await bea.getByRole('button', { name: 'Pay' }).click()
    await bea.getByRole('button', { name: 'Pay' }).waitFor({ state: 'detached' })
    for (const page of [bea, sam]) await message(page, 'Paid').waitFor()
    await bea.locator('input[type=file]').setInputFiles({ name: 'receipt.txt', mimeType: 'text/plain', buffer: Buffer.from('120 euros') })
    await say(bea, 'My receipt')
    const [download] = await Promise.all([sam.waitForEvent('download'), sam.getByRole('link', { name: /receipt\.txt/ }).click()])
    assert.equal(await readFile(await download.path(), 'utf8'), '120 euros')
    await look(bea, 'order-360')
    await look(sam, 'inbox-1280')
    await look(kim, 'order-1280')

    await sam.reload()
    await message(sam, 'Paid').waitFor()
    await sam.setViewportSize({ width: 360, height: 720 })
    await sam.goBack()
    await row(sam, 'Bea', 'Helmet').waitFor()
    await look(sam, 'inbox-360')
  })

  test('a conversation that the user has left marks nothing as read', async () => {
    const [bea, sam] = await Promise.all([logIn('Bea'), logIn('Sam')])
    await follow(bea, 'Helmet')
    await say(bea, 'Which size is it?')
    await follow(bea, 'Marketplace') // Next.js keeps the last pages mounted, and hides them
    await bea.getByRole('heading', { name: 'Your orders' }).waitFor()
    const before = Number(await badge(bea))
    await follow(sam, 'Helmet')
    await say(sam, 'Medium.')
    await until(() => mails.some((mail) => /^To: bea@[^]*^Helmet: 1 unread$/m.test(mail)))
    assert.equal(Number(await badge(bea)), before + 1)
    await bea.goBack()
    await message(bea, 'Medium.').waitFor()
    await shows(async () => Number(await badge(bea)), before)
  })

  test('the next user of a browser sees only their own conversations', async () => {
    const page = await logIn('Bea')
    await follow(page, 'Inbox')
    await row(page, 'Helmet').waitFor()
    await page.getByRole('button', { name: 'Log out' }).click()
    await page.getByRole('button', { name: 'Kim', exact: true }).click()
    await follow(page, 'Inbox')
    await row(page, 'Is it still there?').waitFor()
    assert.equal(await row(page).count(), 1)
  })

  test('the server renders the shop, and refuses an event without a signature', async () => {
    assert.match(await (await fetch(origin, { headers: { Cookie: 'user=ann%40example.com' } })).text(), /<h1>Your orders<\/h1>/)
    assert.equal((await fetch(`${origin}/api/chat-token`)).status, 401)
    const body = JSON.stringify({ type: 'user.unread', data: { user: 'u18', rooms: [{ name: 'Forged', unread: 1 }] } })
    assert.equal((await fetch(`${origin}/api/madang`, { method: 'POST', body })).status, 500)
    assert.deepEqual(mails.filter((mail) => mail.includes('Forged')), [])
  })
}
