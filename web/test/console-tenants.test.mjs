// The console's screens for namespaces and holds.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { appendFile, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { logIn as getLogin, request } from '@madang/chat'
import { act, button, call, link, logIn, openConsoles, post } from './admin.mjs'
import { binary, start } from './madang.mjs'
import { checkAccess, elsewhere } from './people.mjs'
import { screenshot } from './support.mjs'
import { shows } from './until.mjs'

let node, browser
before(async () => { [node, browser] = await Promise.all([start({ set: ['limits.messages_per_second=0'] }), openConsoles()]) })
after(() => Promise.all([node.stop(), browser.close()]))

const usageOf = (namespace) => call(node, 'admin', 'GET', `/namespaces/${namespace}/usage`)

// look checks a screen at the widths of a phone and a desktop, in both colour schemes.
async function look(page, name) {
  for (const [width, colorScheme] of [[360, 'light'], [360, 'dark'], [1280, 'dark'], [1280, 'light']]) {
    await page.setViewportSize({ width, height: 800 })
    await page.emulateMedia({ colorScheme })
    await checkAccess(page, name)
    assert.ok(await page.locator('.page').evaluate((all) => all.scrollWidth <= all.clientWidth), `${name} is too wide`)
    await screenshot(page, `console-${name}-${width}-${colorScheme}`)
  }
}

test('the operator creates, limits, suspends and resumes a namespace', async (t) => {
  const page = await browser.enter(t, node, '#/namespaces')
  const dialog = page.getByRole('dialog')
  const create = async (name, users) => {
    await button(page, 'Create').click()
    await dialog.getByLabel('Namespace').fill(name)
    await dialog.getByLabel('User limit').fill(users)
    await dialog.getByLabel('File storage limit').fill('1.5')
    await button(dialog, 'Create').click()
  }
  await create('acme', '20')
  await page.getByText('Nobody has connected yet').waitFor()
  await elsewhere(t, node.url, 'acme/ann')
  await page.getByRole('cell', { name: new Date().toISOString().slice(0, 7) }).waitFor()
  await shows(async () => (await page.locator('.totals dd').allTextContents()).slice(0, 2), ['1/ 20', '1'])
  await look(page, 'namespace')

  await link(page.locator('main'), 'Namespaces').click()
  await create('acme', '1')
  await dialog.getByText('already exists').waitFor()
  await look(page, 'create')
  await button(dialog, 'Cancel').click()
  await link(page, 'acme').click()
  await button(page, 'Set limits').click()
  assert.equal(await dialog.getByLabel('User limit').inputValue(), '20')
  await dialog.getByLabel('User limit').fill('')
  await button(dialog, 'Set limits').click()
  await dialog.waitFor({ state: 'detached' })
  const { max_users, max_file_bytes } = await usageOf('acme')
  assert.deepEqual([max_users, max_file_bytes], [undefined, 1.5 * 2 ** 20])

  await act(page, 'Suspend')
  assert.equal((await usageOf('acme')).suspended, true)
  await link(page.locator('main'), 'Namespaces').click()
  await page.getByRole('row', { name: /acme.*Suspended/ }).waitFor()
  await button(page, '한국어').click()
  await look(page, 'namespaces-ko')
  await button(page, 'English').click()
  await look(page, 'namespaces')
  await link(page, 'acme').click()
  await act(page, 'Resume')
  assert.equal((await usageOf('acme')).suspended, undefined)

  await page.goto(`${node.url}/console/#/namespaces/chat`)
  await page.getByRole('heading', { name: 'chat' }).waitFor()
  await page.locator('.totals').waitFor()
  assert.equal(await button(page, 'Suspend').count(), 0)
})

