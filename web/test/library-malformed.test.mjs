// A malformed or unknown entry hides no other entry, wherever the library reads it.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { test } from 'node:test'
import { connect } from '@madang/chat'
import { createCache } from '@madang/chat/cache'
import { lines } from './chats.mjs'
import { memoryShelf } from './contract/shelf.mjs'
import { emptyPage, MockClient, rowOf } from './mock-client.mjs'
import { shows, until } from './until.mjs'

const entries = JSON.parse(readFileSync(new URL('../../testdata/story/malformed.json', import.meta.url)))
const page = { messages: entries.filter((entry) => entry?.type !== 'reaction'), head: entries.length, more: false }
const restored = entries.find((entry) => entry?.data?.event === 'restored')
const shown = ['first', 'restored', 'newer', 'last']
const rows = [null, { ...rowOf('r'), notify: 'newer', last: { seq: 1, ts: 1, from: 7 } }]

async function open(t, calls, options) {
  const client = new MockClient('ann', rows, { history: () => emptyPage, ...calls })
  const chat = connect({ mqtt: client, ...options })
  t.after(() => chat.close())
  await until(() => chat.rooms.length > 0, chat)
  const { timeline } = chat.room('r')
  await timeline.open()
  return { chat, client, timeline }
}

test('a page of history, of a search or of threads', async (t) => {
  const { chat, timeline } = await open(t, { history: () => page, search: () => page, 'threads.list': () => page })
  assert.deepEqual(lines(timeline), shown)
  assert.equal(timeline.messages[1].from.id, 'svc~madang')
  for (const list of [chat.findMessages('a'), chat.room('r').threads]) await shows(() => lines({ messages: list.items }), shown, list)
})

test('live entries', async (t) => {
  const { client, timeline } = await open(t)
  for (const entry of entries) client.deliver('chat/rooms/r/msg/text', entry)
  assert.deepEqual(lines(timeline), shown)
})

test('the entries of sync', async (t) => {
  const { client, timeline } = await open(t, { sync: () => ({ rooms: [{ room: 'r', messages: entries, to: page.head, live: true }] }) })
  client.emit('close')
  client.emit('connect')
  await shows(() => lines(timeline), shown, timeline)
})

test('saved rows show offline, and the next page replaces a damaged one', async (t) => {
  const shelf = memoryShelf()
  const visit = async () => {
    const cache = createCache(shelf, 'ann')
    const { chat, timeline } = await open(t, { history: () => page }, { user: 'ann', cache })
    await shows(() => lines(timeline), shown, timeline)
    await cache.flush()
    await chat.close()
  }
  await visit()
  const [, event, damaged] = shelf.messages('r')
  const intact = damaged.json
  event.json = JSON.stringify({ ...JSON.parse(event.json), entry: { ...restored, from: undefined } }) // as 0.5.0 has saved it
  damaged.json = '{"entry":1}'

  const offline = Object.assign(new MockClient(), { connected: false })
  const chat = connect({ mqtt: offline, user: 'ann', cache: createCache(shelf.copy(), 'ann') })
  t.after(() => chat.close())
  await chat.room('r').timeline.open()
  assert.deepEqual(lines(chat.room('r').timeline), ['first', 'restored', 'last'])
  await visit()
  assert.equal(shelf.messages('r')[2].json, intact)
})

test('a room with a malformed preview stays in the list', async (t) => {
  const { chat } = await open(t)
  assert.deepEqual(chat.rooms.map(({ id, last }) => [id, last]), [['r', undefined]])
})

test('a restore is no broadcast and no notice', async (t) => {
  const notices = [null, restored, { seq: 11, ts: 1, type: 'role' }, { seq: 12, ts: 1, type: 'invited', data: { room: 'r' } }]
  const broadcasts = [null, restored, ...entries.slice(-2)]
  const { chat, client } = await open(t, { 'broadcast.list': () => ({ messages: broadcasts }), inbox: () => ({ entries: notices }) })
  const emitted = []
  for (const name of ['notice', 'broadcast']) chat.on(name, ({ type }) => emitted.push(type))
  for (const notice of notices) client.deliver('chat/users/ann/inbox', notice)
  for (const broadcast of broadcasts) client.deliver('chat/broadcast/text', broadcast)
  assert.deepEqual(emitted, ['invited', 'newer'])
  await shows(() => [...chat.inbox.items, ...chat.broadcasts.items].map(({ type }) => type), emitted)
})

test('the history of the inbox keeps its entries, which have no writer', async (t) => {
  const messages = [{ seq: 1, ts: 1, type: 'invited', data: {} }]
  const { chat } = await open(t, { history: () => ({ ...emptyPage, messages }) })
  assert.deepEqual((await chat.call('history', { room: 'inbox~ann' })).messages, messages)
})
