// The resources of the client library: they load on first use, follow their topics, and are right after a lost connection.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { logIn, register, renew } from '@madang/chat'
import { fillRoom, numbered, openChat, openShared } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, shows, until, userKeys } from './until.mjs'

let node
before(async () => { node = await start({ set: ['rooms.presence_grace=0s', 'limits.messages_per_second=0'] }) })
after(() => node.stop())

const user = (t, name, options) => openChat(t, node, name, options)
const ids = ({ items }) => items.map((item) => (item.user ?? item).id)

// watch follows a resource as a screen does. It reads the content only after a change event.
function watch(t, resource, read) {
  let shown = read(resource)
  t.after(resource.on('change', () => { shown = read(resource) }))
  return () => shown
}

test('a resource loads at its first use, and not again while nothing changes', async (t) => {
  const { chat, calls } = await openShared(t, node, 'lazy')
  const { contacts } = chat
  const count = () => calls.filter(({ method }) => method === 'contacts.list').length
  assert.deepEqual(calls.map(({ method }) => method), ['home'])
  assert.deepEqual([contacts.status, contacts.items], ['loading', []])
  await Promise.all([contacts.load(), contacts.load()])
  assert.deepEqual([contacts.status, count()], ['ready', 1])
  assert.equal(contacts.items, contacts.items)
  await contacts.reload()
  assert.equal(count(), 2)
})

test('a resource that cannot load says why, and can be loaded again', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('closed', { kind: 'private' })
  const { memberList } = bob.room('closed')
  await assert.rejects(memberList.load(), { code: 'not_member' })
  assert.deepEqual([memberList.status, memberList.problem.code], ['failed', 'not_member'])
  await room.invite('bob')
  await memberList.load()
  assert.deepEqual([memberList.status, memberList.problem, ids(memberList)], ['ready', undefined, ['ann', 'bob']])
})

test('contacts, blocks, settings and the inbox follow other devices, also across a lost connection', async (t) => {
  const [{ chat, client }, phone, fay] = await Promise.all([openShared(t, node, 'eve'), user(t, 'eve'), user(t, 'fay')])
  const contacts = watch(t, chat.contacts, ({ items }) => items.map(({ user, status }) => `${user.id} ${status}`))
  const blocks = watch(t, chat.blocks, ids)
  const settings = watch(t, chat.settings, ({ values }) => values)
  const inbox = watch(t, chat.inbox, ({ unread }) => unread)
  const screen = () => [contacts(), blocks(), settings(), inbox()]

  await fay.contacts.add('eve')
  await phone.blocks.add('gus')
  await phone.settings.set({ theme: 'dark', size: 2 })
  await shows(screen, [['fay requested'], ['gus'], { theme: 'dark', size: 2 }, 1])
  await phone.inbox.markRead()
  await shows(inbox, 0)

  await client.endAsync()
  await phone.contacts.add('fay')
  await phone.blocks.remove('gus')
  await phone.settings.set({ size: null })
  client.reconnect()
  await shows(screen, [['fay mutual'], [], { theme: 'dark' }, 0])
  await chat.contacts.remove('fay')
  assert.ok(chat.contacts.items.every(({ status }) => status !== 'mutual'), 'a write shows when it returns')
  await assert.rejects(chat.settings.set({ theme: 'blue' }, 0), { code: 'conflict' })
})

test('a user has a profile, a presence and a last activity', async (t) => {
  await register(node.url, { user: 'hal', password: 'correct horse', name: 'Hal' })
  const [hal, ida] = await Promise.all([user(t, 'hal'), user(t, 'ida')])
  const person = ida.user('hal')
  await person.load()
  assert.deepEqual([person.exists, person.user.name, person.online], [true, 'Hal', undefined], 'a stranger sees no presence')
  const shown = watch(t, person, ({ user, online }) => [user.name, user.avatar, online])
  await hal.direct('ida').post('hello')
  await hal.setProfile({ name: 'Harold', avatar: '/h.png', attributes: { bio: 'by the sea' } })
  assert.deepEqual(hal.me, { id: 'hal', name: 'Harold', avatar: '/h.png' })
  await shows(shown, ['Harold', '/h.png', true])
  await shows(() => person.attributes.bio, 'by the sea', person)
  await hal.close()
  await shows(shown, ['Harold', '/h.png', false])
  await until(() => person.lastActiveAt > 0, person)

  await shows(() => ida.user('nobody').exists, false)
  const found = ida.findUsers('haro')
  await shows(() => found.items, [person.user], found)
})

