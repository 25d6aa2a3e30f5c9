// An app on one of the client libraries chats with a user of the JavaScript library, on a real node.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { generateKeyPairSync, randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { test } from 'node:test'
import { request } from '@madang/chat'
import { fillRoom, numbered } from '../chats.mjs'
import { binary } from '../madang.mjs'
import { terminals } from '../ride/riders.mjs'
import { shows, until } from '../until.mjs'
import { backUp, callAs, has, launch, newDirectory, run, saveFile, scenario, sdk, serve, startFarTeam, startNode, startTeam, tokenOf } from './app.mjs'

const lengthsOf = (texts) => texts.map((text) => text?.length ?? 0)

scenario('messages')('messages, their changes, read marks and typing reach the other side', async (t) => {
  const { node, bob, team, texts } = await startTeam(t)
  const ann = await launch(t, node.url).enter('ann', 'team')
  await ann.do('send', '안녕 👨‍👩‍👧')
  await shows(texts, ['안녕 👨‍👩‍👧'])
  await ann.shows('texts', ['안녕 👨‍👩‍👧'])
  await ann.do('edit', '안녕 👨‍👩‍👧')
  await shows(texts, ['edited 안녕 👨‍👩‍👧'])
  await ann.shows('texts', ['edited 안녕 👨‍👩‍👧'])
  await ann.do('delete', 'edited 안녕 👨‍👩‍👧')
  await shows(() => team.messages[0].deleted, true)

  await team.post('hello')
  await ann.shows('rooms', 1, ([row]) => row.unread)
  await ann.shows('texts', [null, 'hello'])
  await ann.do('react', 'hello')
  await ann.do('read', 'hello')
  await shows(() => team.messages[1].unreadCount, 0)
  await ann.shows('unsent', 0)
  await ann.shows('newest', { '👍': 1 }, (entry) => entry.reactions)
  await ann.do('type')
  await shows(() => team.typing.length, 1)

  await ann.do('openDirect', 'bob')
  await ann.do('send', 'only for you')
  await ann.shows('rooms', ['dm~ann~bob', 'team'], (rows) => rows.map(({ room }) => room))
  await ann.shows('newest', 1, (entry) => entry?.seq)
  await shows(async () => (await bob.call('presence.get', { room: 'team' })).online.map(({ user }) => user), ['bob'])
})

scenario('presence')('the receipts, the typing and the presence of others show', async (t) => {
  const { node, bob, team, texts } = await startTeam(t)
  await callAs(node, 'ann', '/rooms/team/join', {}) // she accepts the room
  const ann = await launch(t, node.url).enter('ann', 'team')
  await ann.do('watch', 'bob')
  await ann.shows('isOnline', true)
  await ann.shows('present', ['ann', 'bob'])
  team.startTyping()
  await ann.shows('typing', ['bob'])

  await ann.do('send', 'hello')
  await shows(texts, ['hello'])
  await shows(() => ann.do('receipts', 'hello'), [[], ['bob']])
  team.markRead(team.messages[0].seq)
  await shows(() => ann.do('receipts', 'hello'), [['bob'], []])
  await bob.close()
  await ann.shows('isOnline', false)
})

scenario('messages')('ids with | and @ work in a direct room, in calls and in the paths of uploads and history', async (t) => {
  const node = await startNode(t)
  const users = ['auth0|64f1c2', 'ann@example.com']
  const [mia, ann] = [launch(t, node.url, { token: await tokenOf(node, users[0]) }), launch(t, node.url)]
  await mia.do('logIn')
  await ann.do('logIn', users[1])
  await mia.resume()
  await mia.do('openDirect', users[1])
  const longest = 'x'.repeat(256 * 1024 - 70) // Only HTTP returns it in a page of history.
  await mia.do('send', longest)
  await mia.shows('unsent', 0)
  assert.deepEqual(await mia.do('refusals'), [])
  assert.equal(await (await fetch(await mia.do('sendFile', saveFile('a note')))).text(), 'a note')
  await mia.shows('unsent', 0)

  await ann.resume()
  await ann.do('openDirect', users[0])
  await ann.shows('rooms', ['dm~ann@example.com~auth0|64f1c2'], (rows) => rows.map(({ room }) => room))
  await ann.shows('isCurrent', true)
  if (has('feeds')) await ann.do('loadOlder')
  await ann.do('send', 'hello')
  for (const app of [ann, mia]) await app.shows('texts', [longest.length, 0, 5], lengthsOf)
  await mia.do('read', 'hello')
  if (has('presence')) {
    await shows(() => ann.do('receipts', 'hello'), [[users[0]], []])
    await ann.do('watch', users[0])
    await ann.shows('isOnline', true)
  }
  assert.deepEqual([await ann.do('block', users[0]), await mia.do('block', users[1])], users)

  await ann.do('pause')
  await ann.kill()
  const again = launch(t, node.url, { dir: ann.dir })
  await again.do('openDirect', users[0])
  assert.equal((await again.do('texts')).at(-1), 'hello')
})

