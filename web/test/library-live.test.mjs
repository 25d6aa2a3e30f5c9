// The feed of @madang/chat/live, and what a viewer knows of a room.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect } from '@madang/chat'
import { openLive } from '@madang/chat/live'
import { fillRoom, numbered, openChat, openShared, texts } from './chats.mjs'
import { startCrowd } from './crowd.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { shows, until } from './until.mjs'

let node
let rooms = 0
before(async () => { node = await start({ set: ['limits.messages_per_second=0', 'limits.address_messages_per_second=0'] }) })
after(() => node?.stop())

// stage returns a new public room as its owner has it.
const stage = async (t) => (await openChat(t, node, 'host')).create(`stage-${++rooms}`, { kind: 'public' })

async function follow(t, room, last) {
  const feed = openLive(room, last)
  t.after(() => feed.close())
  await until(() => feed.status === 'ready', feed)
  return feed
}

function guestOf(t, { url } = node) {
  const chat = connect({ url })
  t.after(() => chat.close())
  return chat
}

const rowsOf = (feed) => feed.messages.map(({ deleted, data }) => deleted ? 'deleted' : data.text)

test('a guest counts as a viewer, and gets the role and the level of a writer', async (t) => {
  const room = await stage(t)
  await (await openChat(t, node, 'admin')).call('user.set', { user: 'host', attributes: { level: 7 } })
  await room.post('welcome')
  const watched = [guestOf(t), guestOf(t), await openChat(t, node, 'bob')].map((chat) => chat.room(room.id))
  const [feed] = await Promise.all(watched.map((one) => follow(t, one)))
  await shows(() => watched.map(({ viewers }) => viewers), [3, 3, 3], watched[0])
  await shows(() => feed.messages.map(({ role, level }) => [role, level]), [['owner', 7]], feed)
})

test('a viewer learns of a mute and of its end, and asks for no profile of a writer', async (t) => {
  const room = await stage(t)
  const { chat, calls } = await openShared(t, node, 'bob')
  const watched = chat.room(room.id)
  const feed = await follow(t, watched)
  await shows(() => [watched.members, watched.muted], [1, false], watched)
  await room.moderation.mute('bob', { seconds: 3600 })
  await until(() => watched.muted && watched.mutedUntil > chat.now(), watched)
  await assert.rejects(feed.post('but'), { code: 'muted' })
  assert.equal(chat.unsent, 0)
  await room.moderation.unmute('bob')
  await until(() => !watched.muted, watched)
  await fillRoom(node, 'cat', room.id, ['hello'])
  await shows(() => texts(feed), ['hello'], feed)
  await feed.post('thanks')
  assert.deepEqual(calls.filter(({ method }) => ['profiles', 'members', 'read'].includes(method)), [])
})

test('a held feed keeps its rows through 1,100 messages, with their edits and deletions', async (t) => {
  const room = await stage(t)
  const [first, second] = [await room.post('first'), await room.post('second'), await room.post('third')]
  const feed = await follow(t, guestOf(t).room(room.id))
  await shows(() => rowsOf(feed), ['first', 'second', 'third'], feed)
  feed.hold(true)
  await fillRoom(node, 'bob', room.id, numbered(1100))
  room.edit(first, { text: 'edited' })
  room.delete(second)
  await shows(() => [rowsOf(feed), feed.waiting], [['edited', 'deleted', 'third'], 1100], feed)
  feed.hold(false)
  assert.deepEqual([texts(feed).at(-1), feed.waiting], ['number 1100', 0])
  assert.ok(feed.messages.length <= 100, `${feed.messages.length} rows`)
})

test('held rows get the deletions of a time without a connection, also across a login', async (t) => {
  const room = await stage(t)
  const posted = [await room.post('first'), await room.post('second'), await room.post('third')]
  const proxy = await startProxy(t, node)
  const guest = connect({ url: proxy.url, urls: [proxy.url] })
  t.after(() => guest.close())
  const feed = await follow(t, guest.room(room.id))
  await shows(() => rowsOf(feed), ['first', 'second', 'third'], feed)
  feed.hold(true)
  await guest.pause()
  await room.moderation.deleteMessage(posted[0].seq)
  await fillRoom(node, 'bob', room.id, numbered(60))
  guest.resume()
  await shows(() => [rowsOf(feed), feed.waiting], [['deleted', 'second', 'third'], 60], feed)

  feed.close()
  await room.moderation.deleteMessage(posted[2].seq)
  const next = openLive((await openChat(t, node, 'bob')).room(room.id), feed)
  t.after(() => next.close())
  assert.deepEqual(rowsOf(next), ['deleted', 'second', 'third'])
  await shows(() => rowsOf(next), ['deleted', 'second', 'deleted'], next)
})