test('the presence of users without a listener takes a bounded number of subscriptions', async (t) => {
  const { chat, client } = await openShared(t, node, 'curious')
  const unsubscribe = t.mock.method(client, 'unsubscribe')
  t.after(chat.user('watched').on('change', () => {}))
  for (let i = 0; i < 102; i++) await chat.user(`user${i}`).load()
  assert.deepEqual(unsubscribe.mock.calls.flatMap((call) => call.arguments[0]), ['chat/users/user0/presence', 'chat/users/user1/presence'])
})

test('signals and broadcasts are events, and broadcasts also a list', async (t) => {
  const [ann, bob, admin] = await Promise.all(['ann', 'bob', 'admin'].map((name) => user(t, name)))
  const seen = []
  for (const event of ['signal', 'broadcast']) bob.on(event, ({ from, data }) => { seen.push([event, from.id, data]) })
  const list = watch(t, bob.broadcasts, ({ items }) => items.map(({ data }) => data.text))
  await ann.direct('bob').post('may I call?')
  await ann.signal('bob', { offer: 'video' })
  await until(() => seen.length === 1)
  for (const text of ['one', 'two']) await admin.broadcasts.post({ text })
  await shows(() => seen, [['signal', 'ann', { offer: 'video' }], ['broadcast', 'admin', { text: 'one' }], ['broadcast', 'admin', { text: 'two' }]])
  await shows(list, ['two', 'one'])
})

test('owners change, moderate and delete a room, and its members see it', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('run', { kind: 'public', members: ['bob', 'cat'] })
  const same = bob.room('run')
  const members = watch(t, same.memberList, ({ items }) => items.map(({ user, role }) => `${user.id} ${role}`))
  await room.update({ name: 'Run', attributes: { topic: 'chess' }, guests: 'none' })
  assert.equal(room.name, 'Run')
  await shows(() => [same.name, same.attributes], ['Run', { topic: 'chess' }], same)
  await shows(members, ['ann owner', 'bob member', 'cat member'])
  await room.moderation.setRole('cat', 'operator')
  await shows(members, ['ann owner', 'bob member', 'cat operator']) // although the room is closed

  await same.timeline.open()
  const { seq } = await same.post('hello')
  await room.moderation.kick('cat', 'away')
  await room.moderation.pin(seq, true)
  await room.moderation.setSlowMode(5)
  await room.moderation.freeze(true)
  await room.moderation.deleteMessage(seq)
  await shows(() => [members(), same.members, same.guests, same.slowMode, same.frozen], [['ann owner', 'bob member'], 2, 'none', 5, true], same)
  await room.moderation.audit.load()
  assert.deepEqual(room.moderation.audit.items.slice(0, 5).map(({ act }) => act), ['delete', 'freeze', 'slow', 'pin', 'kick'])
  await room.destroy()
  for (const chat of [ann, bob]) await until(() => !chat.rooms.some(({ id }) => id === 'run'), chat)
})

test('searches load in pages, and a message says who reacted', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('library', { kind: 'public', name: 'The Library', members: ['bob'] })
  await fillRoom(node, 'ann', 'library', numbered(130))
  const found = ann.findMessages('number', { room: 'library' })
  await until(async () => await found.reload() ?? found.items[0]?.data.text === 'number 130')
  assert.ok(found.hasMore)
  while (found.hasMore) await Promise.all([found.more(), found.more()])
  assert.deepEqual(found.items.map(({ data }) => data.text), numbered(130).reverse())
  await found.reload()
  assert.equal(found.items.length, 130, 'a reload keeps the length')
  const rooms = bob.findRooms('libr')
  await shows(() => rooms.items.map(({ name }) => name), ['The Library'], rooms)

  await room.open()
  const message = room.messages.at(-1)
  const reactions = watch(t, room.whoReacted(message), ({ items }) => items.map(({ user, emoji }) => user.id + emoji))
  bob.room('library').react(message, '👍', true)
  await shows(reactions, ['bob👍'])
})

