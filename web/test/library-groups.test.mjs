// Annotations, children and mentions of the whole room, with packets in any order. The test plays the node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as settle } from 'node:timers/promises'
import { connect } from '@madang/chat'
import { canMentionAll, countsOf, isFolded, linkCardOf, sectionsOf, setFolded } from '@madang/chat/display'
import { simulateTime } from './contract/clock.mjs'
import { MockClient, rowOf } from './mock-client.mjs'

const entryOf = (seq, fields) => ({ room: 'trip', seq, n: seq, ts: 1, type: 'text', from: { user: 'bob' }, data: { text: 'hi' }, ...fields })
const edit = (seq) => ['msg/edit', entryOf(seq, { type: 'edit', target: 1 })]
const deletion = (seq) => ['msg/delete', entryOf(seq, { type: 'delete', target: 1, data: {} })]
const tally = (ver, value, seq = 1) => ['tally', { annotations: { [seq]: { ver, value } } }]
const pageOf = (...messages) => ({ messages, head: 5, more: false })

async function start(t, rows, calls) {
  const client = new MockClient('ann', rows, calls)
  const chat = connect({ mqtt: client })
  t.after(() => chat.close())
  await settle()
  return { client, chat, deliver: ([topic, value]) => { client.deliver(`chat/rooms/trip/${topic}`, value) } }
}

const [old, fresh] = [{ label: 'old' }, { label: 'fresh' }]
for (const [name, packets, wanted] of [
  ['come with the page', [], old],
  ['are replaced', [tally(3, fresh)], fresh],
  ['are removed', [tally(3)], undefined],
  ['end with an edit', [edit(6)], undefined],
  ['end with a deletion', [deletion(6), tally(3, fresh)], undefined],
  ['follow an edit', [edit(6), tally(6, fresh)], fresh],
  ['overtake their edit', [tally(6, fresh), edit(6)], fresh],
  ['overtake one edit, and end with the next', [tally(6, fresh), edit(6), edit(7)], undefined],
  ['are overtaken by an edit', [edit(6), tally(3, fresh)], undefined],
  ['are older than the page', [tally(1, fresh)], old],
  ['are no object', [tally(3, 'text')], undefined],
]) {
  for (const isLoading of [false, true]) {
    test(`annotations ${name}${isLoading ? ', while the page loads' : ''}`, async (t) => {
      const history = () => {
        if (isLoading) packets.forEach(deliver)
        return pageOf(entryOf(1, { edited: { seq: 3 }, annotations: old }))
      }
      const { chat, deliver } = await start(t, [rowOf('trip')], { history })
      await chat.room('trip').open()
      if (!isLoading) packets.forEach(deliver)
      assert.deepEqual(chat.room('trip').messages.map(({ annotations }) => annotations), [wanted])
    })
  }
}

test('annotations wait for a message that they have overtaken', async (t) => {
  const { chat, deliver } = await start(t, [rowOf('trip')], { history: () => pageOf() })
  await chat.room('trip').open()
  deliver(tally(6, fresh, 6))
  deliver(['msg/text', entryOf(6)])
  assert.deepEqual(chat.room('trip').messages[0].annotations, fresh)
})

test('a child sends the calls for its users to its parent, and the others to itself', async (t) => {
  const asked = {}
  const record = (method) => [method, ({ room }) => { asked[method] = room; return { acts: [] } }]
  const ofParent = ['mod.ban', 'mod.unban', 'mod.mute', 'mod.unmute', 'mod.kick', 'mod.role', 'mod.audit', 'room.invite']
  const calls = Object.fromEntries([...ofParent, 'mod.freeze', 'mod.delete'].map(record))
  const { chat } = await start(t, [{ ...rowOf('trip'), managed: true, parent: 'club' }], calls)
  const room = chat.room('trip')
  const { moderation } = room
  for (const act of ['ban', 'unban', 'mute', 'unmute', 'kick', 'setRole']) await moderation[act]('bob')
  await Promise.all([room.invite('bob'), moderation.audit.load(), moderation.freeze(true), moderation.deleteMessage(1)])
  assert.deepEqual(asked, { ...Object.fromEntries(ofParent.map((method) => [method, 'club'])), 'mod.freeze': 'trip', 'mod.delete': 'trip' })
})