test('a thousand namespaces have pages and a search, without a request for each', async (t) => {
  const { token } = await getLogin(node.url, 'admin', 'x')
  const put = (number) => request(node.url, `/api/v1/namespaces/t${1000 + number}`, { method: 'PUT', token, body: {} })
  for (let first = 0; first < 1000; first += 10) await Promise.all(Array.from({ length: 10 }, (_, i) => put(first + i)))
  const page = await browser.enter(t, node)
  const paths = new Set()
  page.on('request', (sent) => { if (sent.url().includes('namespaces')) paths.add(new URL(sent.url()).pathname) })
  await link(page, 'Namespaces').click()
  const names = () => page.locator('tbody a').allTextContents()
  await page.getByRole('searchbox').fill('T1')
  await shows(async () => [(await names())[0], (await names()).length], ['t1000', 50])
  await button(page, 'Next').click()
  await shows(async () => (await names())[0], 't1050')
  await page.getByRole('searchbox').fill('1999')
  await shows(names, ['t1999'])
  assert.deepEqual([...paths], ['/api/v1/cluster/namespaces'])
  await link(page, 'Rooms').click()
  await page.getByLabel('Another namespace').focus()
  await shows(() => page.locator('datalist [value^=t1]').count(), 1000)
})

test('the admin of another namespace does not see the namespaces', async (t) => {
  const page = await browser.visit(t, `${node.url}/console/#/namespaces`)
  await logIn(page, 'shop/admin')
  await page.getByRole('heading', { name: 'Clients' }).waitFor()
  assert.equal(await link(page, 'Namespaces').count(), 0)
  assert.equal(await page.getByLabel('Another namespace').count(), 0)
})

test('an admin puts a room on hold, sees the deletion that waits for it, and lifts the hold', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'case', kind: 'private', members: ['bob'] })
  const { seq } = await post(node, 'bob', 'case', 'evidence')
  await (await elsewhere(t, node.url, 'ann')).room('case').report(seq, 'spam')
  const page = await browser.enter(t, node, '#/rooms/case')
  await button(page, 'Delete').waitFor()
  await act(page, 'Put on hold')
  await button(page, 'Lift hold').waitFor()
  assert.equal(await page.getByRole('button', { name: /^Delete/ }).count(), 0)
  await look(page, 'hold')
  await link(page.locator('.screens'), 'Rooms').click()
  await page.getByRole('row', { name: /case.*On hold/ }).waitFor()
  await link(page, 'Reports').click()
  await shows(() => page.locator('.report .actions button').allTextContents(), ['Dismiss', 'Mute', 'Ban'])

  await call(node, 'admin', 'DELETE', '/users/bob?mode=erase')
  await page.goto(`${node.url}/console/#/users/bob`)
  const waiting = link(page.locator('.notice'), 'case')
  await waiting.waitFor()
  await look(page, 'waiting')
  await waiting.click()
  await act(page, 'Lift hold')
  await button(page, 'Delete room').waitFor()
  await link(page, 'Audit').click()
  await shows(async () => (await page.locator('tbody b').allTextContents()).filter((text) => /hold/.test(text)), ['Lifted the hold', 'Put the room on hold'])
})

