// What users see of each other through the client library: marks, presence, typing, values, notices.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn, register } from '@madang/chat'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'
import { until } from './until.mjs'

let node
before(async () => { node = await start({ set: ['rooms.typing_ttl=2s', 'rooms.presence_grace=0s'] }) })
after(() => node.stop())

const user = (t, name, options) => openChat(t, node, name, options)
const ids = (users) => users?.map(({ id }) => id).sort()
async function all(pages) {
  const found = []
  for await (const one of pages) found.push(one)
  return found
}

test('writers see who has received and read their messages, and readers what is unread', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('marks', { kind: 'private', name: 'Marks' })
  await room.invite('bob')
  await bob.call('room.join', { room: 'marks' }) // only a room that he has accepted reports deliveries
  await room.open()
  room.send('one')
  room.send('two')
  const same = bob.room('marks')
  await until(() => same.unread === 2 && same.last?.text === 'two', same)
  assert.equal(bob.unread, 2)
  await until(() => ids(room.messages[1]?.deliveredTo)?.includes('bob'), room)
  assert.deepEqual(room.messages[1].readBy, [])
  await same.open()
  assert.equal(same.unread, 2, 'reading needs markRead')
  assert.ok(same.readUntil < same.messages[0].seq)

  same.markRead(same.messages[0].seq)
  await until(() => ids(room.messages[0].readBy).includes('bob'), room)
  assert.deepEqual(room.messages[1].readBy, [])
  await until(() => same.unread === 1, same)
  same.markRead()
  assert.equal(same.unread, 0)
  await until(() => ids(room.messages[1].readBy).includes('bob'), room)
  await until(() => bob.unread === 0, bob)
})

test('rooms show who is there and who types', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('there', { kind: 'public' })
  const same = bob.room('there')
  await Promise.all([room.open(), same.open()])
  await until(() => ids(room.people)?.join() === 'ann,bob', room)
  assert.equal(room.online, 2)
  same.startTyping()
  await until(() => ids(room.typing).join() === 'bob', room)
  assert.deepEqual(same.typing, [], 'not oneself')
  await until(() => room.typing.length === 0, room) // the broker ends it
  await until(() => { // one call for each key press
    same.startTyping()
    return room.typing.length === 1
  })
  same.send('done')
  await until(() => room.messages.length === 1, room)
  assert.deepEqual(room.typing, [])
  await bob.close()
  await until(() => ids(room.people)?.join() === 'ann', room)
})

test('state keeps its newest value, live values end with their writer', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('values', { kind: 'public' })
  const same = bob.room('values')
  const value = await room.setState('score', { home: 1 }, 0)
  assert.equal(value.version, 1)
  await assert.rejects(room.setState('score', { home: 2 }, 0), { code: 'conflict' })
  await same.open()
  await until(() => same.state.get('score')?.data.home === 1, same)
  assert.equal(same.state.get('score').from.id, 'ann')
  await room.open()
  same.setLive('position', { lat: 37.5, lng: 127 })
  await until(() => room.live.get('position/bob')?.data.lat === 37.5, room)
  await room.setState('score', undefined)
  await until(() => same.state.size === 0, same)
  await bob.close()
  await until(() => room.live.size === 0, room)
})

test('a direct room begins with the first message and has the name of the other user', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  await ann.call('user.register', { user: 'eve', password: 'correct horse', name: 'Eve' })
  const room = ann.direct('bob')
  await room.open()
  assert.deepEqual(room.messages, [])
  assert.equal(room.name, 'bob')
  room.send('only for you')
  await until(() => bob.rooms.some(({ id }) => id === room.id), bob)
  assert.equal(bob.direct('ann').name, 'ann')
  assert.equal(bob.direct('ann').kind, 'direct')
  const eve = ann.direct('eve')
  await until(() => eve.name === 'Eve', eve)
  assert.equal(eve.peer.name, 'Eve')
})

test('invitations and mentions are notices, and removed rooms leave the list', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const seen = []
  bob.on('notice', (notice) => { seen.push(notice) })
  const room = await ann.create('crew', { kind: 'private', name: 'The Crew' })
  await room.invite('bob')
  room.send({ data: { text: 'hello @bob' }, mentions: ['bob'] })
  await until(() => seen.length === 2)
  assert.deepEqual(seen.map(({ type, room, by }) => [type, room, by.id]), [['invited', 'crew', 'ann'], ['mentioned', 'crew', 'ann']])
  const notices = await all(bob.notices())
  assert.deepEqual(notices.slice(0, 2).map(({ type }) => type), ['mentioned', 'invited'], 'newest first')
  await until(() => bob.rooms[0]?.id === 'crew', bob)
  await bob.room('crew').leave()
  await until(() => !bob.rooms.some(({ id }) => id === 'crew'), bob)
  await assert.rejects(bob.room('crew').open(), { code: 'not_member' })
  assert.equal(bob.room('crew').name, 'The Crew', 'a page can say which room it was')
})

test('a new name and avatar show at once, also at older messages', async (t) => {
  await register(node.url, { user: 'gil', password: 'correct horse', name: 'Gil' })
  const [gil, bob] = await Promise.all([user(t, 'gil'), user(t, 'bob')])
  assert.equal(gil.me.name, 'Gil')
  const room = await gil.create('names', { kind: 'public' })
  const same = bob.room('names')
  await Promise.all([room.open(), same.open()])
  room.send('hello')
  await until(() => same.messages[0]?.from.name === 'Gil', same)
  await gil.call('user.set', { user: 'gil', name: 'Gilberta', attributes: { avatar: '/g.png' } })
  for (const view of [room, same]) await until(() => view.messages[0].from.name === 'Gilberta' && view.messages[0].from.avatar === '/g.png', view)
  await until(() => gil.me.name === 'Gilberta', gil)
})

