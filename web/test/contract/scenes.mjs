// One scene for each rule of docs/build/clients.md. Ann uses the library; Bob and her second device use HTTP.
import { setTimeout as sleep } from 'node:timers/promises'

// These select a packet of the node.
const answer = (packet) => 'status' in packet
const connack = (packet) => 'connack' in packet
const puback = (packet) => 'puback' in packet
const reply = (call) => (packet) => packet.reply === call
const on = (topic, seq) => ({ publish, payload }) => publish?.startsWith(`chat/${topic}`) && (!seq || payload.seq === seq)
const entry = (seq) => on('rooms/team/msg/', seq)

const bob = (seq, text, more) => ({ seq, from: 'bob', text, ...more })
const ann = (seq, text) => ({ seq, from: 'ann', text })
const waiting = (text, more) => ({ from: 'ann', text, status: 'waiting', ...more })
const refused = (text, problem) => waiting(text, { status: 'refused', problem })

// A node sends this while it cannot check a token, as when the issuer's key set is unreachable.
const unavailable = { status: 503, code: 'no_quorum', title: 'The token cannot be checked now; try again in a few seconds.' }

const post = (r, body, user = 'bob') => r.api(user, 'POST', '/rooms/team/messages', body)
const say = (r, text, more) => post(r, { data: { text }, ...more })

async function logIn(r, user = 'ann') {
  await r.do('log_in', { user, password: 'x', device: 'phone' })
  await r.receive(answer, connack, reply('home'))
}

// createRoom makes Bob's room. Ann's join is its entry 1.
async function createRoom(r) {
  await r.api('bob', 'POST', '/rooms', { room: 'team', kind: 'public' })
  await r.api('ann', 'POST', '/rooms/team/join')
}

// enter opens the room, in which Bob has written these texts from entry 2 on.
async function enter(r, ...texts) {
  await createRoom(r)
  for (const text of texts) await say(r, text)
  await logIn(r)
  await r.do('open', { room: 'team' })
  await r.receive(reply('history'))
}

async function reconnect(r) {
  await r.wait(500)
  await r.receive(connack, reply('home'))
}

const stored = (r, seq) => r.receive(on('me/ack', seq), puback, entry(seq))

export const scenes = []
const scene = (name, run, set) => scenes.push({ rule: scenes.length + 1, name, run, set })

scene('login', async (r) => {
  await logIn(r)
  await r.shows({ status: 'online' })
  await r.do('restart', { after: 13 * 3_600_000 })
  await r.receive(answer, connack, reply('home'))
  await r.shows({ status: 'online' })
})

scene('renewal', async (r) => {
  await logIn(r)
  await r.receive(on('me/error'), answer)
  await r.refuse({ reply: 'auth.renew', error: unavailable })
  await r.shows({ status: 'online' })
  await r.wait(2000)
  await r.receive(reply('auth.renew'))
  await r.shows({ status: 'online' })
  await r.drop()
  await reconnect(r)
}, ['auth.login_ttl=65s'])

scene('refused-login', async (r) => {
  await logIn(r)
  await r.api('ann', 'POST', '/auth/logout', { device: 'phone' })
  await r.drop()
  for (const pause of [500, 1000]) {
    await r.wait(pause)
    await r.refuse({ connack: 0x88 })
    await r.shows({ status: 'offline' })
  }
  await r.wait(2000)
  await r.receive(connack)
  await r.refuse({ status: 503, body: unavailable })
  await r.shows({ status: 'offline' })
  await r.wait(4000)
  await r.receive(connack, answer)
  await r.shows({ status: 'logged-out' })
  await r.wait(60_000)
})

scene('logout', async (r) => {
  await enter(r)
  await r.drop()
  await r.do('send', { text: 'never sent' })
  await r.do('log_out')
  await r.receive(answer)
  await logIn(r)
  await r.do('open', { room: 'team' })
  await r.receive(reply('history'))
  await r.shows({ messages: [] })
})

scene('connect', async (r) => {
  await enter(r)
  await r.drop()
  await r.shows({ status: 'offline' })
  await reconnect(r)
  await r.receive(reply('sync'))
  await r.shows({ status: 'online' })
})

