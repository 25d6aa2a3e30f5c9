// The example with ts-mls, and what the library does for it.
import assert from 'node:assert/strict'
import { exec } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { promisify } from 'node:util'
import { logIn } from '@madang/chat'
import { runnerImport } from 'vite'
import { openChat } from './chats.mjs'
import { startCluster, startProduction } from './madang.mjs'
import { shows, until } from './until.mjs'

const root = new URL('../..', import.meta.url).pathname
const load = async (name) => (await runnerImport(`${root}web/examples/encryption/${name}.ts`)).module
const [{ Device }, { EncryptedRoom }] = [await load('device'), await load('room')]
let nodes
before(async () => { nodes = await startCluster(3) })
after(() => Promise.all(nodes.map((node) => node.stop())))

test('the command of the manual', async (t) => {
  const node = await startProduction({ users: { ann: 'secret', bob: 'secret' } })
  t.after(() => node.stop())
  const [command] = /^npm run .* -- /m.exec(await readFile(`${root}docs/features/encryption.md`, 'utf8'))
  const { stdout } = await promisify(exec)(command + node.url, { cwd: root })
  assert.equal(stdout, ["ann's phone", "ann's laptop", "bob's phone", "bob's laptop"].map((name) => `${name}: Meet at noon? At the gate.\n`).join(''))
})

test('a silent message changes no row, also in a room without receipts', async (t) => {
  const [eve, fay] = await Promise.all(['eve', 'fay'].map((user) => openChat(t, nodes[0], user)))
  const written = await eve.create('large', { kind: 'private', members: ['fay', ...Array.from({ length: 99 }, (_, i) => `u${i}`)] })
  const room = fay.room('large')
  await room.open()
  await written.post('one')
  await shows(() => room.unread, 1, room)
  await written.post({ text: 'handshake', silent: true })
  await until(() => room.messages.at(-1).silent, room)
  assert.deepEqual([room.unread, room.last.text], [1, 'one'])
  await written.post('two')
  await until(() => room.messages.length === 3, room)
  assert.deepEqual([room.unread, room.last.text], [2, 'two'])
})

async function openRoom(t, node, user, device, id) {
  const chat = await openChat(t, node, user, { login: () => logIn(node.url, user, 'x', { device }) })
  const room = new EncryptedRoom(new Device(chat, device), id)
  await room.device.publish()
  return Object.assign(room, { chat, texts: async () => (await room.read()).map(({ text }) => text) })
}

test('two strangers begin a direct chat', async (t) => {
  const [gil, hal] = await Promise.all(['gil', 'hal'].map((user) => openRoom(t, nodes[0], user, 'phone', 'dm~gil~hal')))
  assert.deepEqual(await hal.texts(), [])
  await gil.send('one')
  await hal.send('two')
  for (const room of [gil, hal]) await shows(room.texts, ['one', 'two'])
})

test('a group stays one after the erasure of its founder', async (t) => {
  const open = (user) => openRoom(t, nodes[0], user, 'phone', 'erased')
  const [founder, present, absent, reader] = await Promise.all(['ida', 'jon', 'kim', 'lou'].map(open))
  await present.chat.create('erased', { kind: 'private', members: ['ida', 'kim', 'lou'] })
  for (const { chat } of [founder, present, absent, reader]) await until(() => chat.rooms.length === 1, chat)
  await founder.send('one')
  await shows(present.texts, ['one'])
  await founder.chat.close()
  const { token } = await logIn(nodes[0].url, 'admin', 'x')
  const headers = { Authorization: `Bearer ${token}` }
  assert.ok((await fetch(`${nodes[0].url}/api/v1/users/ida?mode=erase`, { method: 'DELETE', headers })).ok)
  const log = async () => (await present.chat.call('sync', { rooms: { erased: 0 } })).rooms[0].messages
  await until(async () => (await log()).every(({ data }) => !data?.message))
  await shows(async () => (await present.chat.call('members', { room: 'erased' })).members.length, 3)

  await Promise.all([absent.send('two'), reader.read()]) // both try to found the group again
  await present.send('three')
  await shows(present.texts, ['one', 'two', 'three'])
  for (const room of [absent, reader]) await shows(room.texts, [undefined, 'two', 'three'])
})

test('four devices chat on three nodes, and no disk has their text', async (t) => {
  const open = (node, user, device) => openRoom(t, node, user, device, 'r')
  const all = await Promise.all([[0, 'cat', 'phone'], [1, 'cat', 'web'], [2, 'dan', 'phone'], [0, 'dan', 'web']].map(([n, ...name]) => open(nodes[n], ...name)))
  const [cat, catsWeb, dan, away] = all
  const [plain, one, two, three] = Array.from({ length: 4 }, () => randomUUID())
  await (await cat.chat.create('r', { kind: 'private', members: ['dan'] })).post(plain)
  for (const { chat } of all) await until(() => chat.rooms.length === 1, chat)
  await away.chat.pause()
  await Promise.all([cat.send(one), dan.send(one)]) // both try to create the group

  const person = dan.chat.user('cat')
  await shows(() => person.keysVersion, 2, person)
  const added = await open(nodes[1], 'cat', 'tablet')
  await shows(() => person.keysVersion, 3, person)
  await dan.send(two)
  await catsWeb.chat.call('keys.set', { device: 'web' })
  await shows(() => person.keysVersion, 4, person)
  await dan.send(three)

  away.chat.resume()
  for (const room of [cat, dan, away]) await shows(room.texts, [one, one, two, three])
  await shows(added.texts, [undefined, undefined, two, three])
  await shows(catsWeb.texts, [one, one, two, undefined])
  assert.equal((await away.chat.call('home')).unread, 2) // the two of Cat, without handshakes

  for (const node of nodes) {
    await node.kill()
    const files = (await readdir(node.dir, { recursive: true, withFileTypes: true })).filter((file) => file.isFile())
    const disk = await Promise.all(files.map((file) => readFile(join(file.parentPath, file.name))))
    assert.deepEqual([plain, one, two, three].filter((text) => disk.some((bytes) => bytes.includes(text))), [plain])
  }
})