scenario('threads')('a thread has its replies, counts and mentions', async (t) => {
  const { node, bob, team } = await startTeam(t)
  const { seq: thread } = await team.post('where?')
  const mention = (text) => callAs(node, 'bob', '/rooms/team/messages', { data: { text }, thread, mentions: ['ann'] })
  const mentions = async () => (await callAs(node, 'ann', '/rooms')).rooms[0].mentions
  const first = await mention('noodles')
  const ann = await launch(t, node.url).enter('ann', 'team')
  await ann.do('openThread', 'where?')
  await ann.do('reply', 'rice')
  await ann.shows('counts', [2, 1])
  await ann.shows('replies', ['noodles', 'rice'])
  assert.equal(await mentions(), 1)
  await ann.do('readThread', 'noodles')
  await shows(mentions, undefined)
  await bob.call('mod.delete', { room: 'team', seq: first.seq })
  await ann.shows('counts', [1, null])

  await mention('soup')
  await ann.shows('replies', ['rice', 'soup'])
  await ann.do('pause')
  await ann.do('read', 'soup')
  await ann.do('pause')
  await ann.kill()
  await launch(t, node.url, { dir: ann.dir }).resume()
  await shows(mentions, undefined)
})

scenario('streams')('a stream grows, also for a reader who comes late', async (t) => {
  const { node, team, texts } = await startTeam(t)
  const pieces = new globalThis.TransformStream()
  const writer = pieces.writable.getWriter()
  const result = team.stream(pieces.readable)
  await writer.write('바다')
  await shows(texts, ['바다'])
  const ann = await launch(t, node.url).enter('ann', 'team')
  await writer.write('로 가자')
  await ann.shows('texts', ['바다로 가자'])
  await writer.write('!')
  await writer.close()
  await result
  await ann.shows('newest', ['바다로 가자!', undefined], ({ data, open }) => [data.text, open])
})

scenario('savedMessages')('odd data and the largest message hide nothing, live, in a page and in the store', async (t) => {
  const { node } = await startTeam(t)
  const ann = await launch(t, node.url).enter('ann', 'team')
  const odd = [
    '{"text":7}', '{"text":null}', '[1e308,-1e-400,9223372036854775808,-0.0,123456789012345678901234567890]', 'null',
    String.raw`{"\u0000":"\u0000","\ud83d":"\udc00","\u00e9":1,"e\u0301":2,"a":1,"a":2}`, `${'['.repeat(55)}${']'.repeat(55)}`,
    JSON.stringify('x'.repeat(256 * 1024 - 40)),
  ]
  const headers = { Authorization: `Bearer ${await tokenOf(node, 'bob')}`, 'Content-Type': 'application/json' }
  for (const data of [...odd, '{"text":"last"}']) {
    const response = await fetch(`${node.url}/api/v1/rooms/team/messages`, { method: 'POST', headers, body: `{"type":"odd","data":${data}}` })
    assert.equal(response.status, 201, await response.text())
  }
  const wanted = [...odd.map(() => null), 'last']
  await ann.shows('texts', wanted)
  await ann.do('pause')
  await ann.kill()
  const again = launch(t, node.url, { dir: ann.dir })
  await again.do('open', 'team')
  assert.deepEqual(await again.do('texts'), wanted)
  const second = await launch(t, node.url).enter('ann', 'team')
  for (let pages = has('feeds') ? 2 : 0; pages > 0; pages--) await second.do('loadOlder')
  assert.deepEqual(await second.do('texts'), wanted)
  await second.do('pause')
  if (sdk !== 'python') assert.equal(second.countSaved(odd.at(-1)), 1) // SQLite splits a large value.
})