scene('back-off', async (r) => {
  const wait = async (ms) => {
    await r.wait(ms - 1)
    await r.wait(1)
  }
  const enterLargeNode = async (jitter, ...calls) => {
    await r.accept({ reconnect_jitter: jitter })
    await r.receive(...['home', ...calls].map(reply))
  }

  await logIn(r)
  for (const longest of [500, 1000, 2000, 4000, 8000, 16_000, 30_000, 30_000]) {
    await r.drop()
    await wait(longest)
  }
  await r.receive(connack, reply('home'))
  await r.drop()
  await wait(500)

  // The jitter replaces only the first pause, and belongs to one connection.
  await enterLargeNode('8000')
  await r.drop()
  await wait(8000)
  await r.drop()
  await wait(1000)
  for (const [jitter, longest] of [['60000', 15_000], ['8s', 500], ['-8000', 500]]) {
    await enterLargeNode(jitter)
    await r.drop()
    await wait(longest)
  }

  // An action of the user ends the pause.
  await enterLargeNode('8000')
  await r.drop()
  await r.wait(1000)
  await r.do('foreground')
  await enterLargeNode('8000')
  await createRoom(r)
  await r.do('open', { room: 'team' })
  await r.receive(reply('history'))
  await r.drop()
  await r.wait(1000)
  await r.do('send', { text: 'hello' })

  // The message waits in the outbox after a temporary refusal.
  await r.accept({ reconnect_jitter: '8000' })
  const topic = 'chat/rooms/team/send/text'
  const payload = { op: 'publish', topic, ...unavailable, title: 'The cluster has no leader; try again in a few seconds.' }
  await r.refuse({ publish: 'chat/me/error', payload }, { puback: topic, reason: 0x83 })
  await r.receive(reply('home'), reply('sync'))
  await r.drop()
  await wait(500)
  await r.accept({ reconnect_jitter: '8000' })
  await r.receive(on('me/ack'), puback, reply('home'), reply('sync'))

  // The call history waits for its reply.
  await r.do('open', { room: 'lobby' })
  await r.drop()
  await wait(500)

  // Opening a room ends the pause too.
  await r.do('restart')
  await enterLargeNode('8000')
  await r.drop()
  await r.wait(1000)
  await r.do('open', { room: 'team' })
})

scene('dead-connection', async (r) => {
  await logIn(r)
  await r.wait(60_000)
  await r.silence()
  await r.wait(14_999)
  await r.wait(1)
  await r.wait(1999)
  await r.wait(1)
  await r.receive(connack, reply('home'))
  await r.shows({ status: 'online' })
  await r.silence()
  await r.do('foreground')
  await r.wait(11_999)
  await r.shows({ status: 'online' })
  await r.wait(1)
  await r.shows({ status: 'offline' })
})

scene('background', async (r) => {
  await enter(r)
  await r.do('send', { text: 'bye' })
  await r.do('background')
  await r.receive(on('me/ack'))
  await r.shows({ status: 'paused' })
  await r.wait(60_000)
  await r.do('foreground')
  await r.receive(connack, reply('home'), reply('sync'))
  await r.shows({ status: 'online', messages: [ann(2, 'bye')] })
})

scene('room-list', async (r) => {
  await logIn(r)
  await r.shows({ rooms: [] })
  await createRoom(r)
  await r.receive(on('me/rooms'))
  await say(r, 'hello')
  await r.receive(on('rooms/team/head', 2))
  await r.shows({ rooms: [{ room: 'team', unread: 1, last: 'hello' }] })
  await r.drop()
  await r.api('ann', 'POST', '/rooms/team/leave')
  await reconnect(r)
  await r.shows({ rooms: [] })
})

scene('history', async (r) => {
  await createRoom(r)
  await logIn(r)
  await r.do('open', { room: 'team' })
  await say(r, 'in the page and live')
  await r.arrive(reply('history'))
  await say(r, 'only live')
  await r.receive(entry(2), entry(3), reply('history'))
  await r.shows({ messages: [bob(2, 'in the page and live'), bob(3, 'only live')] })
})

