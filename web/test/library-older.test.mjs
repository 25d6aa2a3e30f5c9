// The client library with a node of 0.2.0, whose refusals are played here.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, before, test } from 'node:test'
import { fillRoom, lines, numbered, openShared } from './chats.mjs'
import { start } from './madang.mjs'
import { shows } from './until.mjs'

let node
before(async () => { node = await start({ set: ['limits.messages_per_second=0'] }) })
after(() => node.stop())

const newCalls = /^(threads|namespace|invitations|list|push)\.|^mod\.(bans|mutes)|^room\.(clear|invitations)/
const newParams = { 'room.create': ['members', 'attributes'], members: ['q'] }

function refusalOf(method, params) {
  const unknown = newParams[method]?.find((name) => name in params)
  if (newCalls.test(method)) return { code: 'unsupported' }
  if (unknown) return { code: 'bad_payload', detail: `params: unknown field "${unknown}"; there are others.` }
  return params.view === 'timeline' && { code: 'bad_payload', detail: 'view must be chat or log, not "timeline".' }
}

async function user(t, name) {
  const { chat, client } = await openShared(t, node, name)
  const publish = client.publish
  client.publish = (topic, payload, ...rest) => {
    const method = topic.split('/rpc/')[1]
    const { id, params } = method ? JSON.parse(payload) : {}
    const refusal = method && refusalOf(method, params)
    if (!refusal) return publish(topic, payload, ...rest)
    client.emit('message', 'chat/me/reply', Buffer.from(JSON.stringify({ id, ok: false, error: { title: 'Refused.', ...refusal } })))
  }
  return chat
}

test('the timeline is made from messages and events, and keeps the answers', async (t) => {
  const room = await (await user(t, 'ann')).create('joined', { kind: 'private' })
  await room.invite('bob')
  const { seq } = await room.post('question')
  await fillRoom(node, 'ann', 'joined', numbered(60))
  await room.moderation.announce('news')
  await room.thread(seq).post('answer')
  const all = ['invited bob', 'question', ...numbered(60), 'announced news', 'answer']
  const { timeline } = room
  await timeline.open()
  assert.deepEqual(lines(timeline), all.slice(-51))
  await timeline.older()
  assert.deepEqual(lines(timeline), all)
  await timeline.open(seq)
  await timeline.newer()
  await room.thread(seq).post('live answer')
  await shows(() => lines(timeline), [...all, 'live answer'], timeline)

  const thread = room.thread(seq)
  await thread.open()
  thread.markRead()
  assert.deepEqual([thread.root.data.text, lines(thread), thread.hasOlder], ['question', ['answer', 'live answer'], false])
})

test('a group is created in steps, members are found, and new calls say that they are not offered', async (t) => {
  const ann = await user(t, 'ann')
  const room = await ann.create('steps', { kind: 'private', members: ['bob', 'cat'], attributes: { topic: 'chess' } })
  await room.open()
  await shows(() => [room.members, room.attributes], [3, { topic: 'chess' }], room)
  const found = room.findMembers('BO')
  await shows(() => found.items.map(({ user }) => user.id), ['bob'], found)

  await ann.invitations.load()
  assert.deepEqual(ann.invitations.items, [])
  const refused = [ann.rules.load(), room.threads.load(), room.setNotify('none'), ann.settings.setPrivacy({ hidePresence: true })]
  refused.push(ann.push.load(), ann.push.test({ title: 'Test' }))
  await Promise.all(refused.map((call) => assert.rejects(call, { code: 'unsupported' })))
  assert.deepEqual([ann.rules.values.createRooms, room.notify], ['all', 'all'])
})
