// Five users join by link, and one resets and changes a password. The tests of the packages also run it, as a program.
// usage: node team-story.mjs URL ADMIN PASSWORD
import assert from 'node:assert/strict'
import { fileURLToPath } from 'node:url'
import { bubble, button, say } from './people.mjs'
import { look, openPages } from './support.mjs'

export async function logIn(page, user, password) {
  await page.getByLabel('User name').fill(user)
  await page.getByLabel('Password', { exact: true }).fill(password)
  await page.keyboard.press('Enter')
}

export async function setPassword(page, password) {
  await page.getByLabel('New password').fill(password)
  await page.keyboard.press('Enter')
}

export async function changePassword(page, old, password) {
  await button(page, 'Change password').click()
  await page.getByLabel('Current password').fill('not this one')
  await setPassword(page, password)
  await page.getByText('The current password is wrong').waitFor()
  await look(page, `change-password-${new URL(page.url()).pathname.split('/')[1]}`)
  await page.getByLabel('Current password').fill(old)
  await page.keyboard.press('Enter')
  await page.getByText('Your password was changed.').waitFor()
}

async function createLink(desk, screen) {
  if (screen) await look(desk, screen)
  await button(desk, 'Create link').click()
  const link = await desk.getByLabel('Link', { exact: true }).inputValue()
  if (screen) await look(desk, `${screen}-link`)
  await button(desk.locator('dialog'), 'Close').click()
  return link
}

// teamStory returns the admin's console.
export async function teamStory(t, pages, url, admin, password) {
  const desk = await pages.visit(t, `${url}/console/`)
  await logIn(desk, admin, password)
  await desk.getByRole('link', { name: 'Users', exact: true }).click()
  await desk.evaluate(async (login) => {
    const { request } = await import('/lib/madang-chat.js')
    const { token } = await request(window.origin, '/api/v1/auth/login', { body: login })
    await request(window.origin, '/api/v1/rooms', { token, body: { room: 'team', name: 'Our team', kind: 'private' } })
  }, { user: admin, password })

  await button(desk, 'Invite').click()
  await desk.locator('dialog').getByLabel('User name').fill(admin.toUpperCase())
  await button(desk, 'Create link').click()
  await desk.locator('dialog').getByText('is taken').waitFor()
  await button(desk.locator('dialog'), 'Cancel').click()

  let page, link
  for (const user of ['ann', 'bob', 'cyd', 'dan', 'eve']) {
    await page?.close()
    await button(desk, 'Invite').click()
    await desk.locator('dialog').getByLabel('User name').fill(user)
    await desk.getByLabel('Our team').check()
    link = await createLink(desk, user === 'ann' && 'invite')
    page = await pages.visit(t, link)
    await page.getByLabel('Display name').fill(user.toUpperCase())
    if (user === 'ann') await look(page, 'invitation')
    await setPassword(page, `${user} has a horse`)
    await page.getByText('Our team').click()
    assert.doesNotMatch(page.url(), /password/)
    await say(page, `${user} is here`)
  }
  await bubble(page, 'ann is here').waitFor()

  const phone = await pages.visit(t, link)
  await phone.getByText('This link was already used').waitFor()
  await look(phone, 'used-link')
  await desk.getByRole('link', { name: 'eve' }).click()
  await button(desk, 'Reset password').click()
  await phone.goto(await createLink(desk, 'reset'))
  await setPassword(phone, 'a better horse')
  await button(phone, 'Your account').click()
  await button(page, 'Log in').waitFor() // the reset has ended the older login
  await changePassword(phone, 'a better horse', 'the best horse')
  await logIn(page, 'eve', 'the best horse')
  await button(page, 'Your account').waitFor()
  return desk
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const pages = await openPages()
  await teamStory({ after() {} }, pages, ...process.argv.slice(2)).finally(() => pages.close())
}
