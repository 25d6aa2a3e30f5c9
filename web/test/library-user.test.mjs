// A chat belongs to the app's present user, also after a login in another tab and in a page that Back restores.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { ChatError, logIn, renew } from '@madang/chat'
import { openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, until } from './until.mjs'

let node
before(async () => {
  node = await start()
  await import('mqtt') // It must not take the window below for that of a browser.
  globalThis.window = new globalThis.EventTarget()
})
after(() => node.stop())

const written = async (chat, room) => (await chat.call('history', { room })).messages.map(({ from, data }) => `${from.user}: ${data.text}`)
const transition = (type) => window.dispatchEvent(Object.assign(new globalThis.Event(type), { persisted: true }))

test('a renewal that returns another user does not send the waiting message', async (t) => {
  const brief = await start({ set: ['auth.login_ttl=63s'] })
  t.after(() => brief.stop())
  const owner = await openChat(t, brief, 'owner')
  await owner.create('slow', { kind: 'public' })
  await owner.call('mod.slow', { room: 'slow', seconds: 3600 })
  let name = 'bob'
  const chat = await openChat(t, brief, name, { login: async () => ({ ...await logIn(brief.url, name, 'x'), expires_at: Infinity }) })
  await chat.room('slow').post('first')
  const waiting = chat.room('slow').post('waiting')
  name = 'ann'
  await assert.rejects(waiting, { code: 'closed' })
  await chat.room('slow').post('own')
  assert.deepEqual(await written(chat, 'slow'), ['bob: first', 'ann: own'])
})

for (const [kind, labelOf] of Object.entries({ right: (name) => name, missing: () => undefined, outdated: (_, first) => first })) {
  test(`the next user gets nothing of the last one if the name of the login is ${kind}`, async (t) => {
    const [bob, ann] = [`bob-${kind}`, `ann-${kind}`]
    const storage = memory()
    let name = bob
    const login = async () => ({ ...await logIn(node.url, name, 'x'), user: labelOf(name, bob), expires_at: 0 })
    const chat = await openChat(t, node, bob, { login, storage })
    const room = await chat.create(kind, { kind: 'public' })
    await chat.settings.set({ secret: 1 })
    await chat.settings.load()
    await chat.pause()
    room.send('waiting')
    const calls = [chat.settings.set({ secret: 2 }), chat.setProfile({ name: 'Bob' }), chat.push.setToken('fcm', 'of-bob')]
    const outcomes = Promise.allSettled(calls)
    name = ann
    chat.resume()
    assert.deepEqual((await outcomes).map(({ reason }) => reason?.code), ['closed', 'closed', 'closed'])
    assert.deepEqual(chat.settings.values, {})
    assert.deepEqual(texts(room), [])
    await room.post('own')
    assert.equal(chat.userChanges, 1)

    await (await openChat(t, node, bob, { storage })).room(kind).post('back')
    assert.deepEqual(await written(chat, kind), [`${ann}: own`, `${bob}: waiting`, `${bob}: back`])
  })
}

// leavePage returns a chat in the back-forward cache, whose room has a sent and a waiting message. next is the login after Back.
async function leavePage(t, user, next) {
  const first = await logIn(node.url, user, 'x')
  const logins = [() => first]
  const login = async (last) => last ? renew(node.url, last) : (logins.pop() ?? next)(first)
  const chat = await openChat(t, node, user, { login, storage: memory() })
  const room = await chat.create(user, { kind: 'private' })
  await room.open()
  await room.post('sent')
  transition('pagehide')
  assert.equal(chat.verifying, true)
  await until(() => chat.status === 'offline', chat)
  room.send('waiting')
  return { chat, room }
}

test('a restored page goes on for the same user', async (t) => {
  const { chat, room } = await leavePage(t, 'cat', (first) => first)
  transition('pageshow')
  await room.post('back')
  assert.equal(chat.verifying, false)
  assert.equal(chat.userChanges, 0)
  assert.deepEqual(await written(chat, 'cat'), ['cat: sent', 'cat: waiting', 'cat: back'])
})

for (const [kind, status, next] of [
  ['logout', 'logged-out', () => Promise.reject(new ChatError('unauthenticated', 'Log in.'))],
  ['guest', 'online', () => null],
  ['stranger', 'online', () => logIn(node.url, 'dan', 'x')],
]) {
  test(`a restored page shows and sends nothing after a ${kind}`, async (t) => {
    const user = `before-${kind}`
    const { chat, room } = await leavePage(t, user, next)
    transition('pageshow')
    await until(() => !chat.verifying, chat)
    assert.deepEqual(texts(room), [])
    assert.equal(chat.rooms.length, 0)
    await until(() => chat.status === status, chat)
    assert.deepEqual(await written(await openChat(t, node, user), user), [`${user}: sent`])
  })
}
