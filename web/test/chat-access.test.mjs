// Who may do what in the chat page: accounts, guests, frozen rooms and bans.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import german from '@madang/chat/texts/de.json' with { type: 'json' }
import { start } from './madang.mjs'
import { bubble, checkAccess, openBrowser, say } from './people.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['auth.trust=false', 'auth.min_password_length=12', 'rooms.typing_ttl=1m'] }) // passwords count, and anybody can register
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

const button = (page, name) => page.getByRole('button', { name, exact: true })

async function signUp(user, name) {
  const page = await browser.visit()
  await button(page, 'Create an account').click()
  await page.getByLabel('User name').fill(user)
  await page.getByLabel('Display name').fill(name)
  await page.getByLabel('Password').fill('correct horse')
  await button(page, 'Create an account').click()
  await page.locator('.rooms').waitFor()
  return page
}

async function logIn(user, password) {
  const page = await browser.visit()
  await page.getByLabel('User name').fill(user)
  await page.getByLabel('Password').fill(password)
  await button(page, 'Log in').click()
  return page
}

test('from the sign-up to a group with a second device, a frozen room and a ban', async () => {
  const ann = await signUp('ann', 'Ann Lee')
  const bob = await signUp('bob', 'Bob')
  await button(ann, 'New chat').click()
  await button(ann, 'New group').click()
  await ann.getByLabel('Group name').fill('Tea club')
  await button(ann, 'Create').click()
  await ann.locator('.bar-title', { hasText: 'Tea club' }).waitFor()
  await button(ann, 'Members and settings').click()
  await button(ann, 'Invite people').click()
  await ann.getByLabel('People to invite').fill('bob')
  await ann.locator('dialog .person', { hasText: 'Bob' }).click()
  await button(ann, 'Invite').click()
  await bob.getByText('Ann Lee invited you to Tea club').waitFor()
  await bob.locator('.toast').getByRole('button', { name: 'Open' }).click()
  await say(bob, 'hello Ann')
  await bubble(ann, 'hello Ann').waitFor()

  const wrong = await logIn('ann', 'wrong')
  await wrong.getByText('Incorrect user name or password.').waitFor()
  const second = await logIn('ann', 'correct horse')
  await second.locator('.room-row', { hasText: 'Tea club' }).click()
  await say(second, 'from my phone')
  await bubble(ann, 'from my phone').waitFor()
  await bubble(bob, 'from my phone').waitFor()
  assert.equal(await ann.locator('.row-own').count(), 1)

  await button(ann, 'Room settings').click()
  await button(ann, 'Freeze room').click()
  await bob.getByText('This room is frozen.').waitFor()
  await bob.locator('textarea').waitFor({ state: 'detached' })
  await button(ann, 'Unfreeze room').click()
  await button(ann, 'Back').click()
  await bob.locator('textarea').pressSequentially('I am just')
  await ann.getByText('Bob is typing').first().waitFor()
  await button(ann, 'Manage Bob').click()
  await button(ann, 'Ban').click()
  await ann.locator('dialog').getByRole('button', { name: 'Ban' }).click()
  await bob.getByText('You were banned from Tea club').waitFor()
  await bob.locator('textarea').waitFor({ state: 'detached' })
  await bob.getByText('No chats yet.').waitFor()
})

test('tabs share a login, and a logout in one of them deletes drafts and unsent messages', async () => {
  const first = await signUp('cat', 'Cat')
  const second = await first.context().newPage()
  await second.goto(`${node.url}/chat/#lobby`)
  await say(second, 'from the second tab')
  await second.locator('textarea').fill('x'.repeat(300_000))
  await second.keyboard.press('Enter')
  await second.locator('.refusal').waitFor()
  await second.locator('textarea').fill('a private draft')
  const storedKeys = () => second.evaluate(() => (
    Object.keys({ ...window.localStorage, ...window.sessionStorage }).filter((key) => key !== 'madang:device') // the browser's name
  ))
  await until(async () => (await storedKeys()).length === 5) // one has the lineage id, and one the limits of files
  const storedLogin = () => first.evaluate(() => JSON.parse(window.localStorage.getItem('madang-chat:login')))
  const { token, renewal } = await storedLogin()
  assert.equal(token, '')
  await second.goto('about:blank')
  await first.reload() // no tab has the token now
  await until(async () => (await storedLogin()).renewal !== renewal)
  assert.equal((await storedLogin()).token, '')
  await second.goto(`${node.url}/chat/#lobby`)
  await second.locator('.refusal').waitFor()

  await button(first, 'Your account').click()
  await button(first, 'Log out').click()
  await button(first.getByRole('dialog', { name: '1 unsent message' }), 'Log out anyway').click()
  await second.getByLabel('User name').waitFor()
  await until(async () => (await storedKeys()).length === 0)

  await first.getByLabel('User name').fill('cat')
  await first.getByLabel('Password').fill('correct horse')
  await button(first, 'Log in').click()
  await second.locator('.rooms').waitFor()
})

test('a guest reads public rooms and is asked to log in to write', async () => {
  const guest = await browser.visit()
  await button(guest, 'Continue as a guest').click()
  await guest.locator('.room-row', { hasText: 'lobby' }).click()
  await guest.getByText('You’re viewing as a guest.').waitFor()
  assert.equal(await guest.locator('textarea').count(), 0)
  await button(guest, 'Log in to chat').click()
  await guest.getByLabel('User name').waitFor()
})

test('the sign-up states its rules, and explains each refusal in the language of the page', async () => {
  await signUp('dora', 'Dora')
  const page = await browser.visit({ locale: 'de' })
  await page.locator('.log-in-card > .link').first().click()
  const [nameRule, passwordRule] = await page.locator('[id$=-rule]').allTextContents()
  assert.match(nameRule, /60/)
  assert.equal(passwordRule, 'Ein Passwort braucht mindestens 12 Zeichen.')
  await checkAccess(page)
  for (const [user, display, password, expected] of [
    ['emil', '', 'eleven long', passwordRule],
    ['is taken', '', 'correct horse', nameRule],
    ['dora', '', 'correct horse', german.nameInUse],
    ['emil', 'x'.repeat(65), 'correct horse', 'Ein Name darf nur eine Zeile mit bis zu 64 Zeichen haben.'],
  ]) {
    for (const [name, text] of Object.entries({ user, display, password })) await page.locator(`[name=${name}]`).fill(text)
    await page.keyboard.press('Enter')
    await shows(() => page.getByRole('alert').allTextContents(), [expected])
  }
})
