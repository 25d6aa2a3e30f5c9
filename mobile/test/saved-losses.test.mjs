// Saved messages under retention, and under random pauses, restarts and lost connections. SEED repeats the choices of a run.
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { describe, test } from 'node:test'
import { fillRoom, numbered, openChat } from '../../web/test/chats.mjs'
import { start } from '../../web/test/madang.mjs'
import { shows, until } from '../../web/test/until.mjs'
import { startDevice } from './device.mjs'

const faults = 200
const rooms = ['open', 'closed', 'paged']

const summary = (seq, type, text, edited, deleted, replies, answers, reactions) =>
  ({ seq, type, text, edited: !!edited, deleted: !!deleted, replies: replies ?? 0, answers: answers?.count, reactions })

// history returns the messages and events of a room, as the broker folds them.
async function history(chat, room) {
  const pages = await Promise.all(['chat', 'timeline'].map((view) => chat.call('history', { room, view, limit: 1000 })))
  return [...new Map(pages.flatMap(({ messages }) => messages).map((entry) => [entry.seq, entry])).values()]
    .sort((a, b) => a.seq - b.seq)
    .map((e) => summary(e.seq, e.type, e.data?.text, e.edited, e.deleted, e.replies, e.answers, e.reactions ?? {}))
}

function saved(device, room) {
  return device.rows(room).map(({ entry, edited, deleted, replies, answers, reactions }) => {
    const counts = Object.fromEntries(reactions.map(({ emoji, count }) => [emoji, count]))
    return summary(entry.seq, entry.type, entry.data?.text, edited, deleted, replies, answers, counts)
  })
}

async function surviveFaults(t) {
  let seed = Number(process.env.SEED ?? randomInt(1, 2 ** 31 - 1))
  t.diagnostic(`SEED=${seed}`)
  const pick = (choices) => choices[(seed = seed * 48271 % (2 ** 31 - 1)) % choices.length]

  const node = await start()
  const [device, bob] = await Promise.all([startDevice(t, node, 'ann'), openChat(t, node, 'bob')])
  t.after(() => node.stop())
  for (const id of rooms) await (await bob.create(id, { kind: 'private', members: ['ann'] })).open()
  await until(() => rooms.every((id) => device.rows(id).length > 0))

  const sent = []
  let count = 0
  const actions = [
    (room) => room.post(`bob ${++count}`),
    (room, own) => room.post({ text: `reply ${++count}`, replyTo: own?.seq }),
    (room, own) => own && !own.thread && room.thread(own.seq).post(`answer ${++count}`),
    (room, own) => own && room.edit(own, { text: `edited ${++count}` }),
    (room, own) => own && room.delete(own),
    (room, own) => own && room.react(own, '👍', pick([true, true, false])),
    (room) => room.moderation.announce(`news ${++count}`),
    (room) => sent.push(device.chat.room(room.id).send(`ann ${++count}`).data.text),
  ]
  async function act() {
    const room = bob.room(pick(rooms))
    await pick(actions)(room, pick(room.messages.filter(({ from, deleted, seq }) => seq && from.id === 'bob' && !deleted).concat(undefined)))
  }

  const openViews = () => { device.chat.room('open').timeline.hold() }
  const kinds = [
    () => device.chat.pause().then(() => device.saved.flush()),
    () => {
      device.network.switchOff()
      return until(() => device.chat.status === 'offline', device.chat)
    },
    async () => {
      if (pick([true, false])) await device.saved.flush()
      await device.kill()
      await device.start()
      openViews()
    },
  ]
  openViews()
  for (let i = 0; i < faults; i++) {
    await pick(kinds)()
    await act()
    await act()
    const online = device.goOnline()
    await act()
    await online
    if (pick([true, false])) continue // the next fault hits the catching up
    const paged = device.chat.room('paged')
    await paged.open()
    await Promise.all([paged.older(), act()])
    paged.close()
  }

  await until(() => device.query('SELECT key FROM kept').map(({ key }) => key).join() === 'madang:addresses')
  await Promise.all(rooms.map((id) => bob.room(id).post('the end')))
  const texts = []
  for (const id of rooms) {
    const wanted = await history(bob, id)
    await shows(() => saved(device, id), wanted).catch((error) => { throw new Error(`${id}: ${error.message}`) })
    texts.push(...wanted.flatMap(({ text }) => text?.startsWith('ann ') ? text : []))
  }
  assert.ok(sent.length > 20)
  assert.deepEqual(texts.sort(), sent.sort())
  assert.deepEqual(device.problems, [])
}

async function followRetention(t) {
  const node = await start({ set: ['rooms.retention.count=10'] })
  const device = await startDevice(t, node, 'ann')
  t.after(() => node.stop())
  await (await device.chat.create('short', { kind: 'private' })).open()
  await until(() => device.has('bounds'))
  await fillRoom(node, 'ann', 'short', numbered(30))
  await until(() => device.texts('short').includes('number 30'))
  await until(async () => (await device.chat.call('room.get', { room: 'short' })).first === 21, undefined, 300_000)
  await device.restartOffline()
  await device.goOnline()
  await shows(() => device.texts('short'), numbered(30).slice(-10))
}

// The leader applies the retention once a minute, so that test waits beside the long one.
describe('saved messages', { concurrency: true }, () => {
  test(`equal the history after ${faults} pauses, restarts and lost connections`, surviveFaults)
  test('lose what the retention has removed', followRetention)
})
