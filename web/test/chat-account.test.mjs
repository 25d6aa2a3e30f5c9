// The user's account in the chat page, and what the admins of a namespace decide.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, afterEach, before, test } from 'node:test'
import { start } from './madang.mjs'
import { button, checkAccess, elsewhere, openBrowser, say } from './people.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => {
  node = await start()
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

const entry = (place, text) => place.locator('.entry', { hasText: text })
const draftsOf = (page) => page.evaluate(() => Object.keys(window.localStorage).filter((key) => key.includes('draft:')).length)

async function openDialog(page, item) {
  await button(page, 'Your account').click()
  await button(page, item).click()
  const dialog = page.getByRole('dialog', { name: item })
  await dialog.waitFor()
  return dialog
}

test('without uploads the profile takes a name, and only a picture that the page can show', async (t) => {
  const plain = await start({ set: ['files.enabled=false'] })
  t.after(() => plain.stop())
  const page = await browser.enter('Ann', { origin: plain.url })
  const other = await elsewhere(t, plain.url, 'ann')
  await openDialog(page, 'Edit profile')
  await page.getByLabel('Display name').fill('Ann Lee')
  await page.getByLabel('Picture URL').fill('https://example.com/ann.png')
  assert.match(await page.getByLabel('Picture URL').evaluate((field) => field.validationMessage), /^Only pictures on 127/)
  await page.getByLabel('Picture URL').fill('/chat/icon-192.png')
  await checkAccess(page)
  await button(page, 'Save').click()
  await page.locator('.me img').waitFor()
  await shows(() => other.me, { id: 'ann', name: 'Ann Lee', avatar: '/chat/icon-192.png' }, other)

  await openDialog(page, 'Edit profile')
  await page.getByLabel('Picture URL').fill('')
  await button(page, 'Save').click()
  await page.locator('.me img').waitFor({ state: 'detached' })
  await button(page, 'Your account').click()
  await button(page, 'Devices').waitFor()
  assert.equal(await button(page, 'Admin settings').count(), 0)
})

test('both choices of privacy are saved, and a block is lifted', async (t) => {
  const other = await elsewhere(t, node.url, 'bob')
  await other.blocks.add('spammer')
  const page = await browser.enter('Bob')
  const dialog = await openDialog(page, 'Privacy')
  await page.getByLabel('Send read receipts').uncheck()
  await page.getByLabel('Show when you’re online').uncheck()
  await shows(() => other.settings.privacy, { hideReceipts: true, hidePresence: true }, other.settings)
  await checkAccess(page)
  await button(entry(dialog, 'spammer'), 'Unblock').click()
  await dialog.getByText('You haven’t blocked anyone.').waitFor()
})

test('a user logs out one device, and then all others', async (t) => {
  const [page, second] = await Promise.all([browser.enter('Cat'), browser.enter('Cat')])
  const third = await elsewhere(t, node.url, 'cat')
  await second.locator('textarea').fill('a draft')
  await until(async () => await draftsOf(second) === 1)
  const dialog = await openDialog(page, 'Devices')
  const confirm = () => button(page.getByRole('dialog', { name: 'Log out of' }), 'Log out').click()
  await entry(dialog, 'This device').waitFor()
  await shows(() => dialog.locator('.entry').count(), 3)
  await checkAccess(page)
  await button(entry(dialog, /Chrome.*Active now/), 'Log out').click()
  await confirm()
  await second.getByText('You’ve been logged out.').waitFor()
  assert.equal(third.status, 'online')
  await shows(async () => [await draftsOf(second), new URL(second.url()).hash], [0, ''])

  await third.close() // its login function would log in again
  await button(page, 'Log out of all other devices').click()
  await confirm()
  await until(async () => await dialog.locator('.entry').count() === 1)
})

test('contact requests are answered in the list, and contacts are managed in their dialog', async (t) => {
  const [eve, fay, gus] = await Promise.all(['eve', 'fay', 'gus'].map((name) => elsewhere(t, node.url, name)))
  const statuses = (chat) => () => chat.contacts.items.map(({ status }) => status)
  const page = await browser.enter('Dan')
  await Promise.all([eve.contacts.add('dan'), fay.contacts.add('dan')])
  await page.getByText('eve sent you a contact request').waitFor()
  await button(entry(page, 'eve'), 'Accept').click()
  await button(entry(page, 'fay'), 'Decline').click()
  await page.locator('.requests').waitFor({ state: 'detached' })
  await shows(statuses(eve), ['mutual'], eve.contacts)

  const dialog = await openDialog(page, 'Contacts')
  await button(dialog, 'Add contact').click()
  await page.locator('.people-picker input').fill('gus')
  await page.locator('.person', { hasText: 'gus' }).click()
  await shows(statuses(gus), ['requested'], gus.contacts)
  await entry(dialog, 'Request sent').waitFor()
  await checkAccess(page)
  await button(entry(dialog, 'gus'), 'Cancel').click()
  await shows(statuses(gus), [], gus.contacts)
  await button(entry(dialog, 'eve'), 'Message').click()
  await page.locator('.bar-title', { hasText: 'eve' }).waitFor()
  await openDialog(page, 'Contacts')
  await button(entry(dialog, 'eve'), 'Remove').click()
  await dialog.getByText('No contacts yet.').waitFor()
})

