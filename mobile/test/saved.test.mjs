// Saved messages and the outbox, with a real node and a real SQLite.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { fillRoom, lines, numbered, openChat, texts } from '../../web/test/chats.mjs'
import { start } from '../../web/test/madang.mjs'
import { shows, until } from '../../web/test/until.mjs'
import { memoryDatabases } from './database.mjs'
import { fileName, openSaved, startDevice } from './device.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

// meet returns the device of a user, and the chat of a friend who owns a room of both. The room has the user's name.
async function meet(t, user) {
  const [device, friend] = await Promise.all([startDevice(t, node, user), openChat(t, node, `${user}-friend`)])
  await friend.setProfile({ name: 'Bob Kim' })
  const room = await friend.create(user, { kind: 'private', name: 'The Club', members: [user] })
  return { device, friend, room }
}

test('a start without a network shows the list, and opens saved rooms at once', async (t) => {
  const { device, friend, room } = await meet(t, 'ann')
  await device.chat.setProfile({ name: 'Ann Lee' })
  const question = await room.post('a game?')
  await room.thread(question.seq).post('at eight')
  await room.moderation.announce('we move')
  await friend.direct('ann').post('hello')
  await shows(() => [device.texts('ann'), device.texts('dm~ann~ann-friend')], [['a game?', 'at eight'], ['hello']])
  await until(() => device.rows('ann').at(-1).entry.type === 'system' && device.rows('ann').some(({ answers }) => answers))
  // The broker sends one head a second. After each, the unread count is an estimate until the broker corrects it.
  const rows = () => device.chat.rooms.map(({ name, last, unread }) => [name, last?.from.name, last?.text, unread])
  const listed = [['Bob Kim', 'Bob Kim', 'hello', 1], ['The Club', 'Bob Kim', 'at eight', 2]]
  await shows(rows, listed, device.chat)

  await device.restartOffline()
  const { chat } = device
  assert.deepEqual(rows(), listed)
  assert.deepEqual([chat.me.name, chat.unread], ['Ann Lee', 3])
  const club = chat.room('ann')
  await Promise.all([club.open(), club.timeline.hold().opened])
  assert.deepEqual(texts(club), ['a game?', 'at eight'])
  assert.deepEqual(lines(club.timeline).slice(-2), ['a game?', 'announced we move'])
  assert.deepEqual([club.hasOlder, club.hasNewer, club.timeline.messages.at(-2).answers.count], [false, false, 1])

  await room.post('meanwhile')
  await device.goOnline()
  await shows(() => [texts(club).at(-1), lines(club.timeline).at(-1)], ['meanwhile', 'meanwhile'], club)
  assert.deepEqual(device.problems, [])
})

test('messages and read marks from a time without a network outlast a restart, and arrive once', async (t) => {
  const { device, room } = await meet(t, 'cat')
  await room.open()
  const { seq } = await room.post('read me')
  await shows(() => [device.texts('cat'), device.chat.room('cat').unread], [['read me'], 1])
  await device.restartOffline()
  device.chat.room('cat').markRead()
  await device.saved.flush()
  device.chat.room('cat').send('written offline')
  await device.kill()

  await device.start()
  const club = device.chat.room('cat')
  await club.open()
  assert.deepEqual(club.messages.map(({ data, status }) => [data.text, status]), [['read me', 'sent'], ['written offline', 'waiting']])
  assert.deepEqual([club.unread, club.readUntil], [0, seq])
  await device.goOnline()
  await shows(() => [texts(room), texts(club), device.query('SELECT key FROM kept')], [texts(club), ['read me', 'written offline'], [{ key: 'madang:addresses' }]], room)
  await shows(() => room.messages[0].readBy.map(({ id }) => id), ['cat'], room)
})

test('pages extend the range to 1,000 rows, and a reader keeps their place when the network returns', async (t) => {
  const { device } = await meet(t, 'dan')
  await device.chat.pause()
  const all = numbered(1100)
  await fillRoom(node, 'dan-friend', 'dan', all)
  await device.goOnline()
  await shows(() => device.texts('dan'), all.slice(-50))
  let club = device.chat.room('dan')
  await club.open()
  while (club.hasOlder) await club.older()
  await shows(() => device.texts('dan'), all.slice(-1000))

  await device.restartOffline()
  club = device.chat.room('dan')
  await club.open()
  assert.deepEqual(texts(club), all.slice(-50))
  await club.older()
  await club.older()
  assert.deepEqual([texts(club), club.hasOlder], [all.slice(-150), true])
  await fillRoom(node, 'dan-friend', 'dan', ['newest'])
  await device.goOnline()
  await until(() => club.messages.at(-1).unreadCount !== undefined, club) // receipts load after the broker's page
  assert.deepEqual(texts(club).slice(-151), [...all.slice(-150), 'newest'])
  await shows(() => device.texts('dan'), [...all.slice(-999), 'newest'])
})