scene('folding', async (r) => {
  await enter(r, 'helo', 'oops')
  await post(r, { type: 'edit', target: 2, data: { text: 'hello' } })
  await r.receive(entry(4))
  await r.drop()
  await reconnect(r)
  await post(r, { type: 'reaction', target: 2, data: { emoji: '👍', on: true } })
  await post(r, { type: 'delete', target: 3, data: {} })
  await r.receive(reply('sync'), entry(5)) // the reply has this entry too
  await r.shows({ messages: [bob(2, 'hello', { edited: true, reactions: { '👍': 1 } }), { seq: 3, from: 'bob', deleted: true }] })
  await r.drop()
  await reconnect(r)
})

scene('sync', async (r) => {
  await enter(r, 'before')
  await r.drop()
  await say(r, 'missed')
  await reconnect(r)
  await say(r, 'in the answer and live')
  await r.arrive(reply('sync'))
  await say(r, 'only live')
  await r.receive(entry(4), entry(5))
  await r.shows({ messages: [bob(2, 'before')] })
  await r.receive(reply('sync'))
  await r.shows({ messages: [bob(2, 'before'), bob(3, 'missed'), bob(4, 'in the answer and live'), bob(5, 'only live')] })
})

scene('gap', async (r) => {
  await enter(r, 'before')
  await r.drop()
  for (const text of ['removed', 'kept']) await say(r, text)
  while ((await r.api('bob', 'GET', '/rooms/team/messages')).messages.length > 1) await sleep(1000) // retention runs once a minute
  await reconnect(r)
  await r.receive(reply('sync'), reply('history'))
  await r.shows({ messages: [bob(4, 'kept')] })
}, ['rooms.retention.count=1'])

scene('expiry', async (r) => {
  await enter(r)
  await say(r, 'for a minute', { ttl: 60 })
  await r.receive(entry(2))
  await r.wait(59_999)
  await r.shows({ messages: [bob(2, 'for a minute')] })
  await r.wait(1)
  await r.shows({ messages: [] })
})

scene('any-data', async (r) => {
  await enter(r)
  await post(r, { data: { text: { not: 'a string' } } })
  await post(r, { type: 'poll', data: [1, null] })
  await say(r, '<b>text</b>')
  await r.receive(entry(2), entry(3), entry(4))
  await r.shows({ messages: [{ seq: 2, from: 'bob' }, { seq: 3, from: 'bob' }, bob(4, '<b>text</b>')] })
})

scene('outbox', async (r) => {
  await enter(r)
  await r.do('send', { text: 'once' })
  await r.arrive(puback) // the node has stored it, but the app dies before it knows
  await r.do('restart')
  await r.receive(connack, reply('home'), on('me/ack', 2), puback)
  await r.do('open', { room: 'team' })
  await r.receive(reply('history'))
  await r.shows({ messages: [ann(2, 'once')] })
})

scene('order', async (r) => {
  await enter(r)
  await r.do('send', { text: 'one' })
  await r.do('send', { text: 'two' })
  await r.shows({ messages: [waiting('one'), waiting('two')] })
  await r.receive(entry(2))
  await r.shows({ messages: [ann(2, 'one'), waiting('two')] })
  await r.receive(on('me/ack', 2), puback)
  await stored(r, 3)
  await r.shows({ messages: [ann(2, 'one'), ann(3, 'two')] })
})

scene('temporary-refusal', async (r) => {
  await enter(r)
  await r.api('bob', 'POST', '/rooms/team/slow', { seconds: 3600 })
  await post(r, { data: { text: 'one' } }, 'ann')
  await r.receive(entry(2), entry(3))
  await r.do('send', { text: 'two' })
  await r.do('send', { text: 'three' })
  await r.receive(on('me/error'), puback)
  await r.shows({ messages: [ann(3, 'one'), waiting('two', { problem: 'slow_mode' }), waiting('three')] })
  await r.api('bob', 'POST', '/rooms/team/slow', { seconds: 0 })
  await r.receive(entry(4))
  await r.wait(r.steps.findLast(({ received }) => received?.payload?.retry_after).received.payload.retry_after * 1000 - 1)
  await r.wait(1)
  await stored(r, 5)
  await stored(r, 6)
  await r.shows({ messages: [ann(3, 'one'), ann(5, 'two'), ann(6, 'three')] })
})

