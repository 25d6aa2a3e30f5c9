// Follows the recipe of docs/build/issuer.md with a real Keycloak, which make test-services installs.
import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { connect } from '@madang/chat'
import { decodeJwt } from 'jose'
import { start } from '../madang.mjs'
import { blocks, web } from '../package.mjs'
import { shows, until } from '../until.mjs'
import { startKeycloak, user } from './keycloak.mjs'

const lifespan = 60 // seconds of an access token
const minute = 60_000

const client = (clientId) => ({ clientId, publicClient: true, directAccessGrantsEnabled: true })
const realm = {
  accessTokenLifespan: lifespan,
  clients: [client('chat'), client('wiki')],
  roles: { realm: [{ name: 'admin' }], client: { chat: [{ name: 'admin' }], wiki: [{ name: 'admin' }] } },
  users: [
    user('mia', { firstName: 'Mia', lastName: 'Park', clientRoles: { chat: ['admin'] } }),
    user('joon', { realmRoles: ['admin'], clientRoles: { wiki: ['admin'] } }),
  ],
}

let keycloak, home, config

before(async () => {
  keycloak = await startKeycloak(realm)
  const [recipe] = blocks((await readFile(join(web, '../docs/build/issuer.md'), 'utf8')).split('### Keycloak')[1], 'yaml')
  home = await mkdtemp(join(tmpdir(), 'madang-keycloak-'))
  config = join(home, 'madang.yaml')
  await writeFile(config, recipe.replaceAll('https://id.example.com', keycloak.url))
})

after(async () => {
  await keycloak?.stop()
  if (home) await rm(home, { recursive: true })
})

async function startNode(t) {
  const node = await start({ config, dev: false })
  t.after(() => node.stop())
  return node
}

// enter connects as an app does: it passes on the access token, and gets the next one with the refresh token.
function enter(t, { url }, username, clientId = 'chat') {
  const tokens = []
  const login = async () => {
    const last = tokens.at(-1)?.refresh_token
    tokens.push(await (last ? keycloak.grant('team', { grant_type: 'refresh_token', client_id: clientId, refresh_token: last }) : keycloak.logIn(username, clientId)))
    const token = tokens.at(-1).access_token
    const { sub, exp } = decodeJwt(token)
    return { user: sub, token, expires_at: exp * 1000 }
  }
  const chat = connect({ url, login })
  t.after(() => chat.close())
  return { chat, claims: () => tokens.map((granted) => decodeJwt(granted.access_token)) }
}

test('users have their names, and only the role of the client chat makes an admin', async (t) => {
  const node = await startNode(t)
  const [mia, joon] = [enter(t, node, 'mia'), enter(t, node, 'joon')]
  for (const { chat } of [mia, joon]) await shows(() => chat.status, 'online', chat)
  const [miaId, joonId] = [mia, joon].map(({ claims }) => claims()[0].sub)

  const room = mia.chat.direct(joonId)
  await room.open()
  room.send('Hello')
  await shows(() => room.messages.map(({ status }) => status), ['sent'], room)
  joon.chat.direct(miaId).send('Hi')
  await shows(() => room.messages.map(({ from }) => [from.id, from.name]), [[miaId, 'Mia Park'], [joonId, 'joon']], room)

  await mia.chat.rules.set({ invite: 'members' })
  const [{ realm_access: ofRealm, resource_access: ofClients }] = joon.claims()
  assert.deepEqual([ofRealm.roles, ofClients.wiki.roles], [['admin'], ['admin']])
  await assert.rejects(joon.chat.rules.set({ invite: 'operators' }), { code: 'forbidden' })
})

test('a token of another client of the realm is refused', async (t) => {
  const { chat } = enter(t, await startNode(t), 'mia', 'wiki')
  const problems = []
  chat.on('problem', (problem) => problems.push(problem))
  await shows(() => [chat.status, problems.map(({ code }) => code)], ['logged-out', ['unauthenticated']], chat)
  assert.match(problems[0].message, /claim azp/)
})

test('one connection lasts five minutes with tokens of 60 s', async (t) => {
  const node = await startNode(t)
  const { chat, claims } = enter(t, node, 'mia')
  await shows(() => chat.status, 'online', chat)
  const statuses = new Set()
  chat.on('change', () => statuses.add(chat.status))
  await until(() => claims().at(-1).iat - claims()[0].iat > 5 * 60 || chat.status !== 'online', chat, 7 * minute)

  assert.equal((await chat.call('namespace.get')).admin, true)
  assert.deepEqual([...statuses.add(chat.status)], ['online'])
  assert.match(await (await fetch(`${node.ops}/metrics`)).text(), /^madang_connections_opened_total 1$/m)
  assert.deepEqual(new Set(claims().map(({ iat, exp }) => exp - iat)), new Set([lifespan]))
  assert.ok(claims().length <= 15, `the library has asked for ${claims().length} tokens, not for one each half minute`)
})
