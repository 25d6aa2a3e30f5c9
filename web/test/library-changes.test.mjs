// The list of rooms by me/changes, compared with a chat on a shared client, which uses me/rooms and head.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { createCache } from '@madang/chat/cache'
import * as fc from 'fast-check'
import mqtt from 'mqtt'
import { openChat, openShared } from './chats.mjs'
import { memoryShelf } from './contract/shelf.mjs'
import { binary, start } from './madang.mjs'
import { shows, until } from './until.mjs'

const fields = ['name', 'kind', 'role', 'members', 'unread', 'mentions', 'readUntil', 'markedUnread', 'notify', 'pinnedAt', 'muted', 'visibleFrom']
const rowOf = (room) => [room.id, [...fields.map((field) => room[field]), room.last?.text, room.last?.from.id]]
const screenOf = (chat) => ({ unread: chat.unread, badge: chat.badge, rooms: Object.fromEntries(chat.rooms.map(rowOf)) })
const idsOf = (chat) => chat.rooms.map(({ id }) => id).sort()

async function startNode(t, ...set) {
  const node = await start({ set: ['limits.messages_per_second=0', ...set] })
  t.after(() => node.stop())
  return node
}

// expectSameScreen asks a new chat each time, since the older topics correct some fields only with a connection.
async function expectSameScreen(t, node, chat) {
  let wanted
  await until(async () => {
    const other = await openShared(t, node, 'ann')
    wanted = screenOf(other.chat)
    await other.chat.close()
    await other.client.endAsync(true)
    return chat.status === 'online' && isDeepStrictEqual(screenOf(chat), wanted)
  }, chat, 30_000).catch((error) => {
    assert.deepEqual(screenOf(chat), wanted)
    throw error
  })
}

// recordUpdates returns the packets of me/changes that the next connections get.
function recordUpdates(t) {
  const updates = []
  const { emit } = mqtt.MqttClient.prototype
  t.mock.method(mqtt.MqttClient.prototype, 'emit', function (event, topic, payload, ...rest) {
    if (event === 'message' && topic === 'chat/me/changes' && this.isRecorded) updates.push(JSON.parse(payload))
    if (event === 'connect') this.isRecorded = true
    return emit.call(this, event, topic, payload, ...rest)
  })
  return updates
}

async function savedApp(t, node) {
  const bob = await openChat(t, node, 'bob')
  for (const id of ['a', 'b', 'c']) await bob.create(id, { kind: 'public', members: ['ann'] })
  const shelf = memoryShelf()
  const cache = createCache(shelf, 'ann')
  const chat = await openChat(t, node, 'ann', { cache })
  await cache.close()
  await chat.close()
  return { bob, shelf }
}

test('an app that starts with its cache gets only the changed rooms', async (t) => {
  const node = await startNode(t)
  const { bob, shelf } = await savedApp(t, node)
  await bob.room('b').post('hello')
  const updates = recordUpdates(t)
  const chat = await openChat(t, node, 'ann', { cache: createCache(shelf, 'ann') })
  assert.deepEqual(updates.map(({ reset, rooms }) => [reset, rooms.map(({ room }) => room)]), [[undefined, ['b']]])
  await expectSameScreen(t, node, chat)
})

test('a cache that has lost a room gets the whole list', async (t) => {
  const node = await startNode(t)
  const { shelf } = await savedApp(t, node)
  shelf.rooms().find(({ json }) => !json.includes('"token"')).json = 'damaged'
  const chat = await openChat(t, node, 'ann', { cache: createCache(shelf, 'ann') })
  await shows(() => idsOf(chat), ['a', 'b', 'c'], chat)
})

test('a user with too many rooms for me/changes gets them by the other topics', async (t) => {
  const node = await startNode(t, 'limits.rooms_per_user=1')
  const others = await Promise.all(['bob', 'cat', 'dan'].map((name) => openChat(t, node, name)))
  for (const other of others) await other.direct('ann').post('one')
  const chat = await openChat(t, node, 'ann')
  assert.equal(chat.rooms.length, 3)
  await others[0].direct('ann').post('two')
  await shows(() => chat.direct('bob').last.text, 'two', chat)
})