scene('refusal', async (r) => {
  await enter(r)
  await r.api('bob', 'POST', '/rooms/team/mute', { user: 'ann' })
  await r.do('send', { text: 'one' })
  await r.do('send', { text: 'two' })
  await r.receive(entry(2), on('me/error'), puback, on('me/error'), puback)
  await r.api('bob', 'POST', '/rooms/team/unmute', { user: 'ann' })
  await r.receive(entry(3))
  await r.wait(60_000)
  await r.shows({ messages: [refused('one', 'muted'), refused('two', 'muted')] })
  await r.do('discard', { text: 'one' })
  await r.do('retry', { text: 'two' })
  await stored(r, 4)
  await r.shows({ messages: [ann(4, 'two')] })
})

scene('old-message', async (r) => {
  await enter(r)
  await r.do('send', { text: 'late' })
  await r.do('restart', { after: 73 * 3_600_000 })
  await r.receive(answer, connack, reply('home'))
  await r.do('open', { room: 'team' })
  await r.receive(reply('history'))
  await r.shows({ messages: [refused('late', 'too_old')] })
})

scene('read-marks', async (r) => {
  await enter(r, 'one')
  await r.shows({ rooms: [{ room: 'team', unread: 1, last: 'one' }] })
  await r.do('read')
  await r.shows({ rooms: [{ room: 'team', unread: 0, last: 'one' }] })
  await r.drop() // the mark is lost
  await reconnect(r)
  await r.receive(reply('sync'), on('me/read', 2))
  await say(r, 'two')
  await r.receive(entry(3))
  await r.shows({ rooms: [{ room: 'team', unread: 1, last: 'two' }] })
  await r.api('ann', 'POST', '/rooms/team/read', { seq: 3 })
  await r.receive(on('me/read', 3))
  await r.shows({ rooms: [{ room: 'team', unread: 0, last: 'two' }] })
})

scene('typing', async (r) => {
  await enter(r)
  await r.do('type')
  await r.wait(2999)
  await r.do('type')
  await r.wait(1)
  await r.do('type')
  await r.wait(3000)
  await r.drop()
  await r.do('type')
  await reconnect(r)
})

// saveRoom lets an app that saves messages load the room, and kills it.
async function saveRoom(r, ...texts) {
  await createRoom(r)
  for (const text of texts) await say(r, text)
  await r.do('log_in', { user: 'ann', password: 'x', device: 'phone', saves: true })
  await r.receive(answer, connack, reply('home'), reply('history'))
  await r.wait(1000)
  await r.do('restart')
}

scene('saved-messages', async (r) => {
  await saveRoom(r, 'helo')
  await r.do('open', { room: 'team' })
  await r.shows({ rooms: [{ room: 'team', unread: 1, last: 'helo' }], messages: [bob(2, 'helo')] })
  await r.do('restart')
  await post(r, { type: 'edit', target: 2, data: { text: 'hello' } })
  await say(r, 'missed')
  await r.receive(connack, reply('home'), reply('sync'))
  await r.wait(1000)
  await r.do('restart')
  await r.do('open', { room: 'team' })
  await r.shows({ messages: [bob(2, 'hello', { edited: true }), bob(4, 'missed')] })
})

scene('erased-messages', async (r) => {
  await saveRoom(r, 'secret')
  await r.api('admin', 'DELETE', '/users/bob?mode=erase')
  while (!(await r.api('admin', 'GET', '/users/bob')).removed?.done_at) await sleep(100)
  await r.receive(connack, reply('home'), reply('sync'))
  await r.do('open', { room: 'team' })
  await r.receive(reply('history'))
  await r.wait(1000)
  await r.do('restart')
  await r.do('open', { room: 'team' })
  await r.shows({ messages: [{ seq: 2, from: 'deleted~', deleted: true }] })
})
