import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { act, button, call, link, logIn, openConsoles, post } from './admin.mjs'
import { binary, start, startCluster } from './madang.mjs'
import { checkAccess } from './people.mjs'
import { shows, until } from './until.mjs'

const markup = '<img src=x onerror=alert(1)><b>bold</b>'

let node
let browser
before(async () => { [node, browser] = await Promise.all([start(), openConsoles()]) })
after(() => Promise.all([node.stop(), browser.close()]))

async function scratch(t) {
  const dir = await mkdtemp(join(tmpdir(), 'madang-console-'))
  t.after(() => rm(dir, { recursive: true }))
  return dir
}

test('a browser downloads at most 62 kB for the console in each language, and no MQTT.js', async () => {
  const dist = new URL('../dist/console/', import.meta.url)
  const names = (await readdir(dist)).filter((name) => !name.endsWith('.br'))
  const read = (name) => readFile(new URL(name, dist))
  const files = await Promise.all(names.map(read))
  const sent = await Promise.all(names.map((name, i) => read(`${name}.br`).catch(() => gzipSync(files[i], { level: 9 }))))
  for (const unused of ['en.js', 'ko.js']) {
    const size = sent.reduce((sum, { length }, i) => names[i] === unused ? sum : sum + length, 0)
    assert.ok(size > 10_000 && size <= 62_000, `${size} bytes without ${unused}`)
  }
  assert.ok(!files.some((file) => /WebSocket|\.\.\/lib\//.test(file)))
})

test('only an admin gets in, and stays until the login ends', async (t) => {
  const page = await browser.visit(t, `${node.url}/console/#/webhooks`)
  await logIn(page, 'ann')
  await page.getByText('ann is not an admin.').waitFor()
  await checkAccess(page)
  await logIn(page, 'admin')
  await page.getByText('No webhooks').waitFor()
  await page.reload()
  await page.getByText('No webhooks').waitFor()
  await button(page, '한국어').click()
  await page.getByText('웹훅이 없습니다').waitFor()
  await button(page, 'English').click()

  const ended = page.waitForResponse('**/auth/logout')
  await button(page, 'Log out').click()
  const token = (await ended).request().headers().authorization.replace('Bearer ', '')
  await button(page, 'Use a token instead').click()
  await logIn(page, token)
  await page.getByText('The node did not accept this token.').waitFor()
})

test('the status shows the newest checked and the newest proved moment of the backup', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-backup-'))
  const own = await start({ set: [`backup.url=${dir}`] })
  t.after(async () => {
    await own.stop()
    await rm(dir, { recursive: true })
  })
  const page = await browser.enter(t, own, '#/')
  await page.getByText('Checked up to').waitFor({ timeout: 90_000 }) // the leader commits it once a minute
  await page.getByText('All changes up to').waitFor()
  await page.getByText('Proved to restore: never').waitFor()
  await page.getByText('madang verify --config FILE --at latest').waitFor()
  await checkAccess(page)
  await button(page, '한국어').click()
  await page.getByText('복원이 검증된 시점: 없음').waitFor()
  await button(page, 'English').click()

  const { stdout } = await promisify(execFile)(binary, ['verify', dir])
  await own.kill('SIGTERM') // a new leader looks for proofs at once
  await own.run()
  await page.getByText(/^Proved to restore: .*\d/).waitFor({ timeout: 90_000 })
  assert.equal(await page.getByText('madang verify --config FILE').count(), 0)
  const { backup } = await call(own, 'admin', 'GET', '/cluster')
  assert.equal(backup.verified_moment, Date.parse(/^moment (.+)$/m.exec(stdout)[1]))
  await page.getByText('Checked up to').waitFor()
  await page.setViewportSize({ width: 360, height: 740 })
  await checkAccess(page)
  await button(page, '한국어').click()
  await page.getByText(/^복원이 검증된 시점: .*\d/).waitFor()
})

test('an admin moderates a room, whose names and texts stay text', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'hall', kind: 'public', name: markup, members: ['bob'] })
  await post(node, 'bob', 'hall', markup)
  const page = await browser.enter(t, node, '#/rooms/hall', { viewport: { width: 360, height: 740 }, colorScheme: 'dark' })
  await page.locator('.text').getByText(markup).waitFor()
  await page.locator('.head').getByText(markup).waitFor()
  assert.equal(await page.locator('main img').count(), 0)
  await checkAccess(page)
  const refusal = async () => (await post(node, 'bob', 'hall', 'again')).code

  await button(page, 'Freeze').click()
  await button(page, 'Cancel').click()
  await act(page, 'Delete')
  await page.getByText('This message was deleted.').waitFor()
  await act(page, 'Freeze')
  assert.equal(await refusal(), 'room_frozen')
  await act(page, 'Unfreeze')

  await link(page, 'Members').click()
  const bob = page.locator('tr', { hasText: 'bob' })
  await act(page, 'Mute', bob)
  assert.equal(await refusal(), 'muted')
  await act(page, 'Unmute', bob)
  await act(page, 'Ban', bob)
  assert.equal(await refusal(), 'banned')
  await link(page, 'Banned').click()
  await act(page, 'Unban')
  await page.getByText('Nobody is banned').waitFor()

  await button(page, 'Slow mode').click()
  await page.locator('dialog select').selectOption('30')
  await button(page, 'Save').click()
  await page.getByText('Slow mode: 30 sec').waitFor()
  await link(page, 'Audit').click()
  await page.getByText('Set slow mode').waitFor()
  await shows(() => page.getByText('Froze the room', { exact: true }).count(), 1)

  await button(page, 'Delete room').click()
  await page.locator('dialog [type=submit]:disabled').waitFor()
  await page.locator('dialog input').fill('hall')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'Rooms' }).waitFor()
  assert.equal((await call(node, 'ann', 'GET', '/rooms/hall')).code, 'not_found')
})