test('public rooms are found by name, messages by their words', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('garden', { kind: 'public', name: '마당 Garden' })
  const sent = room.send('오늘 저녁에 만나요')
  room.send('tomorrow')
  assert.deepEqual(await all(bob.find('마당')), [{ id: 'garden', name: '마당 Garden', members: 1 }])
  await bob.room('garden').join()
  await until(() => bob.rooms.some(({ id }) => id === 'garden'), bob)
  let found
  await until(async () => (found = await all(bob.search('저녁'))).length === 1)
  assert.deepEqual([found[0].room, found[0].data.text, found[0].from.id], ['garden', '오늘 저녁에 만나요', 'ann'])
  assert.deepEqual((await all(ann.search('저녁', { room: 'garden' }))).map(({ key }) => key), [sent.key])
  assert.deepEqual(await all(bob.search('저녁', { from: 'bob' })), [])
})

test('joining a room again keeps its read mark', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('twice', { kind: 'public' })
  const same = bob.room('twice')
  await same.join()
  for (const text of ['one', 'two']) room.send(text)
  await until(() => same.unread === 2 && same.readUntil > 0, same)
  await same.join()
  assert.equal(same.unread, 2)
  assert.ok(same.readUntil > 0)
})

test('a late list of rooms does not undo the changes that came before it', async (t) => {
  const first = await user(t, 'eve')
  for (const id of ['kept', 'left']) await first.create(id, { kind: 'private' })
  await until(() => first.rooms.every(({ listed }) => 'unread' in listed), first) // the events of the list have been sent
  const eve = connect({ url: node.url, login: () => logIn(node.url, 'eve', 'x') })
  t.after(() => eve.close())
  const call = eve.calls.call.bind(eve.calls)
  t.mock.method(eve.calls, 'call', async (method, params) => {
    const answer = await call(method, params)
    if (method !== 'home') return answer
    await eve.room('left').leave()
    await eve.create('new', { kind: 'private' })
    return answer
  })
  await until(() => eve.room('kept').role, eve)
  assert.deepEqual(ids(eve.rooms), ['kept', 'new'])
})

test('a late answer to join does not undo the changes that came before it', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('late', { kind: 'public' })
  const same = bob.room('late')
  const call = bob.calls.call.bind(bob.calls)
  t.mock.method(bob.calls, 'call', async (method, params) => {
    const answer = await call(method, params)
    if (method !== 'room.get') return answer
    for (const text of ['one', 'two']) room.send(text)
    await until(() => same.unread === 2 && same.readUntil > 0, same)
    return answer
  })
  await same.join()
  assert.equal(same.unread, 2)
  assert.ok(same.readUntil > 0)
})

test('a refused message stays with its reason until the user sends it again or discards it', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('strict', { kind: 'private' })
  await room.invite('bob')
  const same = bob.room('strict')
  await Promise.all([room.open(), same.open()])
  await ann.call('mod.mute', { room: 'strict', user: 'bob' })
  same.send('one')
  same.send('two')
  await until(() => same.messages.every(({ status }) => status === 'refused'), same)
  assert.deepEqual(same.messages.map(({ problem }) => problem.code), ['muted', 'muted'])
  assert.match(same.messages[0].problem.title, /muted/)
  await ann.call('mod.unmute', { room: 'strict', user: 'bob' })
  same.discard(same.messages[0])
  same.retry(same.messages[0])
  await until(() => room.messages.length === 1, room)
  assert.equal(room.messages[0].data.text, 'two')

  const own = same.messages[0]
  await ann.call('mod.freeze', { room: 'strict' })
  await until(() => same.frozen, same)
  same.edit(own, { text: 'two, corrected' })
  await until(() => same.messages[0].status === 'refused', same)
  assert.equal(same.messages[0].data.text, 'two, corrected', 'the text is not lost')
  same.discard(same.messages[0])
  assert.deepEqual(same.messages.map(({ status, data }) => [status, data.text]), [['sent', 'two']])
})

test('without an open view, a refused edit is a problem of the chat', async (t) => {
  const [ann, bot] = await Promise.all([user(t, 'ann'), user(t, 'bot')])
  await (await ann.create('answers', { kind: 'private' })).invite('bot')
  const room = bot.room('answers')
  const message = await room.post('draft')
  await ann.call('mod.freeze', { room: 'answers' })
  const problem = new Promise((resolve) => bot.on('problem', resolve))
  room.edit(message, { text: 'final' })
  assert.equal((await problem).code, 'room_frozen')
})

test('in slow mode messages wait for their turn', async (t) => {
  const [ann, bob] = await Promise.all([user(t, 'ann'), user(t, 'bob')])
  const room = await ann.create('slow', { kind: 'public' })
  const same = bob.room('slow')
  await Promise.all([room.open(), same.open(), same.join()])
  await ann.call('mod.slow', { room: 'slow', seconds: 1 })
  await until(() => same.slowMode === 1, same)
  for (const text of ['one', 'two', 'three']) same.send(text)
  await until(() => room.messages.length === 3, room)
  assert.deepEqual(room.messages.map(({ data }) => data.text), ['one', 'two', 'three'])
  await ann.call('mod.pin', { room: 'slow', seq: room.messages[0].seq, on: true })
  await until(() => same.pinned.includes(room.messages[0].seq), same)

  await ann.call('mod.slow', { room: 'slow', seconds: 600 }) // a slow machine can miss a wait of one second
  for (const text of ['four', 'five']) same.send(text)
  const delayed = () => same.messages.find(({ data, problem }) => data.text.startsWith('f') && problem?.code === 'slow_mode')
  await until(delayed, same)
  assert.equal(delayed().status, 'waiting')
})
