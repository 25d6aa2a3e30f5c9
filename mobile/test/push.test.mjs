// followPush against a real node, which sends to a mock of FCM and APNs.
import assert from 'node:assert/strict'
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { after, test } from 'node:test'
import { connect, logIn, logOut } from '@madang/chat'
import { start } from '../../web/test/madang.mjs'
import { shows, until } from '../../web/test/until.mjs'
import { importBuilt } from './built.mjs'

const { followPush, providerFor } = await importBuilt('push')
const { payloadOf } = await importBuilt('expo/notifications-payload')

// The requests of notifications by token, in the form that expo-notifications' native code gives them.
const received = new Map()
const service = createServer(async (request, answer) => {
  const body = await text(request)
  const add = (token, pushed) => received.set(token, [...received.get(token) ?? [], pushed])
  if (request.url.startsWith('/3/device/')) add(request.url.slice(10), { content: { data: null }, trigger: { payload: JSON.parse(body) } })
  if (request.url.endsWith(':send')) add(JSON.parse(body).message.token, { content: { data: JSON.parse(body).message.data }, trigger: {} })
  answer.end(JSON.stringify({ access_token: 'granted', token_type: 'Bearer', expires_in: 3600 }))
}).listen(0, '127.0.0.1')
await once(service, 'listening')

const directory = mkdtempSync(join(tmpdir(), 'madang-push-'))
function save(name, content) {
  writeFileSync(join(directory, name), typeof content === 'string' ? content : JSON.stringify(content))
  return join(directory, name)
}
const newKey = (type, options) => generateKeyPairSync(type, options).privateKey.export({ type: 'pkcs8', format: 'pem' })
const mock = { url: `http://127.0.0.1:${service.address().port}`, allow_private: true }
const google = save('google.json', {
  type: 'service_account', project_id: 'p', client_email: 'a@example.com', token_uri: `${mock.url}/token`, private_key: newKey('rsa', { modulusLength: 2048 }),
})
const apple = { ...mock, service: 'apns', key_file: save('apple.p8', newKey('ec', { namedCurve: 'P-256' })), key_id: 'ABC123DEFG', team_id: 'DEF123GHIJ', topic: 'a.b' }
const providers = [{ ...mock, name: 'android', service: 'fcm', display: 'app', key_file: google }, { ...apple, name: 'apns' }, { ...apple, name: 'xcode', sandbox: true }]
const node = await start({ config: save('madang.yaml', { push: { providers } }) })
after(async () => {
  await node.stop()
  service.close().closeAllConnections()
  rmSync(directory, { recursive: true })
})

async function enter(t, user, device = 'desk') {
  const login = await logIn(node.url, user, 'x', { device })
  const chat = connect({ url: node.url, login: async () => login })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  return { chat, login }
}

async function openPhone(t, user, token) {
  const phone = { ...await enter(t, user, 'phone'), token, shown: [], opened: [], problems: [] }
  const listen = (name) => (listener) => {
    phone[name] = listener
    return () => { delete phone[name] }
  }
  phone.push = followPush({
    token: async () => { if (phone.token instanceof Error) throw phone.token; return phone.token },
    onToken: listen('changeToken'),
    onTap: listen('tap'),
    filterBanners: listen('showsBanner'),
    async dismiss(isOver) { phone.shown = phone.shown.filter((target) => !isOver(target)) },
    async setBadge(count) { phone.badge = count },
  }, phone.chat, { user, shownRoom: () => phone.room, open: (room) => phone.opened.push(room), onProblem: ({ title }) => phone.problems.push(title) })
  await phone.push.refresh()
  return phone
}

const reached = async (chat) => (await chat.push.test({ title: 'Test' })).map(({ device, provider, status }) => `${device} ${provider} ${status}`)
const android = (token) => ({ provider: 'fcm', service: 'fcm', token })

test('the token reaches the device after the permission, follows changes, and ends at the logout', async (t) => {
  const phone = await openPhone(t, 'ann', null)
  const desk = await enter(t, 'ann')
  assert.deepEqual(await reached(desk.chat), [])
  phone.token = android('first')
  await phone.push.refresh()
  assert.deepEqual(await reached(desk.chat), ['phone android sent'])
  assert.deepEqual(payloadOf(received.get('first')[0]), { user: 'ann', room: '', isClear: false })

  phone.changeToken(phone.token = android('second'))
  await phone.push.refresh()
  await reached(desk.chat)
  assert.deepEqual([received.get('first').length, received.get('second').length], [1, 1])

  phone.push.stop()
  assert.deepEqual([phone.changeToken, phone.tap, phone.showsBanner], [undefined, undefined, undefined])
  await logOut(node.url, phone.login)
  assert.deepEqual([await reached(desk.chat), phone.problems], [[], []])
})