scenario('bans')('refusals have the code of the broker, and a ban empties the screen and the store', async (t) => {
  const { node, bob, team } = await startTeam(t)
  await team.post('for members')
  const ann = await launch(t, node.url).enter('ann', 'team')
  await assert.rejects(ann.do('open', 'a/#'), { code: sdk === 'javascript' ? 'not_found' : 'bad_payload' }) // as released
  for (const text of ['x'.repeat(257 * 1024), 'x'.repeat(2 << 20), 'small']) await ann.do('send', text)
  await ann.shows('texts', ['for members', 'small'])
  await until(() => ann.countSaved('for members') > 0)
  await bob.call('mod.ban', { room: 'team', user: 'ann' })
  await ann.shows('texts', [])
  await ann.shows('error', 'banned')
  await assert.rejects(ann.do('join', 'team'), { code: 'banned' })
  await ann.do('send', 'let me in')
  await ann.shows('refusals', ['too_large', 'too_large', 'banned'])
  await shows(() => ann.countSaved('for members'), 0)
})

for (const when of ['online', 'paused']) scenario('erasures')(`a user who is erased while the app is ${when} leaves the open room and the store`, async (t) => {
  const { node, bob, team } = await startTeam(t)
  const user = 'forgotten'
  await bob.call('room.invite', { room: 'team', user })
  const write = (text, thread) => callAs(node, user, '/rooms/team/messages', { data: { text }, thread })
  await write('old secret')
  await fillRoom(node, 'bob', 'team', numbered(60))
  await write('secret reply', (await team.post('where?')).seq)
  await write('last secret')

  const ann = await launch(t, node.url).enter('ann', 'team')
  const views = has('threads') ? ['texts', 'feedTexts', 'replies'] : ['texts']
  const showsSecret = (view, text) => ann.shows(view, true, (texts) => texts.includes(text))
  await showsSecret('texts', 'last secret')
  if (has('threads')) {
    await ann.do('openFeed', 'team')
    await showsSecret('feedTexts', 'last secret')
    await ann.do('openThread', 'where?')
    await showsSecret('replies', 'secret reply')
    for (const action of ['loadOlder', 'older']) await ann.do(action)
    for (const view of ['texts', 'feedTexts']) await showsSecret(view, 'old secret')
  }
  await until(() => ann.countSaved('last secret') > 0)

  if (when === 'paused') await ann.do('pause')
  await request(node.url, `/api/v1/users/${user}?mode=erase`, { method: 'DELETE', token: await tokenOf(node, 'admin') })
  await until(async () => (await callAs(node, 'admin', `/users/${user}`)).removed?.done_at)
  if (when === 'paused') await ann.resume()
  for (const view of views) await ann.shows(view, [], (texts) => texts.filter((text) => text?.includes('secret')))
  await ann.shows('texts', true, (texts) => texts.includes('where?'))
  await shows(() => ['old secret', 'secret reply', 'last secret', user].filter(ann.countSaved), [])
})

scenario('outbox')('an app that is killed with a full outbox loses, doubles and reorders nothing', async (t) => {
  const { proxy, team, texts } = await startFarTeam(t, { rtt: 10 })
  let ann = await launch(t, proxy.url).enter('ann', 'team')
  const written = Array.from({ length: 200 }, (_, i) => `m${i}`)
  proxy.switchOff()
  for (const text of written) await ann.do('send', text)
  assert.equal(await ann.do('unsent'), 200)
  for (const stored of [1, 30, 60, 90, 120, 200]) {
    await ann.kill()
    proxy.switchOn()
    ann = launch(t, proxy.url, { dir: ann.dir })
    await ann.do('resume')
    await until(() => texts().length >= stored, team)
  }
  await ann.shows('unsent', 0)
  await team.post('end')
  await shows(texts, [...written, 'end'])
})