const changes = [
  ({ bob, room, n }) => bob.room(room).post({ data: { text: `number ${n}` }, mentions: n % 2 ? ['ann'] : [] }),
  ({ bob, room, n }) => bob.room(room).post(`plain ${n}`),
  ({ bob, room }) => bob.room(room).post({ data: { text: 'soon gone' }, ttl: 1 }),
  async ({ bob, room }) => bob.room(room).delete(await bob.room(room).post('a mistake')),
  async ({ bob, room }) => bob.room(room).edit(await bob.room(room).post('a typo'), 'corrected'),
  ({ bob, room, n }) => bob.call('room.set', { room, name: `Room ${n}` }),
  ({ bob, room, n }) => bob.call('room.invite', { room, user: `user${n}` }),
  ({ bob, room, n }) => bob.call(['mod.mute', 'mod.unmute', 'mod.kick'][n % 3], { room, user: 'ann' }),
  ({ bob, n }) => bob.setProfile({ name: `Bob ${n}` }),
  ({ desktop, room }) => desktop.call('room.join', { room }),
  ({ desktop, room }) => desktop.call('read', { room, seq: 2 ** 40 }),
  ({ desktop, room }) => desktop.call('room.clear', { room }),
  ({ desktop, room, n }) => desktop.call('list.set', { room, pinned: n % 2 === 0, marked_unread: n % 3 === 0 }),
  ({ desktop, room, n }) => desktop.call('push.room', { room, notify: ['all', 'mentions', 'none'][n % 3] }),
]

test('random changes give the same screen across reconnects, kills and restores', async (t) => {
  const seed = Number(process.env.SEED ?? Date.now() % 2 ** 31)
  t.diagnostic(`SEED=${seed}`)
  const node = await startNode(t)
  const folder = await mkdtemp(join(tmpdir(), 'madang-changes-'))
  t.after(() => rm(folder, { recursive: true }))
  const saved = await savedApp(t, node)
  const { bob } = saved
  let { shelf } = saved
  const desktop = await openChat(t, node, 'ann')
  const openPhone = () => openChat(t, node, 'ann', { cache: createCache(shelf, 'ann') })
  let phone = await openPhone()
  const madang = (...args) => execFileSync(binary, args, { input: 'x', stdio: 'pipe' })
  const restartNode = async (meanwhile) => {
    await node.kill()
    await until(() => [bob, desktop, phone].every(({ status }) => status === 'offline'))
    await meanwhile?.()
    await node.run()
    for (const chat of [bob, desktop, phone]) chat.resume()
    await until(() => [bob, desktop].every(({ status }) => status === 'online'))
  }
  const faults = {
    none: (change) => change(),
    async reconnect(change) {
      await phone.pause()
      await change()
      phone.resume()
    },
    async killedApp(change) {
      await change()
      shelf = shelf.copy()
      await phone.close()
      phone = await openPhone()
    },
    async killedNode(change) {
      await change()
      await restartNode()
    },
    async restore(change) {
      const file = join(await mkdtemp(join(folder, 'round-')), 'backup')
      madang('backup', file, '--user', 'admin', '--password-stdin', '--server', node.url)
      await change()
      await expectSameScreen(t, node, phone)
      await restartNode(async () => {
        await rm(node.dir, { recursive: true })
        madang('restore', file, '--dev', '--data-dir', node.dir)
      })
    },
  }
  const order = [...Object.keys(faults), 'reconnect', 'killedApp', 'reconnect', 'killedApp']
  const step = fc.record({ act: fc.constantFrom(...changes), room: fc.constantFrom('a', 'b', 'c', 'dm~ann~bob'), n: fc.nat(99) })
  const rounds = await fc.sample(fc.array(step, { minLength: 3, maxLength: 8 }), { seed, numRuns: 2 * order.length, unbiased: true })
  for (const [round, steps] of rounds.entries()) {
    await faults[order[round % order.length]](async () => {
      for (const { act, ...of } of steps) {
        await act({ bob, desktop, ...of }).catch((error) => { assert.match(error.code, /^(not_member|not_found|forbidden|conflict)$/, error) })
      }
    })
    await expectSameScreen(t, node, phone)
  }
})

test('the count of a closed room of many members falls with a deletion, and with an expiry that no row has shown', async (t) => {
  const members = Array.from({ length: 99 }, (_, i) => `member${i}`)
  const node = await startNode(t)
  const admin = await openChat(t, node, 'admin')
  await admin.call('room.create', { room: 'counted', kind: 'public', members })
  await admin.call('room.invite', { room: 'counted', user: 'counter' })
  const post = (more) => admin.room('counted').post({ text: 'hello', ...more })
  await post({ ttl: 2 })
  const { seq } = await post()
  await post()
  const chat = await openChat(t, node, 'counter')
  await shows(() => chat.room('counted').unread, 2, chat)
  await admin.call('mod.delete', { room: 'counted', seq })
  await shows(() => chat.room('counted').unread, 1, chat)
})