test('a closed room loses what is deleted, edited, expired or cleared', async (t) => {
  const { device, room } = await meet(t, 'eve')
  const [wrong, typo] = [await room.post('wrong room'), await room.post('tpyo'), await room.post('last')]
  await shows(() => device.texts('eve'), ['wrong room', 'tpyo', 'last'])
  room.delete(wrong)
  await shows(() => device.texts('eve'), ['tpyo', 'last'])
  await device.restartOffline()
  room.edit(typo, { text: 'typo' })
  await device.goOnline()
  await shows(() => device.texts('eve'), ['typo', 'last'])
  assert.ok(!Buffer.from(device.file.export()).includes('wrong room'), 'the free pages of the file do not have it')

  await room.post({ text: 'fleeting', ttl: 3600 })
  await until(() => device.texts('eve').includes('fleeting') && device.chat.room('eve').last?.text === 'fleeting')
  await device.saved.flush()
  await device.kill()
  t.mock.timers.enable({ apis: ['Date'], now: Date.now() + 3_601_000 })
  await device.start()
  assert.equal(device.chat.room('eve').last, undefined)
  await device.saved.flush()
  assert.equal(device.has('fleeting'), false)
  t.mock.timers.reset()

  await device.goOnline()
  await device.chat.room('eve').clear()
  await until(() => !device.has('typo'))
  assert.deepEqual(device.texts('eve'), [])
})

test('a room that the user has left, or was banned from, is removed', async (t) => {
  const { device, friend, room } = await meet(t, 'fay')
  const other = await friend.create('fay-other', { kind: 'public', members: ['fay'] })
  await Promise.all([room.post('secret'), other.post('farewell')])
  await shows(() => [device.texts('fay'), device.texts('fay-other')], [['secret'], ['farewell']])
  await device.chat.room('fay-other').leave()
  await until(() => !device.has('farewell'))

  await device.restartOffline()
  await room.moderation.ban('fay')
  const club = device.chat.room('fay')
  await club.open()
  await device.goOnline()
  await shows(() => [device.has('secret'), device.has('fay-friend'), texts(club), device.chat.rooms], [false, false, [], []])
  await until(() => device.problems.length > 0)
})

test('a room that was deleted and created again keeps no old messages', async (t) => {
  const { device, friend, room } = await meet(t, 'gus')
  await room.post('old room')
  await shows(() => device.texts('gus'), ['old room'])
  await device.restartOffline()
  await room.destroy()
  await (await friend.create('gus', { kind: 'private', members: ['gus'] })).post('new room')
  await device.goOnline()
  await shows(() => device.texts('gus'), ['new room'])
})

for (const wasChecked of [true, false]) {
  test(`an erased user leaves closed rooms, if their profile was ${wasChecked ? '' : 'never '}checked`, async (t) => {
    const user = `hal-${wasChecked}`
    const { device, room } = await meet(t, user)
    const leaver = await openChat(t, node, `${user}-leaver`)
    await leaver.setProfile({ name: 'Ivy Park' })
    await room.invite(leaver.me.id)
    await leaver.room(user).post('my address')
    await leaver.direct(user).post('my number')
    await room.post('last')
    await until(() => device.has('my address') && device.has('my number') && device.texts(user).includes('last'))
    if (wasChecked) {
      await device.chat.pause()
      await device.goOnline()
      await until(() => device.query('SELECT json FROM people WHERE id = ?', [leaver.me.id])[0].json.includes('hasProfile'))
    }

    await device.restartOffline()
    const admin = await openChat(t, node, 'admin')
    await admin.call('user.delete', { user: leaver.me.id, mode: 'erase' })
    await until(async () => (await admin.call('user.get', { user: leaver.me.id })).deleting !== true)
    await device.goOnline()
    await shows(() => [device.texts(user), ...['my address', 'my number', 'Ivy Park'].map(device.has)], [['last'], false, false, false])
  })
}