test('a token that the system could not give is reported, and set at the next connect', async (t) => {
  const phone = await openPhone(t, 'bob', new Error('SERVICE_NOT_AVAILABLE'))
  assert.match(phone.problems[0], /SERVICE_NOT_AVAILABLE/)
  await phone.chat.pause()
  phone.token = { provider: 'apns-dev', service: 'apns-sandbox', token: 'b0b0' }
  phone.chat.resume()
  await phone.push.refresh()
  await shows(async () => (await phone.chat.call('devices.list')).devices.some(({ push }) => push), true)
  assert.deepEqual(await reached(phone.chat), ['phone xcode sent'])
})

for (const [user, token] of [['cat', android('cats')], ['dan', { provider: 'apns', service: 'apns', token: 'da00' }]]) {
  test(`a push by ${token.service} opens its room, and goes when another device has read it`, async (t) => {
    const [writer, desk, phone] = [await enter(t, `${user}-friend`), await enter(t, user), await openPhone(t, user, token)]
    const room = await writer.chat.create(`${user}-club`, { kind: 'private', members: [user] })
    await until(() => phone.chat.rooms.length === 1, phone.chat)
    await phone.chat.pause()
    const { seq } = await room.post('hello')
    await until(() => received.has(token.token))
    const [request] = received.get(token.token)
    const target = payloadOf(request)
    assert.deepEqual(target, { user, room: room.id, seq, isClear: false })
    if (token.service === 'fcm') assert.deepEqual([request.content.data.channelId, request.content.data.message], ['messages', 'cat-friend: hello'])

    const foreign = { ...target, user: 'former' }
    phone.shown = [target, foreign]
    for (const tapped of [foreign, { user, room: '' }, target]) phone.tap(tapped)
    assert.deepEqual(phone.opened, [room.id])
    assert.deepEqual(phone.shown.map(phone.showsBanner), [true, false])
    phone.room = room.id
    assert.equal(phone.showsBanner(target), false)

    phone.chat.resume()
    await shows(() => [phone.shown, phone.badge], [[target], 1])
    await until(() => desk.chat.room(room.id).unread === 1, desk.chat)
    desk.chat.room(room.id).markRead(seq)
    await shows(() => [phone.shown, phone.badge], [[], 0])
    await shows(() => payloadOf(received.get(token.token).at(-1)), { ...target, isClear: true })
  })
}

test('a connect removes the notifications of a deleted message, and of a room after a ban', async (t) => {
  const [writer, phone] = [await enter(t, 'eve-friend'), await openPhone(t, 'eve', null)]
  await phone.chat.pause()
  const rooms = await Promise.all(['kept', 'deleted', 'banned'].map((id) => writer.chat.create(id, { kind: 'private', members: ['eve'] })))
  const messages = await Promise.all(rooms.map((room) => room.post('hello')))
  const [custom, ...targets] = [{ user: 'eve', room: '' }, ...rooms.map(({ id }, i) => ({ user: 'eve', room: id, seq: messages[i].seq }))]
  phone.shown = [custom, ...targets]
  rooms[1].delete(messages[1])
  await rooms[2].moderation.ban('eve')
  await writer.chat.close()
  phone.chat.resume()
  await shows(() => phone.shown, [custom, targets[0]])
})

test('a token never goes to a provider of another service, or to a guessed one', () => {
  const sandbox = { provider: 'apns-dev', service: 'apns-sandbox' }
  assert.equal(providerFor(sandbox, { apns: 'apns-sandbox' }), 'apns')
  assert.equal(providerFor(sandbox, { 'apns-dev': 'apns-sandbox', other: 'apns-sandbox' }), 'apns-dev')
  assert.equal(providerFor({ provider: 'mine' }, { fcm: 'fcm' }), 'mine')
  assert.equal(providerFor(android('t')), 'fcm')
  assert.throws(() => providerFor(android('t'), { a: 'fcm', b: 'fcm' }), /several providers/)
  assert.throws(() => providerFor({ provider: 'apns', service: 'apns' }, { apns: 'apns-sandbox' }), /no provider/)
})

test('a contact request opens the list of people, and its answer clears it', async (t) => {
  const [sender, phone] = [await enter(t, 'gus'), await openPhone(t, 'hal', android('hals'))]
  await phone.chat.pause()
  const pushed = async (count) => {
    await shows(() => received.get('hals')?.length, count)
    return payloadOf(received.get('hals').at(-1))
  }
  await sender.chat.call('contacts.add', { user: 'hal' })
  const { tag, ...request } = await pushed(1)
  assert.deepEqual(request, { user: 'hal', room: '', isClear: false, list: 'people', seq: 1 })
  await (await enter(t, 'hal')).chat.call('contacts.add', { user: 'gus' })
  assert.deepEqual(await pushed(2), { user: 'hal', room: '~', isClear: true, tag, seq: 1 })
})
