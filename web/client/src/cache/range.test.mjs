// The saved range of a room against a model of the broker, with pages and entries that arrive in any order.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Range } from '../../dist/cache/range.js'

// Room keeps a log as the broker does: the stub of a deleted message names neither its thread nor what it replied to.
class Room {
  log = []
  answers = new Set()

  add(fields) {
    const entry = {
      room: 'r',
      seq: this.log.length + 1,
      ts: 1,
      type: 'text',
      from: { user: 'bob' },
      data: {},
      ...fields,
    }
    if (entry.thread) this.answers.add(entry.seq)
    this.log.push(entry)
  }

  delete({ room, seq, ts, type, from }) {
    this.log[seq - 1] = { room, seq, ts, type, from, data: {}, deleted: true }
    this.add({ type: 'delete', target: seq })
  }

  get messages() {
    return this.log
      .filter(({ type }) => type === 'text')
      .map(entry => {
        const answers = this.log.filter(({ thread }) => thread === entry.seq)
        const replies = entry.deleted ? 0 : this.log.filter(({ reply_to }) => reply_to === entry.seq).length
        return {
          ...entry,
          replies,
          ...(answers.length > 0 && { answers: { count: answers.length, last: answers.at(-1) } }),
        }
      })
  }

  page(view, { after, before = Infinity, limit }) {
    const all = this.messages.filter(
      ({ seq }) => seq > (after ?? 0) && seq < before && (view === 'chat' || !this.answers.has(seq)),
    )
    return {
      messages: after === undefined ? all.slice(-limit) : all.slice(0, limit),
      head: this.log.length,
      more: all.length > limit,
    }
  }
}

const summary = (seq, { deleted, replies, answers }) => ({
  seq,
  deleted: !!deleted,
  replies,
  answers: answers?.count ?? 0,
})

function run(seed, steps) {
  const pick = choices => choices[(seed = (seed * 48271) % (2 ** 31 - 1)) % choices.length]
  const room = new Room()
  const range = Range.after(0, 'ann', () => [])
  const inFlight = new Set()

  // Both return the function that delivers the broker's answer.
  function askPage(view, where) {
    const page = room.page(view, where)
    return () => range.merge(view, where, page)
  }
  function askSync() {
    const [seen, head, entries] = [range.seen, room.log.length, room.log.slice(range.seen)]
    return () => range.seen >= seen && range.apply(entries, head)
  }
  const askCounts = () => range.bounds.uncounted.map(seq => askPage('chat', { after: seq - 1, limit: 1 }))
  function deliver() {
    const answer = pick([...inFlight])
    if (inFlight.delete(answer)) answer()
  }

  const actions = [
    other => room.add({ reply_to: other?.seq }),
    other => room.add({ thread: other?.thread ?? other?.seq }),
    other => other && room.delete(other),
    other =>
      inFlight.add(
        askPage(pick(['chat', 'timeline']), { before: pick([undefined, other?.seq]), limit: pick([1, 2, 50]) }),
      ),
    () => inFlight.add(askSync()),
    () => askCounts().forEach(answer => inFlight.add(answer)),
    deliver,
    deliver,
  ]
  for (let i = 0; i < steps; i++) pick(actions)(pick(room.messages.filter(({ deleted }) => !deleted)))
  while (inFlight.size > 0) deliver()
  askSync()()
  for (const answer of askCounts()) answer()
  return { room, range }
}

test('saved counts of replies and answers end equal to those of the broker', () => {
  for (let seed = 1; seed <= 5000; seed++) {
    const { room, range } = run(seed, 10 + (seed % 40))
    assert.deepEqual(
      { seed, rows: range.rows.map(row => summary(row.entry.seq, row)), uncounted: range.bounds.uncounted },
      { seed, rows: room.messages.map(entry => summary(entry.seq, entry)), uncounted: [] },
    )
  }
})
