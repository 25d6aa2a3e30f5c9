// The receipts of a message that is older than a membership. The test plays the node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { connect } from '@madang/chat'
import { MockClient, rowOf } from './mock-client.mjs'

const entryOf = (seq, user) => ({ room: 'order', seq, n: seq, ts: 1, type: 'text', from: { user }, data: { text: 'no nuts' } })

// openOrder shows Ann's message 1 beside a courier who has joined at 2. His marks stand at a seq.
async function openOrder(t, mark) {
  const members = [{ user: 'ann', since: 0, read: 1, delivered: 1 }, { user: 'bob', since: 2, read: mark, delivered: mark }]
  const client = new MockClient('ann', [rowOf('order')], {
    history: () => ({ messages: [entryOf(1, 'ann')], head: 2, more: false }),
    members: () => ({ members, total: 2 }),
  })
  const chat = connect({ mqtt: client })
  t.after(() => chat.close())
  await settle()
  const room = chat.room('order')
  await room.open()
  await settle()
  const receipts = () => ['deliveredTo', 'readBy', 'unreadBy'].filter((name) => room.messages[0][name].length > 0)
  return { receipts, deliver: (topic, payload) => client.deliver(`chat/rooms/order/${topic}`, payload) }
}

test('a later member has got and read a message only after their marks have moved', async (t) => {
  const { receipts, deliver } = await openOrder(t, 2)
  assert.deepEqual(receipts(), [])
  deliver('receipts', { user: 'bob', seq: 2, delivered: 3 })
  assert.deepEqual(receipts(), ['deliveredTo'])
  deliver('receipts', { user: 'bob', seq: 3, delivered: 3 })
  assert.deepEqual(receipts(), ['deliveredTo', 'readBy'])
})

test('a later member who writes has read the earlier messages', async (t) => {
  const { receipts, deliver } = await openOrder(t, 2)
  deliver('msg/text', { ...entryOf(3, 'bob'), silent: true })
  assert.deepEqual(receipts(), [])
  deliver('msg/text', entryOf(4, 'bob'))
  assert.deepEqual(receipts(), ['deliveredTo', 'readBy'])
})

test('a later member never reads a hidden history', async (t) => {
  const { receipts, deliver } = await openOrder(t, 3)
  assert.deepEqual(receipts(), ['deliveredTo', 'readBy'])
  deliver('meta', { kind: 'private', history: 'joined' })
  assert.deepEqual(receipts(), [])
})

test('a message that was handed over as unread counts until the member reads it', async (t) => {
  const { receipts, deliver } = await openOrder(t, 0)
  assert.deepEqual(receipts(), ['unreadBy'])
  deliver('receipts', { user: 'bob', seq: 2, delivered: 2 })
  assert.deepEqual(receipts(), ['deliveredTo', 'readBy'])
})