scenario('logins')('a logout ends the pushes, and a revoked login deletes the data', async (t) => {
  const key = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' })
  const apple = await serve(t, (_, response) => response.end())
  const provider = { name: 'apns', key_file: saveFile(key), key_id: 'ABC123DEFG', team_id: 'DEF123GHIJ', topic: 'a.b', url: apple, allow_private: true }
  const { node, team } = await startTeam(t, { config: saveFile(JSON.stringify({ push: { providers: [provider] } })) })
  const pushed = async () => (await callAs(node, 'ann', '/me/devices')).devices.filter(({ push }) => push)
  await team.post('private')
  const ann = launch(t, node.url, { token: await tokenOf(node, 'ann') })
  await ann.do('push', 'ab'.repeat(32))
  const revoke = async () => callAs(node, 'ann', '/auth/logout', { device: (await pushed())[0].device })
  for (const [user, end] of [['', () => ann.do('logOut')], ['ann', () => ann.do('logOut')], ['ann', revoke]]) {
    await ann.enter(user, 'team')
    await shows(async () => (await pushed()).length, 1)
    await until(() => ann.countSaved('private') > 0)
    await end()
    await ann.shows('status', 'loggedOut')
    assert.deepEqual(await ann.do('texts'), [])
    assert.deepEqual(await pushed(), [])
    await shows(() => ann.countSaved('private'), 0)
  }
})

scenario('ownToken')("an issuer's token of another user sends nothing", async (t) => {
  const { node, team, texts } = await startTeam(t)
  const dir = newDirectory()
  const launchAs = async (user) => launch(t, node.url, { dir, token: await tokenOf(node, user) })
  for (const user of ['bob', 'shop/ann']) {
    const ann = await launchAs('ann')
    if (has('boundChat')) assert.equal(await ann.do('status'), 'loggedOut')
    await ann.do('logIn')
    await ann.do('open', 'team')
    await ann.do('send', `not of ${user}`)
    await ann.kill()
    const token = await tokenOf(node, user)
    const other = launch(t, node.url, { dir, token })
    await other.do('resume')
    await other.shows('status', has('boundChat') ? 'loggedOut' : 'online')
    if (['swift', 'dart'].includes(sdk)) await shows(() => ann.countSaved('"ended":[{'), 1) // They save the logout first.
    await other.kill()
    assert.equal(ann.countSaved(token), 0)
    assert.ok(!texts().includes(`not of ${user}`))
  }
  await (await launchAs('ann')).enter('', 'team')
  await shows(texts, ['not of bob', 'not of shop/ann'])
  assert.deepEqual(team.messages.map(({ from }) => from.id), ['ann', 'ann'])
})

scenario('restores')('a login outlasts an empty node that waits for its restore', async (t) => {
  const key = join(newDirectory(), 'key')
  execFileSync(binary, ['backup', '--new-key', key], { stdio: 'pipe' })
  const backups = newDirectory()
  const set = [`backup.url=${backups}`, `backup.key_file=${key}`]
  const { node, proxy, target, texts } = await startFarTeam(t, {}, set)
  await until(async () => /^madang_backup_\w*timestamp\w* [1-9]/m.test(await (await fetch(`${node.ops}/metrics`)).text()))
  const first = await launch(t, proxy.url).enter('ann', 'team')
  await first.do('pause')
  await first.do('send', 'waited')
  target.url = (await startNode(t, { set })).url
  proxy.switchOff() // An idle HTTP connection would still lead to the old node.
  proxy.switchOn()
  await first.do('resume')
  await first.shows('isBusy', true)
  await first.do('pause')
  await first.kill()
  target.url = node.url
  await launch(t, proxy.url, { dir: first.dir }).resume()
  await shows(texts, ['waited'])
})

scenario('restores')('a restored cluster replaces the saved messages, and takes the outbox', async (t) => {
  const { node, bob, team, proxy, target } = await startFarTeam(t)
  const ann = await launch(t, proxy.url).enter('ann', 'team')
  await team.post('kept')
  const fill = await backUp(node)
  await team.post('lost')
  await ann.shows('texts', ['kept', 'lost'])
  await bob.close()
  await node.kill()
  await ann.do('send', 'waited')
  target.url = (await startNode(t, { fill })).url
  await ann.resume()
  await ann.shows('texts', ['kept', 'waited'])
  assert.equal((await ann.do('newest')).seq, (await callAs(target, 'bob', '/rooms/team/messages')).head)
  await shows(() => ann.countSaved('"lost"'), 0)
})

scenario('uploads')('a file of 20 MB passes a link that breaks after each 3 MB', async (t) => {
  const { node, proxy, team } = await startFarTeam(t, { kbit: 80_000 })
  const ann = await launch(t, proxy.url).enter('ann', 'team')
  const content = randomBytes(20_000_000)
  const sent = ann.do('sendFile', saveFile(content))
  for (let limit = 3_000_000; limit <= 15_000_000; limit += 3_000_000) {
    await until(() => proxy.bytes > limit)
    proxy.switchOff()
    proxy.switchOn()
  }
  const link = (await sent).replace(proxy.url, node.url)
  t.diagnostic(`the upload took ${proxy.bytes} bytes`)
  assert.ok(proxy.bytes < 1.5 * content.length, `${proxy.bytes} bytes`)
  assert.ok(content.equals(new Uint8Array(await (await fetch(link)).arrayBuffer())))
  await shows(() => team.messages[0]?.files[0].name, '사진 a+b&c.bin')
})