test('a logout deletes unsent messages also while the login cannot be renewed', async () => {
  const page = await browser.enter('Kim')
  const unsent = () => page.evaluate(() => Object.keys(window.localStorage).filter((key) => key.includes(':kim:out:')).length)
  await page.locator('textarea').fill('x'.repeat(300_000))
  await page.keyboard.press('Enter')
  await page.locator('.refusal').waitFor()
  await page.evaluate(() => {
    const login = JSON.parse(window.sessionStorage.getItem('madang-chat:login'))
    window.sessionStorage.setItem('madang-chat:login', JSON.stringify({ ...login, expires_at: 0 }))
  })
  await page.route('**/auth/renew', (route) => route.abort())
  await page.reload()
  await page.getByText('No connection.').waitFor()
  assert.equal(await unsent(), 1)
  await button(page, 'Your account').click()
  await button(page, 'Log out').click()
  await button(page.getByRole('dialog', { name: '1 unsent message' }), 'Log out anyway').click()
  await until(async () => await unsent() === 0)
})

test('a broadcast is shown at once, and stays in the list', async (t) => {
  const page = await browser.enter('Hal')
  const admin = await elsewhere(t, node.url, 'admin')
  await admin.broadcasts.post({ text: 'Maintenance at **noon**' })
  await admin.broadcasts.post(null, 'for-programs')
  await page.locator('.toast', { hasText: 'Announcement: Maintenance at noon' }).waitFor()
  const row = page.locator('.room-row', { hasText: 'Announcements' })
  await page.reload()
  await row.locator('.badge', { hasText: '1 unread' }).click()
  await page.locator('dialog strong', { hasText: 'noon' }).waitFor()
  await checkAccess(page)
  await page.reload()
  await row.waitFor()
  assert.equal(await row.locator('.badge').count(), 0)
})

test('a backend-only namespace offers the download, but no deletion', async (t) => {
  const managed = await start({ set: ['auth.backend_only=*'] })
  t.after(() => managed.stop())
  const page = await browser.visit({ origin: managed.url })
  await page.getByRole('textbox').fill('tom')
  await page.keyboard.press('Enter')
  const privacy = await openDialog(page, 'Privacy')
  await Promise.all([page.waitForEvent('download'), button(privacy, 'Download my data').click()])
  assert.equal(await button(privacy, 'Delete account').count(), 0)
})

for (const [name, erases] of [['uma', true], ['vic', false]]) {
  test(`a user downloads their data and deletes their account, ${erases ? 'with' : 'without'} their messages`, async (t) => {
    const other = await elsewhere(t, node.url, `friend-${name}`)
    const room = await other.create(`with-${name}`, { kind: 'private', members: [name] })
    const page = await browser.enter(name, { hash: `#${room.id}` })
    await say(page, 'my words')
    await page.locator('textarea').fill('a draft')
    const privacy = await openDialog(page, 'Privacy')
    const [download] = await Promise.all([page.waitForEvent('download'), button(privacy, 'Download my data').click()])
    assert.equal(download.suggestedFilename(), `${name}.jsonl`)
    assert.match(await readFile(await download.path(), 'utf8'), /my words/)

    await button(privacy, 'Delete account').click()
    const dialog = page.getByRole('dialog', { name: 'Delete account' })
    await dialog.getByRole('textbox').fill('someone')
    assert.ok(await button(dialog, 'Delete account').isDisabled())
    await dialog.getByRole('switch').setChecked(erases)
    await dialog.getByLabel(`Type ${name} to confirm`).fill(name)
    await checkAccess(page)
    await button(dialog, 'Delete account').click()
    await page.getByText('Your account was deleted.').waitFor()
    await page.locator('.log-in').waitFor()
    assert.equal(await draftsOf(page), 0)
    const stored = async () => (await other.call('history', { room: room.id })).messages.filter(({ type }) => type === 'text')
    await shows(async () => (await stored()).map(({ from, data }) => [from.user, data.text]), [['deleted~', erases ? undefined : 'my words']])
  })
}

test('with edit_window, the deletion of an account offers no erasure', async (t) => {
  const strict = await start()
  t.after(() => strict.stop())
  const admin = await elsewhere(t, strict.url, 'admin')
  await admin.call('namespace.set', { edit_window: 60 })
  const page = await browser.visit({ origin: strict.url })
  await page.getByRole('textbox').fill('tom')
  await page.keyboard.press('Enter')
  await button(await openDialog(page, 'Privacy'), 'Delete account').click()
  const dialog = page.getByRole('dialog', { name: 'Delete account' })
  await dialog.getByLabel('Type tom to confirm').fill('tom')
  await dialog.getByRole('switch').waitFor({ state: 'detached' })
  await button(dialog, 'Delete account').click()
  await page.getByText('Your account was deleted.').waitFor()
})