test('the operator works in a new tenant of a node without --dev', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-tenant-'))
  t.after(() => rm(dir, { recursive: true }))
  const madang = (...args) => spawnSync(binary, args, { encoding: 'utf8' }).output.join('')
  const [, password] = /password: (\w+)/.exec(madang('init', '--dir', dir))
  const addKey = async (name, namespace) => {
    const printed = madang('token', 'service', name, '--namespace', namespace, '--scope', 'rooms,send_as')
    const [line, hash] = new RegExp(`${name} .* ([0-9a-f]{64})`).exec(printed)
    await appendFile(join(dir, 'service.keys'), `${line}\n`)
    return { key: /mdk_[\w-]+/.exec(printed)[0], hash }
  }
  const [backend] = [await addKey('backend', '*'), await addKey('birchbot', 'birch'), await addKey('oakbot', 'oak')]
  const files = [`auth.users_file=${dir}/users`, `auth.service_keys_file=${dir}/service.keys`]
  const server = await start({ dev: false, set: [...files, 'auth.admins=admin', 'listeners.web.pages=true'] })
  t.after(() => server.stop())
  const send = async (token, method, path, body, headers) => {
    const all = { Authorization: `Bearer ${token}`, 'Content-Type': 'application/json', ...headers }
    const answer = await fetch(`${server.url}/api/v1${path}`, { method, headers: all, body: JSON.stringify(body) })
    assert.ok(answer.ok, await answer.clone().text())
    return answer.json()
  }
  const { token } = await getLogin(server.url, 'admin', password)
  await send(token, 'POST', '/rooms', { room: 'staff' })

  const page = await browser.visit(t, `${server.url}/console/#/rooms`)
  await page.getByLabel('User name').fill('admin')
  await page.getByLabel('Password', { exact: true }).fill(password)
  await page.keyboard.press('Enter')
  const choose = async (name) => {
    await page.getByLabel('Another namespace').fill(name)
    await button(page, 'Switch').click()
  }
  const rooms = () => page.locator('tbody a').allTextContents()
  await shows(rooms, ['staff'])
  await choose('birch')
  await page.getByText('no namespace with this name').waitFor()
  await look(page, 'tenant-unknown')

  const inBirch = { 'Madang-Namespace': 'birch' }
  await send(token, 'PUT', '/namespaces/birch', {})
  await send(token, 'POST', '/users', { user: 'bob' }, inBirch)
  await send(backend.key, 'PUT', '/rooms/visit', { members: [{ user: 'ann' }] }, inBirch)
  const { seq } = await send(backend.key, 'POST', '/rooms/visit/messages', { data: { text: 'See you at nine' } }, inBirch)
  await shows(rooms, ['visit'])
  await look(page, 'tenant-rooms')
  await link(page, 'visit').click()
  await page.getByText('See you at nine').waitFor()
  await act(page, 'Put on hold')
  await page.reload()
  await button(page, 'Lift hold').click()
  assert.deepEqual((await send(token, 'GET', '/holds', undefined, inBirch)).rooms, ['visit'])

  // The same room id in another namespace inherits neither the open question nor the messages.
  await page.goto(`${server.url}/console/#/rooms/visit`)
  await page.getByRole('dialog').waitFor({ state: 'detached' })
  await shows(() => page.locator('.namespace-choice b').textContent(), 'chat')
  assert.equal(await page.getByText('See you at nine').count(), 0)
  await page.goBack()
  await page.getByText('See you at nine').waitFor()

  await link(page.locator('.screens'), 'Users').click()
  await button(page, 'Invite').click()
  await shows(() => page.locator('.room-choice bdi').allTextContents(), ['visit'])
  await button(page, 'Cancel').click()
  await link(page, 'bob').click()
  await page.getByLabel('Room of the message').fill('visit')
  await page.getByLabel('Number of the message').fill(String(seq))
  await button(page, 'Explain').click()
  await page.getByRole('region', { name: 'Did a message arrive?' }).getByText('Not a member', { exact: true }).waitFor()
  await look(page, 'tenant-user')
  assert.match(server.log, /^(?=.*message\.delivery)(?=.*chat\/admin)(?=.*birch\/svc~admin)/m)

  await link(page, 'API keys').click()
  const keys = () => page.locator('tbody b').allTextContents()
  await shows(keys, ['backend', 'birchbot'])
  await page.getByText('madang token service NAME --namespace birch').waitFor()
  await look(page, 'keys')
  await link(page, 'All namespaces').click()
  await shows(async () => (await keys()).slice(-3), ['backend', 'birchbot', 'oakbot'])
  assert.doesNotMatch(await page.content(), new RegExp(`mdk_|${backend.hash}`))
  await button(page, '한국어').click()
  await look(page, 'keys-ko')
  await button(page, 'English').click()

  await link(page, 'Namespaces').click()
  await link(page, 'birch').click()
  await link(page, 'Show rooms').click()
  await shows(rooms, ['visit'])
  await send(token, 'PUT', '/namespaces/birch', { suspended: true })
  await page.getByText('This namespace is suspended').waitFor()
  assert.deepEqual(await rooms(), [])
  await link(page, 'Back to the default').click()
  await shows(rooms, ['staff'])
})
