// Follows "A messenger in 100 lines" of docs/build/clients.md, and drives its users in Chromium.
import assert from 'node:assert/strict'
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { test } from 'node:test'
import { launch } from './browser.mjs'
import { fillRoom, numbered } from './chats.mjs'
import { freePort, startProduction } from './madang.mjs'
import { blocks, run, web } from './package.mjs'
import { checkAccess } from './people.mjs'
import { startProgram } from './program.mjs'
import { startProxy } from './proxy.mjs'
import { shows } from './until.mjs'

// serve runs the commands of the page in a copy of the example, whose script connects to a URL. It returns the origin.
async function serve(t, url) {
  const clone = await mkdtemp(join(tmpdir(), 'madang-messenger-'))
  t.after(() => rm(clone, { recursive: true, force: true }))
  const example = join(clone, 'examples/messenger')
  await cp(join(web, '../examples/messenger'), example, { recursive: true, filter: (path) => basename(path) !== 'node_modules' })
  const script = await readFile(join(example, 'messenger.js'), 'utf8')
  assert.ok(script.split('\n').length <= 101, 'the script has more than 100 lines')
  await writeFile(join(example, 'messenger.js'), script.replace('127.0.0.1:8080', new URL(url).host))

  const port = await freePort()
  const [install, server] = blocks(await readFile(join(web, '../docs/build/clients.md'), 'utf8'), 'sh')[0].trim().split('\n')
  await run('sh', ['-ec', `${install} --prefer-offline --no-audit --no-fund`], { cwd: clone })
  const origin = `http://127.0.0.1:${port}`
  t.after(await startProgram(['sh', '-c', `cd "$0" && exec ${server.replace('3000', port)}`, clone], origin))
  return origin
}

async function submit(page, label, text) {
  await page.getByLabel(label, { exact: true }).fill(text)
  await page.keyboard.press('Enter')
}

const lines = (page) => () => page.locator('#messages p').allTextContents()

test('the messenger of the manual works through an offline period and a restart of its node', async (t) => {
  const set = ['auth.guest=read', 'listeners.web.origins=localhost']
  const node = await startProduction({ users: { ann: 'x', bob: 'x', cat: 'x' }, hasLobby: true, set })
  t.after(() => node.stop())
  const link = await startProxy(t, node)
  const [direct, far, browser] = await Promise.all([serve(t, node.url), serve(t, link.url), launch()])
  t.after(() => browser.close())
  const faults = []
  async function enter(origin, user) {
    const page = await (await browser.newContext()).newPage()
    page.on('pageerror', (error) => faults.push(String(error)))
    await page.goto(origin)
    await page.getByLabel('User', { exact: true }).fill(user)
    await page.getByLabel('Password').fill(user && 'x')
    await page.getByRole('button', { name: 'Enter' }).click()
    await page.locator('#present').getByText('here').waitFor()
    return page
  }
  const list = (page) => async () => (await page.locator('#rooms button').allTextContents()).sort()

  const [ann, bob] = [await enter(direct, 'ann'), await enter(far, 'bob')]
  await ann.getByText('2 here').waitFor()
  await ann.getByLabel('Message', { exact: true }).fill('h')
  await bob.getByText('ann typing…').waitFor()
  await submit(ann, 'Message', '<b>hello</b>')
  const said = ['ann: <b>hello</b>']
  await shows(lines(bob), said)
  const guest = await enter(direct, '')
  await shows(lines(guest), said)
  await submit(guest, 'Message', 'may I?')
  await guest.getByRole('status').getByText(/Guests/).waitFor()

  await submit(ann, 'Room or @user', '@bob')
  await submit(ann, 'Message', 'psst')
  await shows(list(bob), ['lobby', '● ann (1)'])
  await bob.getByRole('button', { name: 'ann' }).click()
  await shows(lines(bob), ['ann: psst'])
  await shows(list(bob), ['lobby', '● ann'])
  await shows(list(ann), ['lobby', '● bob'])
  for (const page of [ann, bob]) await page.getByRole('button', { name: 'lobby' }).click()
  await shows(lines(bob), said)
  await checkAccess(bob)

  // Bob misses more than a page of history, so only his session can bring all of it.
  link.switchOff()
  await bob.getByRole('status').getByText('Offline').waitFor()
  await submit(bob, 'Message', 'from the tunnel')
  const news = numbered(60)
  await fillRoom(node, 'cat', 'lobby', news)
  said.push(...news.map((text) => `cat: ${text}`))
  await node.kill()
  await node.run()
  link.switchOn()
  said.push('bob: from the tunnel')
  for (const page of [ann, bob]) await shows(lines(page), said)
  await submit(ann, 'Message', 'welcome back')
  for (const page of [bob, guest]) await page.getByText('ann: welcome back').waitFor()
  await shows(list(bob), ['lobby', '● ann'])
  assert.deepEqual(faults, [])
})