for (const quiet of [true, false]) {
  test(`the members of a managed room ${quiet ? 'reload while they are watched, if it is quiet' : 'do not reload without an event'}`, async (t) => {
    const clock = simulateTime(1000)
    t.after(() => clock.restore())
    const users = ['ann']
    const row = { ...rowOf('trip'), managed: true, members: 1 }
    const members = t.mock.fn(() => ({ members: users.map((user) => ({ user, role: 'member' })), total: users.length }))
    const get = t.mock.fn(() => ({ ...row, quiet, members: users.length }))
    const { chat } = await start(t, [row], { members, 'room.get': get })
    const room = chat.room('trip')
    const stop = room.memberList.on('change', () => {})
    await room.memberList.load()
    for (const user of ['bob', 'cat']) {
      users.push(user)
      await clock.wait(26_000)
    }
    assert.deepEqual([room.memberList.items.length, room.members], quiet ? [3, 3] : [1, 1])
    stop()
    await clock.wait(26_000)
    const counts = [members.mock.callCount(), get.mock.callCount()]
    await clock.wait(100_000)
    assert.deepEqual([members.mock.callCount(), get.mock.callCount()], counts)
  })
}

test('who may mention the whole room', () => {
  const may = (room, isAdmin = false) => canMentionAll({ mentionAll: 'members', ...room }, { isAdmin, values: {} })
  const strict = { mentionAll: 'operators' }
  assert.deepEqual([may({ role: 'member' }), may({ ...strict, role: 'operator' }), may(strict, true)], [true, true, true])
  assert.deepEqual([may({}), may({ ...strict, role: 'member' }), may({ role: 'owner', peer: {} })], [false, false, false])
})

test('children stand below their parent by name, unless the user has arranged them otherwise', () => {
  const listOf = (changes) => {
    const rooms = [['b', 'club'], ['chess'], ['club'], ['a', 'club'], ['lost', 'missing']]
      .map(([id, parent]) => ({ id, name: id, parent, archived: false, ...changes[id] }))
    const names = (groups) => groups.map(({ room, children }) => [room, ...children].map(({ id }) => id).join('/')).join(' ')
    const { active, archived } = sectionsOf(rooms)
    return `${names(active)} | ${names(archived)}`
  }
  assert.equal(listOf({}), 'club/a/b chess lost | ')
  assert.equal(listOf({ b: { hidden: true } }), 'chess club/a lost | ')
  assert.equal(listOf({ a: { pinnedAt: 1 } }), 'a club/b chess lost | ')
  assert.equal(listOf({ a: { archived: true } }), 'club/b chess lost | a')
  assert.equal(listOf({ club: { archived: true }, a: { archived: true } }), 'chess lost | club/a/b')
  assert.equal(listOf({ club: { hidden: true } }), 'b chess a lost | ')
})

test('a sum is loud only if a room with such a count notifies', () => {
  const rooms = [{ unread: 0, mentions: 0, notify: 'all' }, { unread: 2, mentions: 1, notify: 'mentions' }, { unread: 3, mentions: 1, notify: 'none' }]
  assert.deepEqual(countsOf(rooms), { unread: 5, mentions: 2, markedUnread: false, notifiesUnread: false, notifiesMentions: true })
})

test('a parent folds without storage, and only for that user', () => {
  const chat = { me: { id: 'ann' }, local: { get() {}, set() {}, remove() {} } }
  setFolded(chat, 'club', true)
  assert.equal(isFolded(chat, 'club'), true)
  chat.me = { id: 'bob' }
  assert.equal(isFolded(chat, 'club'), false)
})

test('a link card takes only texts, and links only to http and https', () => {
  const cardOf = (link) => linkCardOf({ annotations: { link } })
  assert.deepEqual(cardOf({ url: 'HTTPS://example.com/a?b', title: ' Hi ', description: 7 }), {
    url: 'https://example.com/a?b', host: 'example.com', title: 'Hi', description: '',
  })
  for (const value of [undefined, null, 7, true, 'text', [], ['https://example.com'], {}]) {
    assert.equal(cardOf(value), undefined)
    assert.equal(cardOf({ url: value, title: [value], description: { value } }), undefined)
  }
  for (const url of ['javascript:alert(1)', 'mailto:a@example.com', '//example.com', 'https://bank.example@example.com', 'https://']) {
    assert.deepEqual(cardOf({ url, title: 'Hi' }), { url: undefined, host: '', title: 'Hi', description: '' })
  }
})