// trusting returns the options with which only one app takes a certificate for an authority.
function trusting(cert) {
  if (sdk === 'javascript' || sdk === 'python') return { env: { NODE_EXTRA_CA_CERTS: cert, SSL_CERT_FILE: cert } }
  if (sdk === 'kotlin') {
    const store = join(newDirectory(), 'store')
    execFileSync('keytool', ['-importcert', '-noprompt', '-file', cert, '-keystore', store, '-storepass', 'secret'], { stdio: 'pipe' })
    return { env: { JDK_JAVA_OPTIONS: `-Djavax.net.ssl.trustStore=${store} -Djavax.net.ssl.trustStorePassword=secret` } }
  }
  const replaceAuthorities = 'mount --bind "$0" /etc/ssl/certs/ca-certificates.crt && exec "$@"'
  return { prefix: ['unshare', process.getuid() === 0 ? '-m' : '-rm', 'sh', '-c', replaceAuthorities, cert] }
}

scenario('tls')('it chats over TLS, and refuses an unknown certificate', async (t) => {
  const [cert, key] = [saveFile(''), saveFile('')]
  const names = ['-subj', '/CN=127.0.0.1', '-addext', 'subjectAltName=IP:127.0.0.1']
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...names, '-out', cert, '-keyout', key], { stdio: 'pipe' })
  const node = await startNode(t, { set: [`listeners.web.cert_file=${cert}`, `listeners.web.key_file=${key}`] })
  const url = node.url.replace('http', 'https')
  if (has('loginCall')) await assert.rejects(launch(t, url).do('logIn', 'ann'), { code: 'offline' })
  const ann = await launch(t, url, trusting(cert)).enter('ann', 'lobby')
  await ann.do('send', 'first')
  await ann.shows('unsent', 0)
  const bob = await launch(t, url, trusting(cert)).enter('bob', 'lobby')
  await bob.do('send', 'x'.repeat(200_000))
  await bob.do('sendFile', saveFile(randomBytes(300_000)))
  await ann.shows('texts', [5, 200_000, 0], lengthsOf)
})

scenario('redirects')('a redirect gets no password, and a refused WebSocket means a busy node', async (t) => {
  const paths = []
  let logIn = (response) => response.writeHead(307, { Location: '/elsewhere' }).end()
  const url = await serve(t, ({ url: path }, response) => {
    paths.push(path)
    if (path.endsWith('/connect')) response.end('{"servers":[],"lineage":"a"}')
    else if (path.endsWith('/login')) logIn(response)
    else response.writeHead(503, { 'Retry-After': '7' }).end('busy')
  })
  const ann = launch(t, url)
  if (has('loginCall')) {
    await assert.rejects(ann.do('logIn', 'ann'), { code: 'offline' })
  } else {
    await ann.do('logIn', 'ann')
    await ann.do('resume')
    await until(() => paths.length > 2)
  }
  assert.deepEqual([...new Set(paths)], [...sdk === 'javascript' ? [] : ['/api/v1/connect'], '/api/v1/auth/login'])
  logIn = (response) => response.end(JSON.stringify({ token: 't', renewal: 'r', expires_at: Date.now() + 3_600_000 }))
  await ann.do('logIn', 'ann')
  await ann.do('resume')
  await ann.shows('isBusy', true)
})

if (terminals[sdk]) test('the terminal chat prints, sends and ends with its input', async (t) => {
  const { node, team, texts } = await startTeam(t, { users: { ann: 'x', bob: 'x' } })
  await team.post('hello\u001b[2J')
  const ann = run(t, [...terminals[sdk], node.url, 'ann', 'team', newDirectory()], { env: { MADANG_PASSWORD: 'x' } })
  assert.equal(await ann.nextLine(/^bob/), 'bob: hello [2J')
  ann.stdin.end('one\ntwo\n')
  assert.deepEqual(await ann.exited, [0, null])
  await shows(() => texts().slice(1), ['one', 'two'])
})
