// The unread count while the node has not committed the device's read mark. The test plays the node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { connect } from '@madang/chat'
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