test('the text of an erased viewer leaves a feed, also a held one and one that was offline', async (t) => {
  const room = await stage(t)
  await (await openChat(t, node, 'forgotten')).room(room.id).post('secret')
  await room.post('stays')
  const guests = [guestOf(t), guestOf(t), guestOf(t)]
  const feeds = await Promise.all(guests.map((guest) => follow(t, guest.room(room.id))))
  const secrets = () => feeds.map((feed) => rowsOf(feed).filter((text) => text === 'secret').length)
  await shows(secrets, [1, 1, 1])
  for (const feed of feeds.slice(1)) feed.hold(true)
  await guests[2].pause()
  await fillRoom(node, 'bob', room.id, numbered(60))
  await (await openChat(t, node, 'admin')).call('user.delete', { user: 'forgotten', mode: 'erase' })
  await shows(secrets, [0, 0, 1])
  guests[2].resume()
  await shows(secrets, [0, 0, 0])
})

test('a replay follows the time in both directions, and hides deleted messages', async (t) => {
  const room = await stage(t)
  const posted = []
  for (const text of numbered(130)) {
    posted.push(await room.post(text))
    const storedBy = Date.now()
    if ([1, 3, 5, 129].includes(posted.length)) await until(() => Date.now() > storedBy + 1) // The next message has a later time.
  }
  const { messages } = await (await openChat(t, node, 'bob')).call('history', { room: room.id, limit: 200 })
  const timeOf = (n) => messages[n - 1].ts
  await room.moderation.deleteMessage(posted[1].seq)
  const feed = openLive(guestOf(t).room(room.id))
  t.after(() => feed.close())
  feed.seek(timeOf(3))
  await shows(() => texts(feed), ['number 1', 'number 3'], feed)
  await room.moderation.deleteMessage(posted[3].seq)
  await room.post('now')
  feed.seek(timeOf(5))
  await shows(() => texts(feed), ['number 1', 'number 3', 'number 5'], feed)
  feed.seek(timeOf(129))
  await shows(() => texts(feed).slice(-50), numbered(129).slice(-50), feed)
  feed.seek(timeOf(1) - 60_000)
  await shows(() => texts(feed), [], feed)
  feed.seek(timeOf(1))
  await shows(() => texts(feed), ['number 1'], feed)
  feed.seek(undefined)
  await shows(() => texts(feed).slice(-2), ['number 130', 'now'], feed)
})

test('a slow link skips messages but no deletion, and takes all again in a quiet room', async (t) => {
  const room = await stage(t)
  const doomed = await room.post('doomed')
  const proxy = await startProxy(t, node)
  const slow = connect({ url: proxy.url, urls: [proxy.url] })
  t.after(() => slow.close())
  const feed = await follow(t, slow.room(room.id))
  await shows(() => rowsOf(feed), ['doomed'], feed)
  feed.hold(true)
  proxy.set({ kbit: 64 })
  const crowd = await startCrowd(t, node, room.id, { rate: 200 })
  await until(() => crowd.sent > 200)
  await room.moderation.deleteMessage(doomed.seq)
  await shows(() => [feed.isSkipping, rowsOf(feed)], [true, ['deleted']], feed, 60_000)
  feed.hold(false)

  const { sent } = crowd
  await until(() => Number(/says (\d+)/.exec(texts(feed).at(-1))?.[1]) > sent + 400, feed)
  assert.ok(feed.messages.some(({ seq }, i) => seq > feed.messages[i - 1]?.seq + 2), 'the rows have a gap')
  await crowd.stop()
  await room.post('last')
  await shows(() => [texts(feed).at(-1), feed.isSkipping], ['last', false], feed, 60_000)
  await fillRoom(node, 'bob', room.id, numbered(30))
  await shows(() => texts(feed).slice(-31), ['last', ...numbered(30)], feed)
})

test('a feed says why it cannot read, and forgets its rows', async (t) => {
  const room = await stage(t)
  await room.post('hello')
  const bob = await openChat(t, node, 'bob')
  const feed = await follow(t, bob.room(room.id))
  await room.moderation.ban('bob')
  await assert.rejects(feed.post('let me'), { code: 'banned' })
  await shows(() => [feed.status, feed.problem?.code, texts(feed)], ['failed', 'banned', []], feed)
})

test('a reconnect keeps the announcements, and adds those of the outage', async (t) => {
  const room = await stage(t)
  const guest = guestOf(t)
  const feed = await follow(t, guest.room(room.id))
  feed.showsAnnouncements = true
  const lines = () => feed.messages.map(({ data, event }) => event?.text ?? data.text)
  await room.moderation.announce('seen')
  await shows(lines, ['seen'], feed)
  await guest.pause()
  await room.moderation.announce('missed')
  await room.post('later')
  guest.resume()
  await shows(lines, ['seen', 'missed', 'later'], feed)
})
