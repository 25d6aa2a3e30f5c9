// A client library meets nodes that are busy, behind or dead, temporary refusals, a new address and a new key.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { createSign, generateKeyPairSync } from 'node:crypto'
import { request } from '@madang/chat'
import mqtt from 'mqtt'
import { startFarCluster, startProxy } from '../proxy.mjs'
import { shows, until } from '../until.mjs'
import { callAs, has, isLong, launch, saveFile, scenario, serve, startFarTeam, startNode, startTeam, tokenOf } from './app.mjs'

const storedTexts = async (node, room) => (await callAs(node, 'bob', `/rooms/${room}/messages`)).messages.map(({ data }) => data.text)

scenario('busyNodes')('a chat that a full node rejects keeps its login and its outbox', async (t) => {
  const node = await startNode(t, { set: ['limits.connections=1'] })
  const ann = await launch(t, node.url).enter('ann', 'lobby')
  await ann.do('pause')
  await ann.do('send', 'waited')
  let other
  await until(async () => other = await mqtt.connectAsync(node.mqtt, { username: 'bob', password: 'x', reconnectPeriod: 0 }, false).catch(() => null))
  t.after(() => other.endAsync(true))
  await ann.do('resume')
  await ann.shows('isBusy', true)
  assert.deepEqual([await ann.do('status'), await ann.do('unsent')], ['offline', 1])
  await other.endAsync()
  await ann.shows('unsent', 0)
  await ann.shows('isBusy', false)
  assert.deepEqual(await storedTexts(node, 'lobby'), ['waited'])
})

scenario('suspension')('a suspension loses nothing, also across a restart, and the chat returns after it', async (t) => {
  const node = await startNode(t)
  const token = await tokenOf(node, 'admin')
  const suspend = (suspended) => request(node.url, '/api/v1/namespaces/acme', { method: 'PUT', token, body: { suspended } })
  await callAs(node, 'acme/ann', '/rooms', { room: 'team', kind: 'private' })
  let ann = await launch(t, node.url).enter('acme/ann', 'team')
  await suspend(true)
  await ann.shows('status', 'offline')
  await ann.do('send', 'waited')
  const hasFile = has('waitingFiles')
  if (hasFile) await ann.do('attach', `${saveFile('bytes')} photo`)
  await until(() => ann.countSaved(hasFile ? 'photo' : 'waited') > 0)
  await ann.do('pause') // It waits for the store.
  await ann.kill()

  ann = launch(t, node.url, { dir: ann.dir })
  await ann.do('resume')
  await ann.shows('lastError', 'suspended')
  assert.deepEqual([await ann.do('status'), await ann.do('unsent')], ['offline', hasFile ? 2 : 1])
  await suspend(false)
  await ann.shows('unsent', 0)
  const { messages } = await callAs(node, 'acme/ann', '/rooms/team/messages?view=chat')
  assert.deepEqual(messages.flatMap(({ data }) => data.text ?? []), hasFile ? ['waited', 'photo'] : ['waited'])
})

scenario('refusals')('a temporary refusal delays the room, and any other leaves the message to the user', async (t) => {
  const { node, bob, texts } = await startTeam(t)
  const ann = await launch(t, node.url).enter('ann', 'team')
  await bob.call('mod.slow', { room: 'team', seconds: 1 })
  await bob.call('mod.no_repeats', { room: 'team' })
  for (const text of ['one', 'two', 'two', 'three']) await ann.do('send', text)
  await shows(texts, ['one', 'two', 'three'])
  await ann.shows('pending', [['two', 'refused']])
  assert.deepEqual(await ann.do('refusals'), ['repeated'])
  await bob.call('mod.no_repeats', { room: 'team', on: false })
  await ann.do('retry', 'two')
  await shows(texts, ['one', 'two', 'three', 'two'])
})

