// Files in the client library: uploads and their failures, links, the list of a room, and avatars.
import assert from 'node:assert/strict'
import { Blob, Buffer } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { openChat, openShared } from './chats.mjs'
import { fileOf, png, startGate } from './files.mjs'
import { start } from './madang.mjs'
import { memory, shows, until, userKeys } from './until.mjs'

let node
before(async () => { node = await start({ set: ['limits.file=20MB'] }) })
after(() => node.stop())

const namesIn = (view) => view.messages.map(({ data, files }) => [data.text, ...files.map(({ name }) => name)].filter(Boolean).join(' '))
const contentOf = async (room, { id }) => Buffer.from(await (await fetch((await room.link(id)).url)).arrayBuffer())

// behindGate returns a user's open private room, and the proxy between the user and the node.
async function behindGate(t, name, { at = node, ...options } = {}) {
  const gate = await startGate(t, at)
  const chat = await openChat(t, gate, name, options)
  const room = await chat.create(`of-${name}`, { kind: 'private' })
  await room.open()
  return { gate, chat, room }
}

test('files reach another user with their caption, sizes and previews, also in a thread', async (t) => {
  const [ann, bob] = await Promise.all([openChat(t, node, 'ann'), openChat(t, node, 'bob')])
  const room = await ann.create('album', { kind: 'private', members: ['bob'] })
  const same = bob.room('album')
  await same.open()
  t.after(same.files.on('change', () => {}))

  const unsent = room.send({ text: 'look', files: [fileOf('바다 & sky.png', png(30, 20), 'image/png'), new Blob(['plain'])] })
  assert.deepEqual(unsent.files.map(({ id, name, progress }) => [id, name, progress]), [[undefined, '바다 & sky.png', 0], [undefined, 'file', 0]])
  await shows(() => namesIn(same), ['look 바다 & sky.png file'], same)
  const [{ seq, files: [picture, plain] }] = same.messages
  assert.deepEqual([picture.type, picture.width, picture.height, picture.thumb, picture.progress], ['image/png', 30, 20, true, undefined])
  assert.equal(String(await contentOf(same, plain)), 'plain')
  const { thumb, download } = await same.link(picture.id)
  assert.match((await fetch(thumb)).headers.get('Content-Type'), /^image\//)
  assert.match((await fetch(download)).headers.get('Content-Disposition'), /^attachment/)

  const poster = new Blob([png(16, 9)])
  const answer = await room.thread(seq).post({ files: [{ data: new Blob(['frames']), name: 'clip', width: 160, height: 90, duration: 1.5, poster }] })
  assert.deepEqual([answer.status, answer.thread, answer.data, answer.files[0].duration, answer.files[0].thumb], ['sent', seq, {}, 1.5, true])
  await shows(() => same.files.items.map((file) => [file.seq, file.from.id]), [[answer.seq, 'ann'], [seq, 'ann'], [seq, 'ann']], same.files)

  room.edit({ seq }, { text: 'edited' })
  room.delete(answer)
  await shows(() => namesIn(same), ['edited 바다 & sky.png file', ''], same)
  await shows(() => same.files.items.length, 2, same.files)
})

test('a text overtakes an upload, files keep their order, and each reports its progress', async (t) => {
  const { gate, room } = await behindGate(t, 'cat')
  const release = gate.hold(({ upload }) => upload === 'large')
  const large = randomBytes(16e6) // more than the buffers of a socket take
  room.send({ files: [fileOf('small'), fileOf('large', large)] })
  const last = room.post({ files: [fileOf('later')] })
  await room.post('text')
  const progress = () => room.messages.find(({ files }) => files.length === 2).files.map((file) => file.progress)
  await until(() => progress()[1] > 0, room)
  assert.ok(progress()[0] === 1 && progress()[1] < 1, String(progress()))
  release()
  await last
  await shows(() => namesIn(room), ['text', 'small large', 'later'], room)
  assert.ok(large.equals(await contentOf(room, room.messages[1].files[1])))
})

test('discard cancels an upload, and the next one begins', async (t) => {
  const { gate, room } = await behindGate(t, 'dan')
  gate.hold(({ upload }) => upload === 'held')
  const cancelled = assert.rejects(room.post({ files: [fileOf('held'), fileOf('never')] }), { code: 'closed' })
  const next = room.post({ files: [fileOf('next')] })
  await until(() => gate.uploads.length > 0)
  room.discard(room.messages[0])
  await Promise.all([cancelled, next])
  await shows(() => namesIn(room), ['next'], room)
  assert.deepEqual(gate.uploads, ['held', 'next'])
})

test('a retry uploads only the files that are missing', async (t) => {
  const { gate, room } = await behindGate(t, 'eve')
  gate.before = ({ upload }) => upload === 'second' && { status: 507, code: 'storage_full' }
  await assert.rejects(room.post({ files: [fileOf('first'), fileOf('second')] }), { code: 'storage_full' })
  assert.equal(room.messages[0].status, 'refused')
  gate.before = undefined
  room.retry(room.messages[0])
  await until(() => room.messages[0].status === 'sent', room)
  assert.deepEqual(gate.uploads, ['first', 'second', 'second'])
})

test('a retry uploads a file again that the node no longer has', async (t) => {
  const { gate, chat, room } = await behindGate(t, 'fay')
  const release = gate.hold(({ upload }) => upload === 'second')
  const refused = assert.rejects(room.post({ files: [fileOf('first'), fileOf('second')] }), { code: 'not_found' })
  await until(() => gate.uploads.length === 2)
  await chat.call('room.delete', { room: room.id })
  await chat.create(room.id, { kind: 'private' })
  release()
  await refused
  await until(() => room.messages.at(-1).files.every(({ id }) => !id), room)
  room.retry(room.messages.at(-1))
  await until(async () => (await chat.call('files.list', { room: room.id })).files.length === 2)
  assert.deepEqual(gate.uploads, ['first', 'second', 'first', 'second'])
})

test('a file that is too large, above the quota, or for a node without uploads is refused before its upload', async (t) => {
  const [small, off] = await Promise.all([start({ set: ['limits.file=1MB', 'limits.file_bytes_per_user=1500KB'] }), start({ set: ['files.enabled=false'] })])
  t.after(() => Promise.all([small.stop(), off.stop()]))
  const { gate, chat, room } = await behindGate(t, 'gil', { at: small })
  const sized = (name, size) => ({ files: [fileOf(name, Buffer.alloc(size))] })
  await assert.rejects(room.post(sized('huge', 1_000_001)), { code: 'too_large', message: /huge has 1000001 bytes.*limits\.file/ })
  await room.post(sized('fits', 1e6))
  await assert.rejects(room.post(sized('more', 1e6)), { code: 'limit', message: /limits\.file_bytes_per_user/ })
  await assert.rejects(room.post({ files: Array(11).fill(fileOf('one')) }), { code: 'bad_payload', message: /10 files/ })
  assert.throws(() => room.send({ files: ['a path'] }), { code: 'bad_payload' })
  assert.deepEqual(gate.uploads, ['fits'])
  assert.deepEqual(await chat.fileLimits(), { enabled: true, maxSize: 1e6, used: 1e6, quota: 1.5e6 })

  const other = await openChat(t, off, 'gil')
  await assert.rejects(other.room('lobby').post(sized('any', 1)), { code: 'unsupported', message: /files\.enabled/ })
  assert.equal((await other.room('lobby').post('a text is not held up')).status, 'sent')
})

test('an upload that outlasts its token is repeated with the next one', async (t) => {
  let first
  const login = async () => {
    const next = await logIn(node.url, 'hal', 'x')
    first ??= next.token
    return { ...next, expires_at: 0 } // each connection then asks for a login
  }
  const { gate, room } = await behindGate(t, 'hal', { login })
  gate.before = ({ upload, incoming }) => {
    if (!upload || incoming.headers.authorization !== `Bearer ${first}`) return undefined
    gate.setOffline(true)
    gate.setOffline(false)
    return { status: 401, code: 'token_expired' }
  }
  assert.equal((await room.post({ files: [fileOf('slow')] })).status, 'sent')
  assert.deepEqual(gate.uploads, ['slow', 'slow'])
})

test('a node that is killed during an upload gets the message once after its restart', async (t) => {
  const own = await start()
  t.after(() => own.stop())
  const { gate, room } = await behindGate(t, 'ivy', { at: own })
  const content = randomBytes(8e6)
  gate.before = ({ upload, incoming }) => {
    if (upload !== 'second') return
    gate.before = undefined
    void until(() => incoming.socket.bytesRead > 1e6).then(() => own.kill()).then(() => own.run())
    const { pipe } = incoming // only the first half reaches the node
    incoming.pipe = (to) => pipe.call(incoming.on('data', () => { if (incoming.socket.bytesRead > 4e6) incoming.unpipe(to) }), to)
  }
  const { files } = await room.post({ files: [fileOf('first'), fileOf('second', content)] })
  await shows(() => namesIn(room), ['first second'], room)
  assert.ok(content.equals(await contentOf(room, files[1])))
  assert.deepEqual(gate.uploads, ['first', 'second', 'second'])
})

test('without IndexedDB the next chat says that the files of an unsent message are lost', async (t) => {
  const storage = memory()
  const { gate, chat, room } = await behindGate(t, 'jon', { storage })
  gate.setOffline(true)
  await until(() => chat.status === 'offline', chat)
  room.send({ text: 'caption', files: [fileOf('gone')] })
  await chat.close()
  gate.setOffline(false)
  const again = (await openChat(t, gate, 'jon', { storage })).room(room.id)
  await shows(() => again.messages.map(({ status, problem }) => [status, problem?.code]), [['refused', 'file_lost']], again)
  again.discard(again.messages[0])
  assert.equal(userKeys(storage).length, 0)
})

test('the upload of one user is not sent by the next', async (t) => {
  const storage = memory()
  let name = 'kim'
  const { gate, chat } = await behindGate(t, 'kim', { storage, login: async () => ({ ...await logIn(node.url, name, 'x'), expires_at: 0 }) })
  gate.hold(({ upload }) => upload)
  const ended = assert.rejects(chat.room('lobby').post({ files: [fileOf('private')] }), { code: 'closed' })
  await until(() => gate.uploads.length > 0)
  name = 'lee'
  gate.setOffline(true)
  gate.setOffline(false)
  await ended
  await until(() => chat.me.id === 'lee' && userKeys(storage).length === 0, chat)
  assert.deepEqual(gate.uploads, ['private'])
})

test('a file can be the first message of a direct room, also before the login', async (t) => {
  await logIn(node.url, 'ned', 'x')
  const chat = connect({ url: node.url, login: () => logIn(node.url, 'max', 'x') })
  t.after(() => chat.close())
  const { room, status } = await chat.direct('ned').post({ files: [fileOf('hello')] })
  assert.deepEqual([room, status], ['dm~max~ned', 'sent'])
})

test('a chat without a token uploads in parts; links come in batches, and are renewed before they end', async (t) => {
  const { chat, calls } = await openShared(t, node, 'oli', { url: node.url })
  const room = await chat.create('parts', { kind: 'private' })
  const content = randomBytes(300_000)
  const { files } = await room.post({ files: [fileOf('parts', content), fileOf('other')] })
  const asked = () => calls.filter(({ method }) => method === 'files.links').map(({ params }) => params.ids.length)
  await Promise.all([...files, ...files].map(({ id }) => room.link(id)))
  assert.ok(content.equals(await contentOf(room, files[0])))
  assert.deepEqual(asked(), [2])

  const now = Date.now()
  t.mock.method(Date, 'now', () => now + 10 * 3_600_000)
  await room.link(files[0].id)
  assert.deepEqual(asked(), [2], 'a link lasts for at least 12 hours')
  t.mock.method(Date, 'now', () => now + 23.1 * 3_600_000)
  await room.link(files[0].id)
  assert.deepEqual(asked(), [2, 1])
  t.mock.reset()
})

test('the list of files loads in pages', async (t) => {
  const room = await (await openChat(t, node, 'pia')).create('many', { kind: 'private' })
  for (let i = 0; i < 11; i++) await room.post({ files: Array.from({ length: 10 }, (_, n) => fileOf(`${i}-${n}`)) })
  await room.files.load()
  assert.ok(room.files.hasMore)
  while (room.files.hasMore) await room.files.more()
  assert.equal(new Set(room.files.items.map(({ name }) => name)).size, 110)
  assert.equal(room.files.items.length, 110)
})

test('the link of a removed member stops working', async (t) => {
  const [owner, member] = await Promise.all([openChat(t, node, 'ray'), openChat(t, node, 'sue')])
  const room = await owner.create('closed', { kind: 'private', members: ['sue'] })
  const { files: [{ id }] } = await room.post({ files: [fileOf('secret')] })
  const { url } = await member.room('closed').link(id)
  assert.equal((await fetch(url)).status, 200)
  await room.moderation.kick('sue')
  assert.ok([403, 404].includes((await fetch(url)).status))
  assert.equal((await fetch((await room.link(id)).url)).status, 200)
})

test('a user and a room get an avatar, and lose it', async (t) => {
  const chat = await openChat(t, node, 'tom')
  const room = await chat.create('faces', { kind: 'private' })
  await room.open()
  const picture = new Blob([png(300, 200)])
  await Promise.all([chat.setAvatar(picture), room.setAvatar(picture)])
  await until(() => room.attributes.picture, room)
  for (const path of [chat.me.avatar, room.attributes.picture]) assert.match((await fetch(node.url + path)).headers.get('Content-Type'), /^image\//)
  await assert.rejects(chat.setAvatar(new Blob(['no picture'])), { code: 'bad_payload' })
  await Promise.all([chat.setAvatar(null), room.setAvatar(null)])
  await shows(() => [chat.me.avatar, room.attributes.picture], [undefined, undefined], room)
})
