// The console's screens for namespaces and holds.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { logIn as getLogin, request } from '@madang/chat'
import { act, button, call, link, logIn, openConsoles, post } from './admin.mjs'
import { start } from './madang.mjs'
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
})

test('the admin of another namespace does not see the namespaces', async (t) => {
  const page = await browser.visit(t, `${node.url}/console/#/namespaces`)
  await logIn(page, 'shop/admin')
  await page.getByRole('heading', { name: 'Clients' }).waitFor()
  assert.equal(await link(page, 'Namespaces').count(), 0)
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