test('a browser is one device, which another one can log out', async (t) => {
  const browser = memory()
  const logInHere = () => logIn(node.url, 'joe', 'x', { storage: browser })
  const laptop = await logIn(node.url, 'joe', 'x', { device: 'laptop' })
  for (let load = 0; load < 70; load++) await logInHere()
  assert.equal((await renew(node.url, laptop)).device, 'laptop', 'page loads use up no logins')

  const login = await logInHere()
  assert.match(login.device, /^App [0-9a-f]{8}$/)
  const withLogin = (first) => user(t, 'joe', { login: async (last) => last ? renew(node.url, last) : first })
  const [tab, otherTab, other] = await Promise.all([login, login, laptop].map(withLogin))
  await other.devices.load()
  assert.deepEqual(other.devices.items.map(({ id, current, connected }) => [id, current, connected]), [[login.device, false, true], ['laptop', true, true]])
  await other.devices.removeOthers()
  assert.deepEqual(ids(other.devices), ['laptop'])
  await shows(() => [tab.status, otherTab.status, other.status], ['logged-out', 'logged-out', 'online'])
})

test('the name of a device says which browser it is', async (t) => {
  const original = Object.getOwnPropertyDescriptor(globalThis, 'navigator') ?? { value: undefined }
  t.after(() => Object.defineProperty(globalThis, 'navigator', original))
  for (const [name, userAgent] of Object.entries({
    'Edge on Windows': 'Mozilla/5.0 (Windows NT 10.0) AppleWebKit/537.36 Chrome/140.0 Safari/537.36 Edg/140.0',
    'Chrome on Android': 'Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 Chrome/140.0 Mobile Safari/537.36',
    'Safari on iOS': 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15 Version/18.0 Safari/604.1',
  })) {
    Object.defineProperty(globalThis, 'navigator', { value: { userAgent }, configurable: true })
    assert.equal((await logIn(node.url, 'kim', 'x')).device.slice(0, -9), name)
  }
})

test('forget removes what is stored for one user, and nothing else', async (t) => {
  const storage = memory()
  const [lea, max] = await Promise.all(['lea', 'max'].map((name) => openShared(t, node, name, { storage })))
  lea.chat.handle(async () => {})
  await until(() => userKeys(storage).length === 1)
  for (const { chat, client } of [lea, max]) {
    await client.endAsync()
    chat.room('lobby').send('unsent')
    chat.local.set('draft', chat.me.id)
  }
  await lea.chat.forget()
  lea.chat.local.set('draft', 'saved by a screen that closes')
  lea.chat.room('lobby').send('late')
  assert.deepEqual(userKeys(storage).map((key) => key.split(':')[3]), ['max', 'max'])
  assert.deepEqual([lea.chat.local.get('draft'), max.chat.local.get('draft')], [undefined, 'max'])
})

test('a room shows an update at once, also if an older description arrives before the answer', async (t) => {
  const { chat, client } = await openShared(t, node, 'uma')
  const rows = []
  client.on('message', (topic, payload, packet) => { if (topic === 'chat/me/rooms') rows.push([topic, payload, packet]) })
  const room = await chat.create('overtaken', { kind: 'private', name: 'Old' })
  await until(() => rows.length > 0)
  const emit = client.emit.bind(client)
  client.emit = (event, topic, ...rest) => !(event === 'message' && /\/(me\/rooms|meta)$/.test(topic)) && emit(event, topic, ...rest)
  const updated = room.update({ name: 'New' })
  emit('message', ...rows[0])
  await updated
  assert.equal(room.name, 'New')
})

test('a room shows a choice at once, also if an older row arrives before the answer', async (t) => {
  const { chat, client } = await openShared(t, node, 'val')
  const rows = []
  client.on('message', (topic, payload, packet) => { if (topic === 'chat/me/rooms') rows.push([topic, payload, packet]) })
  const room = await chat.create('arranged', { kind: 'private' })
  await until(() => rows.length > 0)
  const emit = client.emit.bind(client)
  client.emit = (event, topic, ...rest) => !(event === 'message' && topic === 'chat/me/rooms') && emit(event, topic, ...rest)
  const arranged = room.arrange({ pinned: true })
  emit('message', ...rows[0])
  await arranged
  assert.ok(room.pinnedAt > 0)
})
