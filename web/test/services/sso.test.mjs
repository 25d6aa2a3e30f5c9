// Follows docs/operate/sso.md in Chromium, with a real Keycloak and three nodes behind a balancer.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer, request } from 'node:http'
import { connect as dial } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { request as call } from '@madang/chat'
import { freePort, startCluster } from '../madang.mjs'
import { blocks, web } from '../package.mjs'
import { button, say } from '../people.mjs'
import { look, openPages } from '../support.mjs'
import { shows, until } from '../until.mjs'
import { password, startKeycloak, user } from './keycloak.mjs'

const secret = 'a secret of the client, with + and %'
const signOn = 'Log in with SSO'

let keycloak, home, nodes, balancer, site, pages
const steps = [] // the nodes that have served the steps of all logins

// startBalancer sends each request and each WebSocket to the next node.
async function startBalancer(port) {
  let turn = 0
  const next = ({ url }) => {
    const isStep = url.includes('/auth/oidc/')
    const node = nodes[(isStep ? steps.length : turn++) % nodes.length]
    if (isStep) steps.push(node.url)
    return new URL(node.url)
  }
  const server = createServer((incoming, response) => {
    const { method, url: path, headers } = incoming
    const outgoing = request(next(incoming), { method, path, headers }, (answer) => answer.pipe(response.writeHead(answer.statusCode, answer.headers)))
    incoming.pipe(outgoing.on('error', () => response.destroy()))
  })
  server.on('upgrade', (incoming, client) => {
    const node = dial(next(incoming).port, '127.0.0.1')
    node.write(`GET ${incoming.url} HTTP/1.1\r\n${Object.entries(incoming.headers).map(([name, value]) => `${name}: ${value}\r\n`).join('')}\r\n`)
    for (const [from, to] of [[client, node], [node, client]]) from.on('error', () => to.destroy()).pipe(to)
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  return server
}

const person = (name, more) => user(name, { realmRoles: ['default-roles-team'], groups: ['staff'], ...more })

before(async () => {
  const port = await freePort()
  site = `http://localhost:${port}`
  const groups = { name: 'groups', protocol: 'openid-connect', protocolMapper: 'oidc-group-membership-mapper' }
  keycloak = await startKeycloak({
    revokeRefreshToken: true,
    groups: [{ name: 'chat-admins' }, { name: 'staff' }],
    clients: [{
      clientId: 'madang', secret, redirectUris: [`${site}/api/v1/auth/oidc/callback`],
      attributes: { 'pkce.code.challenge.method': 'S256' },
      protocolMappers: [{ ...groups, config: { 'claim.name': 'groups', 'full.path': 'false', 'id.token.claim': 'true' } }],
    }],
    users: [
      person('mia', { firstName: 'Mia', lastName: 'Park', groups: ['chat-admins', 'staff'] }),
      ...['admin', 'joon', 'leaver', 'stayer', 'noor'].map((name) => person(name)),
    ],
  })
  const [recipe] = blocks(await readFile(join(web, '../docs/operate/sso.md'), 'utf8'), 'yaml')
  assert.equal(recipe.match(/^ {4}\w+:/gm).length, 6)
  home = await mkdtemp(join(tmpdir(), 'madang-sso-'))
  const config = join(home, 'madang.yaml')
  const desk = 'support:\n  - namespace: shop\n    origins: [https://shop.example]\n    keep: 180d\n'
  await writeFile(config, `${recipe.replace('https://id.example.com', keycloak.url).replace('https://chat.example.com', site).replace('/etc/madang', home)}\n${desk}`)
  await writeFile(join(home, 'oidc.secret'), `${secret}\n`)
  await writeFile(join(home, 'cluster.secret'), 'a secret of the cluster in this test')
  await writeFile(join(home, 'users'), '')
  const settings = [
    'listeners.web.pages=true', `listeners.web.advertise=${site}`, `cluster.secret_file=${home}/cluster.secret`,
    `auth.users_file=${home}/users`, 'auth.admins=admin', 'auth.oidc.refresh_interval=2s',
  ]
  nodes = await startCluster(3, () => settings, undefined, { config, dev: false })
  balancer = await startBalancer(port)
  pages = await openPages()
})

after(async () => {
  await Promise.all([keycloak?.stop(), ...nodes?.map((node) => node.stop()) ?? []])
  balancer?.close().closeAllConnections()
  if (home) await rm(home, { recursive: true })
  await pages?.close()
})

async function typePassword(page, name) {
  await page.locator('#password').waitFor()
  if (await page.locator('#reset-login').count()) await page.locator('#reset-login').click() // Keycloak offers the last user
  await page.locator('#username').fill(name)
  await page.locator('#password').fill(password)
  await page.locator('#kc-login').click()
}

// enter returns a new browser in which a user has logged in, with the token that its page has got.
async function enter(t, name, path = '/chat/') {
  const page = await pages.visit(t, site + path)
  page.addresses = []
  page.on('request', (sent) => page.addresses.push(sent.url()))
  await page.route('**/oidc/finish', async (route) => {
    const response = await route.fetch()
    Object.assign(page, { login: await response.json(), params: route.request().postDataJSON() })
    await route.fulfill({ response })
  })
  await button(page, signOn).click()
  await typePassword(page, name)
  await until(() => page.login)
  return page
}

const whoami = ({ login }) => call(site, '/api/v1/whoami', { token: login.token })
const idOf = async (name) => (await keycloak.administer('GET', `/team/users?username=${name}&exact=true`))[0].id
const alertOf = (page) => page.getByRole('alert').textContent()

test('a new user logs in to the page, the console and the inbox', async (t) => {
  const first = await pages.visit(t, `${site}/chat/`)
  await button(first, signOn).waitFor()
  await look(first, 'sso-chat')
  const page = await enter(t, 'mia')
  assert.equal(new Set(steps).size, 3)
  await call(site, '/api/v1/rooms', { token: page.login.token, body: { room: 'team', kind: 'public' } })
  await page.goto(`${site}/chat/#team`)
  await say(page, 'Hello')
  await page.reload()
  await say(page, 'Still here')
  assert.deepEqual(page.addresses.filter((address) => address.includes(page.login.token) || address.includes(page.login.renewal)), [])

  const operator = await enter(t, 'mia', '/console/')
  await operator.locator('.screens').waitFor()
  const inbox = await enter(t, 'mia', '/support/inbox/?desk=shop')
  await inbox.getByRole('link', { name: 'Settings' }).waitFor()
  await inbox.reload()
  await inbox.getByRole('link', { name: 'Settings' }).click()

  const agent = await enter(t, 'joon', '/support/inbox/?desk=shop')
  const [id] = /id=\w+/.exec(await alertOf(agent))
  await look(agent, 'sso-inbox')
  await inbox.getByRole('textbox', { name: 'User name' }).first().fill(id)
  await button(inbox, 'Add operator').click()
  await inbox.getByRole('button', { name: /^Remove id=/ }).waitFor()
  await button(agent, signOn).click()
  await typePassword(agent, 'joon')
  await agent.locator('button.me').waitFor()

  const linked = await enter(t, 'joon', '/chat/#team')
  await linked.getByText('Mia Park').first().waitFor()
  assert.equal(linked.url(), `${site}/chat/#team`)
})

test('the name admin makes nobody an admin', async (t) => {
  const page = await enter(t, 'admin', '/console/')
  assert.match(await alertOf(page), /^id=\w+ is not an admin/)
  await button(page, signOn).waitFor()
  await look(page, 'sso-console')
  const { user: id, admin } = await whoami(page)
  assert.deepEqual([id.slice(0, 3), admin], ['id=', false])
})

test('a link gives an existing account, with its rooms, to one person of the provider', async (t) => {
  const admin = await enter(t, 'mia')
  const asAdmin = (path, body) => call(site, `/api/v1${path}`, { token: admin.login.token, body })
  await asAdmin('/rooms', { room: 'board', kind: 'private', members: ['n.haddad'] })
  await asAdmin('/rooms/board/messages', { data: { text: 'From before the link' } })
  const invite = async (name) => (await asAdmin(`/users/${name}/password-link`, { reset: true })).url.replace(site, '')

  const linked = await enter(t, 'noor', await invite('n.haddad'))
  assert.equal(linked.login.user, 'n.haddad')
  await linked.locator('button.me').waitFor()
  const nextDay = await enter(t, 'noor', '/chat/#board')
  await nextDay.locator('article').getByText('From before the link').waitFor()
  assert.equal((await whoami(nextDay)).user, 'n.haddad')
  assert.match(await alertOf(await enter(t, 'noor', await invite('other'))), /^You already have the account n\.haddad\./)
})

test('after a logout another user can log in', async (t) => {
  const page = await enter(t, 'joon')
  await page.locator('button.me').click()
  page.login = undefined
  await page.getByText('Log out', { exact: true }).click()
  await button(page, signOn).click()
  await typePassword(page, 'mia')
  await page.locator('button.me').waitFor()
  assert.equal((await whoami(page)).name, 'Mia Park')
})

test('a callback works only once, and only in the browser that began it', async (t) => {
  const page = await enter(t, 'joon')
  const callback = page.addresses.find((address) => address.includes('/oidc/callback?'))
  await assert.rejects(call(site, '/api/v1/auth/oidc/finish', { body: page.params }), { code: 'unauthenticated' })
  const other = await pages.visit(t, callback)
  assert.match(await alertOf(other), /began in another browser/)
  assert.equal(other.url(), `${site}/chat/`)

  await button(other, signOn).click()
  await other.locator('#password').waitFor()
  const state = new URL(other.url()).searchParams.get('state')
  await other.goto(`${site}/api/v1/auth/oidc/callback?state=${state}&error=access_denied&error_description=<b>No</b>`)
  assert.match(await alertOf(other), /did not log you in \(<b>No<\/b>\)/)

  const direct = await pages.visit(t, `${nodes[0].url}/chat/`)
  await button(direct, signOn).click()
  assert.match(await alertOf(direct), new RegExp(`only on the pages under ${site}/`))
})

test('a key rotation logs nobody out, and a disabled user loses access', async (t) => {
  const [stayer, leaver] = [await enter(t, 'stayer'), await enter(t, 'leaver')]
  await leaver.locator('button.me').waitFor()
  const keys = '/team/components?type=org.keycloak.keys.KeyProvider'
  const old = (await keycloak.administer('GET', keys)).find(({ providerId }) => providerId === 'rsa-generated')
  await keycloak.administer('POST', '/team/components', { ...old, id: undefined, name: 'next', config: { priority: ['200'] } })
  await keycloak.administer('DELETE', `/team/components/${old.id}`)

  // The role arrives in an ID token with the new key.
  const [{ id: group }] = await keycloak.administer('GET', '/team/groups?search=chat-admins')
  await keycloak.administer('PUT', `/team/users/${await idOf('stayer')}/groups/${group}`)
  await until(async () => (await whoami(stayer)).admin)
  await whoami(leaver)

  await keycloak.administer('PUT', `/team/users/${await idOf('leaver')}`, { enabled: false })
  assert.match(await alertOf(leaver), /logged out/)
  await shows(() => whoami(leaver).catch(({ code }) => code), 'unauthenticated')
  await stayer.reload()
  await stayer.locator('button.me').waitFor()
  assert.doesNotMatch(nodes.map(({ log }) => log).join(''), /cannot refresh/)
})
