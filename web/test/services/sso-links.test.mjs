// Redeems password links at oidc-provider in Chromium, as "Link existing accounts" in docs/operate/sso.md describes.
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { logIn, request as call } from '@madang/chat'
import { startProvider } from '../../../testdata/oidc/provider.js'
import { freePort, start } from '../madang.mjs'
import { button } from '../people.mjs'
import { look, openPages } from '../support.mjs'
import { until } from '../until.mjs'

const signOn = 'Log in with SSO'
const users = new Map(['mia', 'joon', 'ann'].map((name) => [name, { name, groups: ['staff'] }]))

let provider, home, site, nodeWith, pages

before(async () => {
  const port = await freePort()
  site = `http://127.0.0.1:${port}`
  const callback = `${site}/api/v1/auth/oidc/callback`
  provider = await startProvider({ client_id: 'madang', client_secret: 'secret', redirect_uris: [callback] }, users)
  home = await mkdtemp(join(tmpdir(), 'madang-sso-links-'))
  await writeFile(join(home, 'oidc.secret'), 'secret\n')
  const settings = [
    `auth.oidc.issuer=${provider.issuer}`, 'auth.oidc.client_id=madang',
    `auth.oidc.client_secret_file=${home}/oidc.secret`, `auth.oidc.redirect_url=${callback}`, 'auth.oidc.required_claims=groups=staff',
  ]
  nodeWith = async (t, ...more) => {
    const node = await start({ webPort: port, set: [...settings, ...more] })
    t.after(() => node.stop())
  }
  pages = await openPages()
})

after(async () => {
  provider?.stop()
  if (home) await rm(home, { recursive: true })
  await pages?.close()
})

// invite returns the address of a password link that an admin has created.
async function invite(admin, user, rooms) {
  const { token } = await logIn(site, admin, 'x')
  return (await call(site, `/api/v1/users/${user}/password-link`, { token, body: { reset: true, rooms } })).url
}

// The provider's pages ask for a font from the internet.
const open = (t, address) => pages.visit(t, address, { prepare: (page) => page.route(({ hostname }) => hostname !== '127.0.0.1', (route) => route.abort()) })

async function signOnAs(page, subject) {
  await button(page, signOn).click()
  await page.locator('[name=login]').fill(subject)
  await page.locator('[name=password]').fill('any')
  await button(page, 'Sign-in').click()
  let login // The page navigates at once, and Chromium then drops the body of the response.
  await page.route('**/oidc/finish', async (route) => {
    const response = await route.fetch()
    const body = await response.json()
    await route.fulfill({ response })
    login = body
  })
  await button(page, 'Continue').click()
  await until(() => login)
  return login.user
}

test('a link gives its account to the person who redeems it, and a refusal returns to the link', async (t) => {
  await nodeWith(t)
  const link = await invite('admin', 'mia.park')
  const page = await open(t, link)
  await button(page, 'Save and log in').waitFor()
  await button(page, signOn).waitFor()
  await look(page, 'sso-link')
  assert.equal(await signOnAs(page, 'mia'), 'mia.park')
  await page.locator('button.me').waitFor()
  assert.doesNotMatch(page.url(), /password/)
  assert.equal(await signOnAs(await open(t, `${site}/chat/`), 'mia'), 'mia.park')

  const second = await invite('admin', 'joon.kim')
  const refused = await open(t, second)
  await signOnAs(refused, 'mia')
  assert.match(await refused.getByRole('alert').textContent(), /^You already have the account mia\.park\./)
  assert.equal(refused.url(), second)
  assert.equal(await signOnAs(await open(t, second), 'joon'), 'joon.kim')
})

test('without the password form, only an account that cannot be linked chooses a password', async (t) => {
  await nodeWith(t, 'auth.oidc.password_form=false')
  const agent = await open(t, await invite('shop/admin', 'ann', ['desk']))
  await button(agent, signOn).waitFor()
  assert.equal(await agent.locator('input').count(), 0)
  assert.equal(await signOnAs(agent, 'ann'), 'shop/ann')
  await agent.locator('button.me').waitFor()

  const admin = await open(t, await invite('admin', 'admin'))
  await button(admin, 'Save and log in').waitFor()
  assert.equal(await button(admin, signOn).count(), 0)
})
