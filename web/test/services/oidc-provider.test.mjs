// Follows docs/operate/sso.md with the npm package oidc-provider, which keeps closer to the standard than Keycloak: it gives a
// refresh token only after prompt=consent, and the user's claims only at the userinfo endpoint.
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { URLSearchParams } from 'node:url'
import { request as call } from '@madang/chat'
import { startProvider } from '../../../testdata/oidc/provider.js'
import { start } from '../madang.mjs'
import { blocks, web } from '../package.mjs'
import { shows, until } from '../until.mjs'

const secret = 'a secret of the client, with + and %'
const site = 'https://chat.example.com' // of the manual; the test sends its requests to the node instead
const users = new Map()

let provider, home, node

before(async () => {
  const client = { client_id: 'madang', client_secret: secret, token_endpoint_auth_method: 'client_secret_post' }
  provider = await startProvider({ ...client, redirect_uris: [`${site}/api/v1/auth/oidc/callback`] }, users)
  const [recipe] = blocks(await readFile(join(web, '../docs/operate/sso.md'), 'utf8'), 'yaml')
  home = await mkdtemp(join(tmpdir(), 'madang-oidc-'))
  const config = join(home, 'madang.yaml')
  await writeFile(config, recipe.replace('https://id.example.com/realms/team', provider.issuer).replace('/etc/madang', home))
  await writeFile(join(home, 'oidc.secret'), `${secret}\n`)
  node = await start({ config, dev: false, set: ['listeners.web.pages=true', 'auth.oidc.refresh_interval=1s'] })
})

after(async () => {
  await node?.stop()
  provider?.stop()
  if (home) await rm(home, { recursive: true })
})

// authorize follows the provider's redirects and submits its forms as a browser does, and returns the URL of the callback.
async function authorize(address, subject) {
  const cookies = new Map()
  let form
  while (!address.startsWith(site)) {
    const headers = { Cookie: [...cookies.values()].join('; ') }
    const response = await fetch(address, { method: form ? 'POST' : 'GET', body: form, headers, redirect: 'manual' })
    for (const cookie of response.headers.getSetCookie()) cookies.set(cookie.split('=')[0], cookie.split(';')[0])
    const page = await response.text()
    const [, prompt] = /name="prompt" value="(\w+)"/.exec(page) ?? []
    assert.ok(prompt ?? response.headers.has('Location'), `${address}: ${response.status} ${page}`)
    form = prompt && new URLSearchParams({ prompt, login: subject, password: 'any' })
    address = new URL(response.headers.get('Location') ?? address, address).href
  }
  return address
}

async function logIn(subject, claims, again = false) {
  users.set(subject, claims)
  const { url, verifier } = await call(node.url, '/api/v1/auth/oidc/start', { body: { page: `${site}/chat/`, again } })
  const callback = await fetch((await authorize(url, subject)).replace(site, node.url), { redirect: 'manual' })
  const response = new URLSearchParams(new URL(callback.headers.get('Location')).hash.slice(1))
  assert.equal(response.get('error'), null)
  return call(node.url, '/api/v1/auth/oidc/finish', { body: { code: response.get('code'), verifier, device: 'laptop' } })
}

const whoami = ({ token }) => call(node.url, '/api/v1/whoami', { token })
const statusOf = (login) => whoami(login).then(() => 'valid', ({ code }) => code)

test('a login outlasts the rotation of its refresh token, and follows the name and the role', async () => {
  const mia = await logIn('mia', { given_name: 'Mia', family_name: 'Holm', groups: ['staff'] })
  const profile = () => whoami(mia).then(({ name, admin }) => [name, admin])
  await shows(profile, ['Mia Holm', false])
  await until(() => provider.refreshes.get('mia') >= 3)
  users.set('mia', { name: 'Mia Park', groups: ['staff', 'chat-admins'] })
  await shows(profile, ['Mia Park', true])
  assert.equal((await logIn('mia', users.get('mia'), true)).user, mia.user)
  assert.equal(await statusOf(mia), 'valid')
  assert.doesNotMatch(node.log, /cannot refresh|no refresh token/)
})

test('the log names the rule that refuses a user', async () => {
  await assert.rejects(logIn('eve', { groups: ['customers'] }), { code: 'forbidden' })
  await until(() => /rule\W+groups=staff/.test(node.log))
})

test('users who are removed or leave the group lose access', async () => {
  const staff = { groups: ['staff'] }
  const logins = [await logIn('removed', staff), await logIn('leaver', staff), await logIn('stayer', staff)]
  users.delete('removed')
  users.set('leaver', {})
  await shows(() => Promise.all(logins.map(statusOf)), ['unauthenticated', 'unauthenticated', 'valid'])
})