scenario('filterLimit')('the app learns that an open room gets no live changes, also after a reconnect', async (t) => {
  const node = await startNode(t, { set: ['limits.filters_per_session=2'] }) // The list of rooms needs both.
  await callAs(node, 'ann', '/rooms', { room: 'team', kind: 'private' })
  const ann = launch(t, node.url)
  await ann.do('logIn', 'ann')
  await ann.resume()
  await ann.do('open', 'team')
  await ann.shows('lastError', 'limit')
  await ann.do('pause')
  await ann.resume()
  await ann.shows('lastError', 'limit')
})

// moveAddress starts Ann's app, which has an unsent message, with a new address of the same node.
async function moveAddress(t) {
  const { node, proxy, texts } = await startFarTeam(t)
  let ann = await launch(t, proxy.url).enter('ann', 'team')
  await ann.do('pause')
  await ann.do('send', 'waited')
  await ann.kill()
  proxy.switchOff()
  ann = launch(t, (await startProxy(t, node)).url, { dir: ann.dir })
  await ann.do('resume')
  await ann.shows('status', 'loggedOut')
  return { ann, texts }
}

scenario('tokenStaysHome')('the stored login does not work at a new address', async (t) => {
  assert.deepEqual((await moveAddress(t)).texts(), [])
})

scenario('newAddress')('the outbox continues at a new address of its cluster', async (t) => {
  const { ann, texts } = await moveAddress(t)
  await ann.do('logIn', 'ann')
  await shows(texts, ['waited'])
})

function newKey(kid) {
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 })
  const now = Math.floor(Date.now() / 1000)
  const signed = [{ alg: 'RS256', kid }, { sub: 'ann', iss: 'app', aud: 'chat', iat: now, exp: now + 3600 }]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.')
  const token = `${signed}.${createSign('sha256').update(signed).sign(privateKey, 'base64url')}`
  return { token, jwk: { ...publicKey.export({ format: 'jwk' }), kid, alg: 'RS256' } }
}

scenario('keyRotation')('a token with a key that the node cannot fetch yet logs nobody out', async (t) => {
  const [old, next] = [newKey('old'), newKey('next')]
  let keys = [old.jwk]
  let failures = 0
  const issuer = await serve(t, (_, response) => {
    if (keys) response.end(JSON.stringify({ keys }))
    else response.writeHead(503).end(String(++failures))
  })
  const { node, texts } = await startTeam(t, { set: [`auth.jwt.jwks_url=${issuer}`, 'auth.jwt.issuer=app', 'auth.jwt.audience=chat', 'auth.jwt.roles_claim=none'] })
  let ann = await launch(t, node.url, { token: old.token }).enter('', 'team')
  await ann.do('pause')
  await ann.do('send', 'waited')
  await ann.kill()
  keys = undefined
  ann = launch(t, node.url, { dir: ann.dir, token: next.token })
  await ann.do('resume')
  await until(() => failures > 0)
  assert.equal(await ann.do('status'), 'offline')
  keys = [next.jwk]
  await shows(texts, ['waited'], undefined, 90_000)
  await ann.shows('status', 'online')
})

// The recording of rule 6 tests in simulated time that a writer reconnects before idle clients.
const faults = {
  'is killed': ({ node }) => node.kill(),
  'falls behind': ({ node, partition }) => partition.isolate(node, true),
}

for (const [what, fail] of isLong ? Object.entries(faults) : []) {
  scenario('failover')(`a chat whose node ${what} goes on at another, and sends each message once`, async (t) => {
    const { proxy, urls, nodes, partition } = await startFarCluster(t)
    const ann = await launch(t, urls[0]).enter('ann', 'lobby')
    await ann.do('send', 'before')
    await ann.shows('unsent', 0)
    const { node } = proxy.target
    const other = nodes.find((one) => one !== node)
    await fail({ node, partition })
    await ann.do('send', 'during')
    await ann.shows('unsent', 0)
    await callAs(other, 'bob', '/rooms/lobby/messages', { data: { text: 'after' } })
    await ann.shows('texts', ['before', 'during', 'after'])
    assert.deepEqual(await storedTexts(other, 'lobby'), ['before', 'during', 'after'])
    await ann.shows('isBehind', false)
    assert.notEqual(proxy.target.node, node)
  })
}
