// A reader who has scrolled up keeps their place in a busy room. The test plays the node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { connect } from '@madang/chat'
import { MockClient, rowOf } from './mock-client.mjs'

const entryOf = (seq) => ({ room: 'busy', seq, n: seq, ts: 1, type: 'text', from: { user: 'fan' }, data: { text: `${seq}` } })

// openBusy opens the timeline of a room with some messages. arrive stores and delivers more of them.
async function openBusy(t, count) {
  const stored = Array.from({ length: count }, (_, i) => entryOf(i + 1))
  const history = ({ before = Infinity, after, limit }) => {
    const found = stored.filter(({ seq }) => seq < before && seq > (after ?? 0))
    return { messages: after ? found.slice(0, limit) : found.slice(-limit), head: stored.length, more: found.length > limit }
  }
  const client = new MockClient('ann', [rowOf('busy')], { history })
  const chat = connect({ mqtt: client })
  t.after(() => chat.close())
  await settle()
  const { timeline } = chat.room('busy')
  await timeline.open()
  const arrive = (more, fields) => {
    for (let i = 0; i < more; i++) {
      stored.push({ ...entryOf(stored.length + 1), ...fields })
      client.deliver(`chat/rooms/busy/msg/${stored.at(-1).type}`, stored.at(-1))
    }
  }
  const range = () => [timeline.messages[0].seq, timeline.messages.at(-1).seq, timeline.hasNewer]
  return { client, timeline, arrive, range }
}

test('a kept place stays loaded, gets its changes, and leads on without a hole', async (t) => {
  const { timeline, arrive, range } = await openBusy(t, 50)
  const release = timeline.keepPlace(40)
  arrive(3000)
  assert.deepEqual(range(), [1, 1000, true])
  arrive(1, { type: 'edit', target: 40, data: { text: 'edited' } })
  arrive(1, { type: 'delete', target: 41, data: {} })
  assert.equal(timeline.messages[39].data.text, 'edited')
  assert.equal(timeline.messages[40].deleted, true)
  release()
  await timeline.newer()
  assert.deepEqual(range(), [51, 1050, true])
  assert.equal(timeline.messages.length, 1000)
})

test('a full view first drops the messages far above the place, and follows again after the release', async (t) => {
  const { timeline, arrive, range } = await openBusy(t, 50)
  arrive(1950)
  const release = timeline.keepPlace(1990)
  arrive(2000)
  assert.deepEqual(range(), [1890, 2889, true])
  release()
  await timeline.open()
  arrive(1100)
  assert.deepEqual(range(), [4101, 5100, false])
})

test('after a gap the view loads the messages around the place', async (t) => {
  const { client, timeline, arrive, range } = await openBusy(t, 200)
  timeline.keepPlace(180)
  arrive(300)
  client.deliver('chat/me/sync', { room: 'busy', gap: true })
  await settle()
  assert.deepEqual(range(), [131, 230, true])
})