test('recent emoji leave the browser at a logout and at a revocation', async (t) => {
  const logOut = async (page) => {
    await button(page, 'Your account').click()
    await button(page, 'Log out').click()
  }
  const revoke = async () => (await elsewhere(t, node.url, 'admin')).call('user.delete', { user: 'xia', mode: 'erase' })
  for (const [name, end] of [['wes', logOut], ['xia', revoke]]) {
    const page = await browser.enter(name)
    const recent = () => page.evaluate(() => window.localStorage.getItem('madang-chat:emoji'))
    await button(page, 'Emoji').click()
    await page.getByRole('searchbox', { name: 'Search emoji' }).fill('fox')
    await button(page, '🦊').click()
    assert.match(await recent(), /^🦊/)
    await end(page)
    await shows(recent, null)
  }
})

// This test is the last, because it changes the rules for all users.
test('an admin sets the rules, and the controls of a user follow them', async (t) => {
  const [page, ida] = await Promise.all([browser.enter('admin'), browser.enter('Ida')])
  const [admin, jo] = await Promise.all([elsewhere(t, node.url, 'admin'), elsewhere(t, node.url, 'jo')])
  await openDialog(page, 'Admin settings')
  await page.getByLabel('Who can create rooms').selectOption('admins')
  await admin.rules.set({ invite: 'members' }) // another admin, while the form is open
  await page.getByLabel('Who can start a direct chat').selectOption('contacts')
  await page.getByLabel('Invitations must be accepted').check()
  await page.getByLabel('Blocked words').fill('darn*\n\n 바보 ')
  await page.getByLabel('Allowed words').fill('darning\n')
  await page.getByLabel('Blocked links').fill('spam.example')
  await page.getByLabel('If a message has').selectOption('mask')
  await page.getByLabel('Time to edit or delete').selectOption('15 minutes')
  await checkAccess(page)
  await button(page, 'Save').click()
  await page.locator('dialog').waitFor({ state: 'detached' })
  await admin.rules.reload()
  assert.deepEqual(admin.rules.values, {
    createRooms: 'admins', invite: 'members', writeToStrangers: 'contacts', acceptInvitations: true, findUsers: 'all',
    forbiddenWords: ['darn*', '바보'], forbiddenLinks: ['spam.example'], onForbidden: 'mask', editWindow: 900,
  })
  assert.deepEqual((await admin.call('namespace.get')).allowed_words, ['darning'])
  await openDialog(page, 'Admin settings')
  await shows(() => page.getByLabel('Allowed words').inputValue(), 'darning')
  await page.getByLabel('Allowed words').fill('')
  await button(page, 'Save').click()
  await shows(async () => (await admin.call('namespace.get')).allowed_words ?? [], [])

  await button(ida, 'New chat').click()
  await button(ida, 'New message').waitFor()
  await button(ida, 'New group').waitFor({ state: 'detached' })
  await button(ida, 'New message').click()
  await ida.locator('.people-picker input').fill('jo')
  await ida.locator('.person', { hasText: 'jo' }).click()
  await button(ida, 'Send request').click()
  await shows(() => jo.contacts.items.map(({ user }) => user.id), ['ida'], jo.contacts)

  for (const name of ['Board', 'Choir']) await admin.create(name, { kind: 'private', name, members: ['ida'] })
  await ida.getByText('admin invited you to Board').waitFor()
  await button(entry(ida, 'Choir'), 'Decline').click()
  await entry(ida, 'Choir').waitFor({ state: 'detached' })
  await button(entry(ida, 'Board'), 'Accept').click()
  await ida.locator('.bar-title', { hasText: 'Board' }).waitFor()
  await ida.locator('.requests').waitFor({ state: 'detached' })
  await shows(() => ida.locator('a .room-row-name').allTextContents(), ['Board', 'lobby'])
})

test('an expired login keeps the drafts and the room', async () => {
  const page = await browser.enter('Lou')
  await page.locator('textarea').fill('a draft')
  await shows(() => draftsOf(page), 1)
  await page.evaluate(() => {
    const login = JSON.parse(window.sessionStorage.getItem('madang-chat:login'))
    window.sessionStorage.setItem('madang-chat:login', JSON.stringify({ ...login, expires_at: 0, renewal: 'ended', renewal_expires_at: 1 }))
  })
  await page.reload()
  await page.getByText('You’ve been logged out.').waitFor()
  assert.deepEqual([await draftsOf(page), new URL(page.url()).hash], [1, '#lobby'])
})