// enterSlowly returns Ann's page behind a proxy, with the CPU slowed six times. The lobby has a message.
async function enterSlowly(t) {
  const node = await startProduction({ users: { ann: 'x', bob: 'x' }, hasLobby: true, set: ['listeners.web.origins=localhost'] })
  t.after(() => node.stop())
  await fillRoom(node, 'bob', 'lobby', ['hello'])
  const link = await startProxy(t, node)
  const [origin, browser] = await Promise.all([serve(t, link.url), launch()])
  t.after(() => browser.close())
  const page = await browser.newPage()
  await (await page.context().newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate: 6 })
  await page.goto(origin)
  await page.getByLabel('Password').fill('x')
  await submit(page, 'User', 'ann')
  await shows(lines(page), ['bob: hello'])
  return { page, link }
}

test('the messenger refuses an invalid room name, and its other rooms still work', async (t) => {
  const { page } = await enterSlowly(t)
  const hint = page.getByRole('status').getByText('Not a valid room name.')
  const said = ['bob: hello']
  for (const name of ['#general', 'Team Chat', 'a/b', '+', '@', '@b ob', 'x'.repeat(129)]) {
    await submit(page, 'Room or @user', name)
    await hint.waitFor()
    assert.equal(await page.getByRole('heading').textContent(), 'lobby')
    await submit(page, 'Message', name)
    said.push(`ann: ${name}`)
    await shows(lines(page), said)
    await page.getByRole('button', { name: 'lobby' }).click()
    await hint.waitFor({ state: 'hidden' })
  }
  await submit(page, 'Room or @user', '@auth0|64f1c2')
  await page.getByRole('heading', { name: 'dm~ann~auth0|64f1c2' }).waitFor()
  await submit(page, 'Room or @user', '#general')
  await checkAccess(page)
})

test('without a room, the messenger shows why a message was refused', async (t) => {
  const node = await startProduction({ users: { ann: 'x' }, set: ['listeners.web.origins=localhost'] })
  t.after(() => node.stop())
  const [origin, browser] = await Promise.all([serve(t, node.url), launch()])
  t.after(() => browser.close())
  const page = await browser.newPage()
  await page.goto(origin)
  await page.getByLabel('User', { exact: true }).fill('ann')
  await page.getByLabel('Password').fill('x')
  await page.getByRole('button', { name: 'Enter' }).click()
  await page.getByLabel('Message', { exact: true }).fill('is anybody here')
  await page.keyboard.press('Enter')
  await page.getByRole('status').getByText('Room "lobby" does not exist.').waitFor()
})

test('while offline, the messenger shows nothing of the last room under a new title', async (t) => {
  const { page, link } = await enterSlowly(t)
  await page.getByText('1 here').waitFor()
  link.switchOff()
  await page.getByRole('status').getByText('Offline').waitFor()
  await submit(page, 'Room or @user', '@bob')
  await page.getByRole('heading', { name: 'dm~ann~bob' }).waitFor()
  assert.deepEqual([await lines(page)(), await page.locator('#present').textContent()], [[], ''])
  await submit(page, 'Message', 'psst')
  link.switchOn()
  await shows(lines(page), ['ann: psst'])
})
