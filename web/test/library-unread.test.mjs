// The unread count where it differs from the node's. The test plays the node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { connect } from '@madang/chat'
import { simulateTime } from './contract/clock.mjs'
import { MockClient, rowOf } from './mock-client.mjs'

const headOf = (seq) => ({ seq, n: seq, ts: 1, type: 'text', from: { user: 'bob' }, text: 'hello' })
const rowAt = (head, read, unread) => ({ ...rowOf('trip'), head, n: head, read, unread, last: headOf(head) })

for (const [topic, countOf] of Object.entries({
  'me/rooms': (read, unread) => rowAt(3, read, unread),
  'me/read': (seq, unread) => ({ room: 'trip', seq, unread }),
})) {
  test(`a count on ${topic} from before the read mark makes no message unread again`, async (t) => {
    const client = new MockClient('ann', [rowAt(2, 0, 2)])
    const chat = connect({ mqtt: client })
    t.after(() => chat.close())
    await settle()
    const room = chat.room('trip')
    room.markRead()
    assert.equal(room.unread, 0)
    client.deliver('chat/rooms/trip/head', headOf(3))
    assert.equal(room.unread, 1)

    client.deliver(`chat/${topic}`, countOf(0, 3))
    assert.equal(room.unread, 1)
    client.deliver(`chat/${topic}`, countOf(2, 0)) // The third message was deleted.
    assert.equal(room.unread, 0)
  })
}

test('a deletion in a large room lowers the count, with one call for many entries', async (t) => {
  const clock = simulateTime(1000)
  t.after(() => clock.restore())
  const read = t.mock.fn(() => ({ room: 'trip', seq: 0, unread: 1 }))
  const client = new MockClient('ann', [{ ...rowAt(2, 0, 2), members: 500 }], { read })
  const chat = connect({ mqtt: client })
  t.after(() => chat.close())
  await settle()
  for (const seq of [3, 4, 5]) client.deliver('chat/rooms/trip/head', { ...headOf(2), seq })
  await clock.wait(15_000)
  assert.deepEqual([chat.room('trip').unread, read.mock.callCount()], [1, 1])
})
