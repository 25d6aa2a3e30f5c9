// The library reads each entry and event of the recorded story.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { connect } from '@madang/chat'
import { clientOf, story } from './story.mjs'

// The library drops these fields on purpose.
const ofThatTime = 'A User is the same object in all rooms and has the present profile, not the state at one entry.'
const droppedOfEntries = {
  'answers.last.from.role': ofThatTime,
  'edited.seq': 'A message says only whether it was edited.',
  'edited.ts': 'A message says only whether it was edited.',
  'from.deleted': 'The id deleted~ says the same; isDeletedUser reads it.',
  'from.device': ofThatTime,
  n: 'Only the list of rooms needs it, to count unread messages.',
}
const droppedOfEvents = {
  'broadcast.cid': 'Only the sender needs it.',
  'broadcast.from.device': ofThatTime,
  'broadcast.n': 'Broadcasts have no count of unread ones.',
  'notice.n': 'The call inbox counts the unread notices.',
  'notice.user': 'It is always the user of the chat.',
}

const copyOf = (value) => JSON.parse(JSON.stringify(value))

// play opens both views of each room, and returns what the steps return. The mock answers within one turn of the event loop.
async function play(rooms, isEmpty, steps) {
  const client = clientOf(rooms, isEmpty)
  const chat = connect({ mqtt: client })
  const problems = []
  chat.on('problem', (problem) => problems.push(problem))
  await settle()
  try {
    await Promise.all(Object.keys(rooms).flatMap((id) => [chat.room(id).open(), chat.room(id).timeline.open()]))
    return { ...await steps(chat, client), problems }
  } finally {
    await chat.close()
  }
}

const viewsOf = (room) => ({ chat: room.messages, timeline: room.timeline.messages })
const playHistory = (id, room) => play({ [id]: room }, false, (chat) => viewsOf(chat.room(id)))

// playLive also returns the form in which each entry has first appeared.
const playLive = (id, room) => play({ [id]: room }, true, async (chat, client) => {
  const appeared = []
  for (const entry of room.entries) {
    client.deliver(`chat/rooms/${id}/msg/${entry.type}`, entry)
    await settle()
    appeared.push(Object.values(viewsOf(chat.room(id))).flat().find(({ seq }) => seq === entry.seq))
  }
  for (const { topic, payload } of story.events) {
    if (topic === `chat/rooms/${id}/tally`) client.deliver(topic, payload)
  }
  await settle()
  return { ...viewsOf(chat.room(id)), appeared }
})

// fieldsOf returns the path of each field. The content of these fields belongs to the app, or has no fixed names.
function fieldsOf(value, prefix = '') {
  if (Array.isArray(value)) return [...new Set(value.flatMap((item) => fieldsOf(item, prefix)))]
  if (typeof value !== 'object' || value === null || /\b(data|meta|reactions|attributes|cheer|result)\.$/.test(prefix)) return []
  return Object.entries(value).flatMap(([name, field]) => [prefix + name, ...fieldsOf(field, `${prefix}${name}.`)])
}

function removeField(value, [name, ...rest]) {
  for (const item of [value ?? []].flat()) {
    if (rest.length > 0) removeField(item[name], rest)
    else delete item[name]
  }
}

// findDropped returns the fields without which the library shows the same.
async function findDropped(recording, partsOf, show) {
  const whole = await show(recording)
  assert.deepEqual(await show(recording), whole, 'a repeat must show the same')
  const dropped = []
  for (const field of fieldsOf(partsOf(recording))) {
    const copy = copyOf(recording)
    removeField(partsOf(copy), field.split('.'))
    if (isDeepStrictEqual(await show(copy), whole)) dropped.push(field)
  }
  return dropped
}

for (const [id, room] of Object.entries(story.rooms)) {
  test(`the views of ${id} have each entry of its history`, async () => {
    const shown = await playHistory(id, room)
    assert.deepEqual(shown.problems, [])
    for (const view of ['chat', 'timeline']) {
      assert.deepEqual(
        shown[view].map(({ seq, at, type, from, data, event }) => [seq, at, type, from.id, data, event?.type]),
        room.history[view].messages.map(({ seq, ts, type, from, data }) => [seq, ts, type, from.user, data, type === 'system' ? data.event : undefined]),
      )
    }
  })

  test(`the live entries of ${id} give the same views as its history`, async () => {
    const [live, paged] = [await playLive(id, room), await playHistory(id, room)]
    assert.deepEqual(live.problems, [])
    const withoutRow = room.entries.filter((entry, i) => !live.appeared[i] && !['edit', 'delete', 'reaction'].includes(entry.type))
    assert.deepEqual(withoutRow, [])
    // No entry announces that the deletion of a user has rewritten the history.
    const rewritten = room.history.log.messages.filter(({ from }) => from.user === 'deleted~').map(({ seq }) => seq)
    const isComparable = ({ seq }) => seq >= room.entries[0].seq && !rewritten.includes(seq)
    for (const view of ['chat', 'timeline']) assert.deepEqual(live[view].filter(isComparable), paged[view].filter(isComparable))
  })
}

test('only the listed fields of entries are dropped', async () => {
  const entriesOf = (rooms) => Object.values(rooms).flatMap(({ entries, history }) => [...entries, ...history.chat.messages, ...history.timeline.messages])
  const show = (rooms) => Promise.all(Object.entries(rooms).flatMap((room) => [playLive(...room), playHistory(...room)]))
  assert.deepEqual((await findDropped(story.rooms, entriesOf, show)).sort(), Object.keys(droppedOfEntries).sort())
})

const topicsOfEmitted = { notice: /\/inbox$/, broadcast: /^chat\/broadcast\//, signal: /\/me\/signal$/ }

const playEvents = (events) => play(story.rooms, false, async (chat, client) => {
  const emitted = { notice: [], broadcast: [], signal: [] }
  for (const [name, values] of Object.entries(emitted)) chat.on(name, (value) => values.push(value))
  for (const { topic, payload } of events) client.deliver(topic, payload)
  await settle()
  return emitted
})

test('the app gets each notice, broadcast and signal, without the listed fields', async () => {
  const emitted = await playEvents(story.events)
  assert.deepEqual(emitted.problems, [])
  const dropped = []
  for (const [name, pattern] of Object.entries(topicsOfEmitted)) {
    const events = story.events.filter(({ topic, payload }) => pattern.test(topic) && payload.type !== 'system')
    assert.deepEqual(emitted[name].map(({ data }) => data), events.map(({ payload }) => payload.data))
    for (const field of await findDropped(events, (all) => all.map(({ payload }) => payload), playEvents)) dropped.push(`${name}.${field}`)
  }
  assert.deepEqual(dropped.sort(), Object.keys(droppedOfEvents).sort())
})