test('forget empties the tables, and remove deletes the file', async (t) => {
  const { device, room } = await meet(t, 'jon')
  await room.post('private')
  await shows(() => device.texts('jon'), ['private'])
  device.chat.local.set('draft', 'half a thought')
  await device.chat.forget()
  await device.saved.flush()
  assert.deepEqual(['private', 'half a thought', 'jon'].map(device.has), [false, false, false])
  await device.saved.remove()
  assert.equal(device.databases.files.size, 0)
})

test('flush empties the write-ahead log, which has the text of deleted rows', async () => {
  const databases = await memoryDatabases()
  const file = await databases.open(fileName(node.url, 'ida'))
  file.query('PRAGMA locking_mode = EXCLUSIVE') // sql.js has no shared memory
  assert.deepEqual(file.query('PRAGMA journal_mode = WAL'), [{ journal_mode: 'wal' }])
  const saved = await openSaved(databases, node.url, 'ida')
  saved.storage.setItem('draft', 'regretted')
  saved.storage.removeItem('draft')
  await saved.flush()
  assert.equal(file.query('PRAGMA wal_checkpoint')[0].log, 0)
  await Promise.all([saved.flush(), saved.close()])
})

test('the storage reads a key once, and again after each change', async (t) => {
  const databases = await memoryDatabases()
  const database = await databases.open('file')
  const { storage, close } = await openSaved({ open: async () => database }, node.url, 'ann')
  const query = t.mock.method(database, 'query')
  const readTwice = () => [storage.getItem('draft'), storage.getItem('draft')]

  assert.deepEqual(readTwice(), [null, null])
  assert.equal(query.mock.callCount(), 1)
  for (const erase of [() => storage.removeItem('draft'), () => storage.clear(), close]) {
    storage.setItem('draft', 'hello')
    assert.deepEqual(readTwice(), ['hello', 'hello'])
    database.query('PRAGMA query_only = ON')
    assert.throws(() => storage.setItem('draft', 'not stored'), /readonly/)
    database.query('PRAGMA query_only = OFF')
    assert.deepEqual(readTwice(), ['hello', 'hello'])
    await erase()
    assert.deepEqual(readTwice(), [null, null])
  }
})

test('each broker and user has a file, and the chat of another user gets none of it', async (t) => {
  const databases = await memoryDatabases()
  for (const [url, user] of [['http://a', 'kim'], ['http://a/', 'kim'], ['http://a', 'Kim'], ['http://b', 'kim']]) await openSaved(databases, url, user)
  assert.equal(databases.files.size, 3)

  const { device, room } = await meet(t, 'kim')
  await room.post('for kim')
  await shows(() => device.texts('kim'), ['for kim'])
  await device.chat.close()
  const chat = connect({ url: node.url, user: 'kim', cache: device.saved.cache, login: () => logIn(node.url, 'stranger', 'x') })
  t.after(() => chat.close())
  await chat.room('kim').open()
  await until(() => chat.status === 'online', chat)
  await device.saved.flush()
  assert.deepEqual([chat.rooms, texts(chat.room('kim')), device.texts('kim')], [[], [], ['for kim']])
})

test('another version of the schema, or a damaged row, loses nothing that only the device has', async (t) => {
  const { device, room } = await meet(t, 'lea')
  await room.post('stored')
  for (const damage of ['PRAGMA user_version = 7', `UPDATE messages SET json = '{"entry":1}'`, `UPDATE rooms SET json = 'x'`]) {
    await shows(() => device.texts('lea'), ['stored'])
    device.chat.local.set('draft', damage)
    await device.saved.flush()
    await device.kill()
    device.query(damage)
    await device.start()
    assert.equal(device.chat.local.get('draft'), damage)
    const opened = device.chat.room('lea').open()
    assert.deepEqual(texts(device.chat.room('lea')), [])
    await device.goOnline()
    await opened
    await until(() => device.query(`SELECT 1 FROM messages WHERE json LIKE '%stored%'`).length === 1)
  }
})

test('a full disk is a problem, and the next write includes the failed one', async (t) => {
  const { device, room } = await meet(t, 'max')
  await room.post('first')
  await shows(() => device.texts('max'), ['first'])
  device.query('PRAGMA query_only = ON')
  await room.post('second')
  await shows(() => device.problems, ['not_saved'])
  await device.chat.room('max').post('third')
  assert.equal(device.problems[1], 'not_saved')
  device.query('PRAGMA query_only = OFF')
  await shows(() => device.texts('max'), ['first', 'second', 'third'])
})