test('an admin resolves reports in each way', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'market', kind: 'public' })
  for (const user of ['dismissed', 'deleted', 'muted', 'banned']) {
    const { seq } = await post(node, `is-${user}`, 'market', `to be ${user}`)
    await call(node, 'ann', 'POST', `/rooms/market/messages/${seq}/report`, { reason: 'spam', text: markup })
  }
  const page = await browser.enter(t, node, '#/reports')
  const report = (user) => page.locator('article', { hasText: `to be ${user}` })
  await report('muted').getByText(markup).waitFor()
  await button(report('muted'), 'Show context').click()
  await page.locator('.context').getByText('to be banned').waitFor()
  await checkAccess(page)
  await button(page, 'Hide context').click()

  for (const [name, user] of Object.entries({ Dismiss: 'dismissed', Delete: 'deleted', Mute: 'muted', Ban: 'banned' })) await act(page, name, report(user))
  await page.getByText('No open reports').waitFor()
  assert.equal((await post(node, 'is-muted', 'market', 'again')).code, 'muted')
  assert.equal((await post(node, 'is-banned', 'market', 'again')).code, 'banned')
  await link(page, 'Resolved').click()
  for (const outcome of ['Dismissed', 'Message deleted', 'Writer muted', 'Writer banned']) await page.getByText(outcome, { exact: true }).waitFor()
  assert.equal(await button(report('deleted'), 'Delete').count(), 0)
  await act(page, 'Delete', report('banned'))
  const { messages } = await call(node, 'ann', 'GET', '/rooms/market/messages')
  assert.deepEqual(messages.map(({ data }) => data?.text).filter((text) => text?.startsWith('to be')), ['to be dismissed', 'to be muted'])
})

test('Enter opens the user who matches, and an unknown id has no actions', async (t) => {
  for (const [user, name] of [['mia', 'Mia Kim'], ['sam1', 'Sam'], ['sam2', 'Sam']]) await call(node, 'admin', 'POST', '/users', { user, name })
  const page = await browser.enter(t, node)
  const enter = async (text) => {
    await link(page.locator('.screens'), 'Users').click()
    await page.getByRole('searchbox').fill(text)
    await page.keyboard.press('Enter')
  }
  for (const text of ['Mia', 'mia kim']) {
    await enter(text)
    await page.waitForURL(/#\/users\/mia$/)
  }
  await enter('Sam')
  await page.waitForURL(/#\/users\?q=Sam$/)
  await link(page, 'sam2').waitFor()
  for (const text of ['Mia Lee', 'Mya']) {
    await enter(text)
    await page.getByText('No such user').waitFor()
    assert.equal(await page.locator('.head button').count(), 0)
  }
  await link(page, 'Use this id anyway').click()
  await button(page, 'Disable').waitFor()
})

test('a question warns of losing the own account or a support desk', async (t) => {
  const page = await browser.visit(t, `${node.url}/console/#/users/admin`)
  await logIn(page, 'shop/admin')
  await button(page, 'Disable').click()
  await page.getByText('This is your own account.').waitFor()
  await page.evaluate(() => { window.location.hash = '#/rooms/desk' })
  await button(page, 'Delete room').click()
  await page.getByText('The support desk loses').waitFor()
})

test('an admin finds, disables and logs out a user', async (t) => {
  await call(node, 'admin', 'POST', '/users', { user: 'cat', name: markup })
  await call(node, 'cat', 'PUT', '/me/devices/phone/push', { provider: 'other', token: 'abc' })
  const page = await browser.enter(t, node, '#/users')
  await page.getByRole('searchbox').fill('ca')
  await link(page, 'cat').click()
  await page.locator('.head').getByText(markup).waitFor()
  await act(page, 'Remove')
  await page.getByText('No devices').waitFor()
  await until(() => page.evaluate(() => document.activeElement.matches('main *')))
  await act(page, 'Log out everywhere')
  await act(page, 'Disable')
  assert.equal((await call(node, 'admin', 'GET', '/users/cat')).disabled, true)
  await act(page, 'Enable')
  await button(page, 'Disable').waitFor()
})

test('the console polls every 5 s while it is visible, and marks stale figures', async (t) => {
  const page = await browser.visit(t, 'about:blank')
  await page.clock.install()
  await page.addInitScript(() => {
    const send = window.fetch
    window.polls = 0
    window.fetch = (address, options) => {
      if (address.endsWith('/webhooks')) window.polls++
      return send(address, options)
    }
  })
  await page.goto(`${node.url}/console/#/webhooks`)
  await logIn(page, 'admin')
  await page.getByText('No webhooks').waitFor()
  const setHidden = async (value) => {
    await page.evaluate((hidden) => {
      Object.defineProperty(document, 'hidden', { value: hidden, configurable: true })
      document.dispatchEvent(new window.Event('visibilitychange'))
    }, value)
    return page.evaluate(() => window.polls) // in a later task, since a request first awaits its token
  }
  const polls = await setHidden(true)
  await page.clock.runFor(60_000)
  assert.equal(await page.evaluate(() => window.polls), polls)

  await page.route('**/webhooks', (route) => route.abort())
  assert.equal(await setHidden(false), polls + 1)
  await page.getByText('These figures are from').waitFor()
  await page.unroute('**/webhooks')
  await page.clock.runFor(5000)
  await page.locator('.stale').waitFor({ state: 'detached' })
})

test('an admin sends dead letters again', async (t) => {
  let status = 500
  let accepted = 0
  const receiver = createServer((_, answer) => {
    if (status === 200) accepted++
    answer.writeHead(status).end()
  })
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  t.after(() => receiver.close())
  const dir = await scratch(t)
  await writeFile(join(dir, 'secret'), `whsec_${'A'.repeat(43)}=`, { mode: 0o600 })
  const hook = { name: 'crm', url: `http://127.0.0.1:${receiver.address().port}`, secret_file: join(dir, 'secret'), allow_private: true }
  await writeFile(join(dir, 'madang.yaml'), JSON.stringify({ webhooks: [{ ...hook, events: ['message.created'], retries: ['1s'] }] }))
  const own = await start({ config: join(dir, 'madang.yaml') })
  t.after(() => own.stop())
  const state = async () => (await call(own, 'admin', 'GET', '/webhooks')).webhooks[0]
  await until(state)
  await post(own, 'ann', 'lobby', 'hello')
  await until(async () => (await state()).dead === 1)

  const page = await browser.enter(t, own, '#/webhooks')
  await button(page, 'Retry').waitFor()
  await checkAccess(page)
  status = 200
  await act(page, 'Retry all')
  await until(() => accepted > 0)
})

test('Status drains and transfers, and works without a majority', async (t) => {
  const nodes = await startCluster(3)
  t.after(() => Promise.all(nodes.map((each) => each.stop())))
  const page = await browser.enter(t, nodes[0])
  const { leader } = await call(nodes[0], 'admin', 'GET', '/cluster')
  await act(page, 'Drain', page.locator('tr', { hasText: leader === 'n2' ? 'n3' : 'n2' })) // a drained leader would hand over by itself
  await act(page, 'End drain')
  const row = page.locator('tr', { hasText: leader === 'n1' ? 'n3' : 'n1' })
  await act(page, 'Make leader', row)
  await row.getByText('Leader', { exact: true }).waitFor()

  await Promise.all(nodes.slice(1).map((each) => each.kill()))
  await until(async () => (await call(nodes[0], 'admin', 'GET', '/cluster')).leader === '')
  const later = await browser.enter(t, nodes[0])
  await later.getByText('The cluster has no leader, so nothing can be written.').waitFor()
  await later.locator('.charts-section .loaded').waitFor()
  await checkAccess(later)
})

test('the status page asks for the ops token, and has no actions', async (t) => {
  const file = join(await scratch(t), 'token')
  const token = 'e'.repeat(64)
  await writeFile(file, token, { mode: 0o600 })
  const own = await start({ set: [`listeners.ops.token_file=${file}`, 'listeners.web.pages=false'] })
  t.after(() => own.stop())
  assert.equal((await fetch(`${own.ops}/cluster`)).status, 401)
  assert.equal((await fetch(`${own.ops}/console.js`)).status, 401)

  const page = await browser.visit(t, own.ops)
  await logIn(page, 'wrong')
  await page.getByText('The node did not accept this token.').waitFor()
  await logIn(page, token)
  await page.getByText('Leader', { exact: true }).waitFor()
  assert.equal(await page.locator('main button, a').count(), 0)
  await checkAccess(page)

  const open = await browser.visit(t, node.ops)
  await open.getByText('Leader', { exact: true }).waitFor()
})
