// The hooks of @madang/chat/react in StrictMode, against a real node. The renderer has no DOM, as in React Native.
import assert from 'node:assert/strict'
import { Blob } from 'node:buffer'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { ChatProvider, useChat, useContacts, useFeed, useFileLink, useRoom, useRooms, useSnapshot, useUserSearch } from '@madang/chat/react'
import { createElement as h, memo, startTransition, StrictMode, useLayoutEffect } from 'react'
import { renderToString } from 'react-dom/server'
import renderer from 'react-test-renderer'
import { start } from './madang.mjs'
import { until } from './until.mjs'

globalThis.IS_REACT_NATIVE_TEST_ENVIRONMENT = true
delete globalThis.localStorage // React Native has none, and Node's logs a warning when it has no file

let node
before(async () => { node = await start() })
after(() => node?.stop())

async function chatOf(t, user) {
  const chat = connect({ url: node.url, login: () => logIn(node.url, user, 'x') })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  return chat
}

// mount renders an element, and returns a function that renders another one. The test fails if React logs an error.
function mount(t, element) {
  const errors = t.mock.method(console, 'error')
  const root = renderer.create(h(StrictMode, null, element), { unstable_isConcurrent: true, unstable_strictMode: true })
  t.after(() => {
    root.unmount()
    assert.deepEqual(errors.mock.calls.map((call) => call.arguments), [])
  })
  return (next) => root.update(h(StrictMode, null, next))
}

// probe returns a component that calls a function with its props, and records the results that React commits.
function probe(use) {
  function Probe(props) {
    const result = use(props)
    useLayoutEffect(() => {
      Probe.all.push(result)
      Probe.last = result
    })
    return null
  }
  Probe.all = []
  return Probe
}

const provide = (chat, ...children) => h(ChatProvider, { chat }, ...children)
const textsOf = ({ messages }) => messages.map(({ data }) => data.text).join()
const roomProbe = () => probe(({ id }) => {
  const room = useRoom(id)
  return { room, id: room.id, status: room.status, texts: textsOf(room) }
})

test('the provider logs in once, keeps its chat for a new login function, and closes it at the end', async (t) => {
  const logins = []
  const Status = probe(() => ({ chat: useChat(), status: useChat().status }))
  const app = (round) => {
    const login = () => {
      logins.push(round)
      return logIn(node.url, 'ann', 'x')
    }
    return h(ChatProvider, { url: node.url, user: 'ann', login }, h(Status, { round }))
  }
  const render = mount(t, app(1))
  await until(() => Status.last?.status === 'online')
  const { chat } = Status.last
  const commits = Status.all.length
  render(app(2))
  await until(() => Status.all.length > commits)
  assert.equal((await Status.last.chat.call('whoami')).user, 'ann')
  assert.equal(Status.last.chat, chat)
  assert.deepEqual(logins, [1])

  render(null)
  await until(() => chat.status === 'offline')
  await assert.rejects(chat.call('whoami'), { code: 'closed' })
})

test('another user gets a new chat, and never sees the rooms of the last one', async (t) => {
  await (await chatOf(t, 'cat')).create('secrets', { kind: 'private' })
  const Rooms = probe(({ user }) => ({ user, chat: useChat(), me: useChat().me.id, rooms: useRooms().map(({ id }) => id).join() }))
  const app = (user) => h(ChatProvider, { url: node.url, user, login: () => logIn(node.url, user, 'x') }, h(Rooms, { user }))
  const render = mount(t, app('cat'))
  await until(() => Rooms.last?.rooms === 'secrets')
  const { chat } = Rooms.last

  render(app('dan'))
  await until(() => Rooms.last.me === 'dan' && chat.status === 'offline')
  assert.deepEqual(Rooms.all.filter((shown) => shown.user === 'dan' && (shown.rooms !== '' || shown.chat === chat)), [])
})

test('onProblem gets a refused login', async (t) => {
  const problems = []
  const Status = probe(() => useChat().status)
  const login = async () => ({ user: 'ann' }) // it lacks the token
  mount(t, h(ChatProvider, { url: node.url, login, onProblem: ({ code }) => problems.push(code) }, h(Status)))
  await until(() => Status.last === 'logged-out')
  assert.deepEqual(problems, ['unauthenticated'])
})

test('a URL as login is asked again after each failure, and ends the chat with 401', async (t) => {
  const login = JSON.stringify({ ...await logIn(node.url, 'ann', 'x'), expires_at: 0 })
  const responses = [[403, '{"code":"forbidden"}'], [200, '<p>Log in to the Wi-Fi'], [200, login]]
  const cacheHeaders = new Set()
  const app = createServer(({ headers }, response) => {
    const [status, body] = responses.shift() ?? [401]
    cacheHeaders.add(headers['cache-control'])
    response.writeHead(status).end(body)
  }).listen(0, '127.0.0.1')
  t.after(() => app.close())
  await once(app, 'listening')
  const Chat = probe(useChat)
  mount(t, h(ChatProvider, { url: node.url, login: `http://127.0.0.1:${app.address().port}/` }, h(Chat)))
  await until(() => Chat.last?.status === 'online')
  assert.equal(Chat.last.me.id, 'ann')
  await Chat.last.pause()
  Chat.last.resume()
  await until(() => Chat.last.status === 'logged-out')
  assert.deepEqual([...cacheHeaders], ['no-cache'])
})

test('two components share a room, and the last one closes it', async (t) => {
  const chat = await chatOf(t, 'eve')
  const room = await chat.create('shared', { kind: 'public' })
  await room.post('one')
  const [First, Second] = [roomProbe(), roomProbe()]
  const render = mount(t, provide(chat, h(First, { id: 'shared' }), h(Second, { id: 'shared' })))
  await until(() => [First, Second].every(({ last }) => last?.status === 'ready' && last.texts === 'one'))
  assert.equal(First.all[0].status, 'loading')

  render(provide(chat, null, h(Second, { id: 'shared' })))
  const before = Second.last.room
  await (await chatOf(t, 'fay')).room('shared').post('two')
  await until(() => Second.last.texts === 'one,two')
  assert.equal(textsOf(before), 'one')
  assert.equal(Second.last.room.send, before.send)

  render(null)
  await until(() => room.messages.length === 0)
})

test('a changed id never shows the messages or the status of the last room', async (t) => {
  const chat = await chatOf(t, 'gus')
  for (const id of ['left', 'right']) await (await chat.create(id, { kind: 'public' })).post(id)
  const Room = roomProbe()
  const render = mount(t, provide(chat, h(Room, { id: 'left' })))
  for (const id of ['left', 'right', 'left']) {
    render(provide(chat, h(Room, { id })))
    await until(() => Room.last?.id === id && Room.last.status === 'ready')
  }
  const isWrong = ({ id, status, texts }) => texts !== id && (texts !== '' || status === 'ready')
  assert.deepEqual(Room.all.filter(isWrong), [])
  assert.equal(chat.room('right').messages.length, 0)
})

test('a refused room has its problem, and opens after an invitation', async (t) => {
  const club = await (await chatOf(t, 'hal')).create('club', { kind: 'private' })
  const chat = await chatOf(t, 'ida')
  const Room = roomProbe()
  const render = mount(t, provide(chat, h(Room, { id: 'club' })))
  await until(() => Room.last?.status === 'failed')
  assert.equal(Room.last.room.problem.code, 'not_member')

  await club.invite('ida')
  await until(() => Room.last.status === 'ready')
  await club.post('welcome')
  await until(() => Room.last.texts === 'welcome')
  render(null)
  await until(() => chat.room('club').messages.length === 0)
})

test('a ban fails a room that two components show, also for a reader who is no member', async (t) => {
  const owner = await chatOf(t, 'judge')
  const chat = await chatOf(t, 'rude')
  for (const [id, settings] of Object.entries({ court: { kind: 'private', members: ['rude'] }, plaza: { kind: 'public' } })) {
    const room = await owner.create(id, settings)
    await room.post('the rules')
    const probes = [roomProbe(), roomProbe()]
    mount(t, provide(chat, ...probes.map((Room) => h(Room, { id }))))
    await until(() => probes.every((Room) => Room.last?.status === 'ready' && Room.last.texts === 'the rules'))
    await room.moderation.ban('rude')
    await until(() => probes.every((Room) => Room.last.status === 'failed'), undefined, 20_000)
    assert.deepEqual(probes.map(({ last }) => [last.room.problem.code, last.texts]), [['banned', ''], ['banned', '']])
  }
})

test('a change during a concurrent render does not tear the screen', async (t) => {
  const chat = await chatOf(t, 'jon')
  const room = await chat.create('torn', { kind: 'public' })
  await room.open()
  const [Above, Below] = [roomProbe(), roomProbe()]
  let sent
  function Between() { // stands for a packet that comes while React has paused
    sent ??= room.send('meanwhile')
    return null
  }
  const Ready = probe(() => true)
  const render = mount(t, provide(chat, h(Ready)))
  await until(() => Ready.last)
  startTransition(() => render(provide(chat, h(Above, { id: 'torn' }), h(Between), h(Below, { id: 'torn' }))))
  await until(() => Below.last)
  assert.deepEqual([Above.all[0].texts, Below.all[0].texts], ['meanwhile', 'meanwhile'])
})

test('a row of the list renders again only when its room changes', async (t) => {
  const [kim, lee] = [await chatOf(t, 'kim'), await chatOf(t, 'lee')]
  for (const id of ['quiet', 'busy']) {
    const room = await kim.create(id, { kind: 'private' })
    await room.invite('lee')
    await room.post('first')
  }
  await until(() => lee.unread === 2, lee)
  const Row = probe(({ room }) => `${room.id} ${room.unread} ${room.last?.text}`)
  const MemoRow = memo(Row)
  const List = () => useRooms().map((room) => h(MemoRow, { key: room.id, room }))
  mount(t, provide(lee, h(List)))
  await until(() => Row.all.includes('quiet 1 first') && Row.all.includes('busy 1 first'))

  Row.all = []
  await kim.room('busy').post('second')
  await until(() => Row.last === 'busy 2 second')
  assert.deepEqual(Row.all.filter((row) => row.startsWith('quiet')), [])
})

test('every field of a room can be read, and a value of its state renders again', async (t) => {
  const chat = await chatOf(t, 'max')
  const room = await chat.create('fields', { kind: 'public' })
  await room.post('hello')
  await chat.call('mod.announce', { room: 'fields', text: 'news' })
  const getters = Object.entries(Object.getOwnPropertyDescriptors(Object.getPrototypeOf(room))).filter(([, { get }]) => get)
  const Room = probe(() => {
    const snapshot = useRoom('fields')
    return Object.fromEntries(getters.map(([name]) => [name, snapshot[name]]))
  })
  mount(t, provide(chat, h(Room)))
  await until(() => Room.last?.announcement?.text === 'news' && Room.last.online === 1)
  const { state } = Room.last
  await room.setState('score', 7)
  await until(() => Room.last.state.get('score')?.data === 7)
  assert.equal(state.size, 0)
})

test('useFeed follows a thread, and useSnapshot the settings', async (t) => {
  const chat = await chatOf(t, 'ned')
  const room = await chat.create('threads', { kind: 'public' })
  const { seq } = await room.post('question')
  const Screen = probe(() => `${textsOf(useFeed(room.thread(seq)))} ${useSnapshot(chat.settings).values.theme}`)
  mount(t, provide(chat, h(Screen)))
  await room.thread(seq).post('answer')
  await chat.settings.set({ theme: 'dark' })
  await until(() => Screen.last === 'answer dark')
})

test('useFileLink returns the address of its file, and never that of an earlier one', async (t) => {
  const chat = await chatOf(t, 'fay')
  const room = await chat.create('linked', { kind: 'private' })
  const { files: [first, second] } = await room.post({ files: [new Blob(['first']), new Blob(['second'])] })
  const Probe = probe(({ file }) => ({ file, ...useFileLink('linked', file) }))
  const update = mount(t, provide(chat, h(Probe, { file: first })))
  await until(() => Probe.last?.url)
  assert.equal(await (await fetch(Probe.last.url)).text(), 'first')

  update(provide(chat, h(Probe, { file: second })))
  await until(() => Probe.last.file === second && Probe.last.url)
  assert.ok(Probe.all.every(({ file, url }) => url === undefined || url.includes(file.id)))

  update(provide(chat, h(Probe, { file: { id: 'a'.repeat(26) } })))
  await until(() => Probe.last.problem)
  assert.deepEqual([Probe.last.problem.code, Probe.last.url], ['not_found', undefined])
})

test('useContacts follows requests and their answers', async (t) => {
  const [oda, pia] = [await chatOf(t, 'oda'), await chatOf(t, 'pia')]
  const Contacts = probe(() => {
    const { add, status, items } = useContacts()
    return { add, shown: `${status} ${items.map((contact) => `${contact.user.id} ${contact.status}`)}` }
  })
  mount(t, provide(oda, h(Contacts)))
  await until(() => Contacts.last?.shown === 'ready ')
  await pia.contacts.add('oda')
  await until(() => Contacts.last.shown === 'ready pia requested')
  await Contacts.last.add('pia')
  await until(() => Contacts.last.shown === 'ready pia mutual')
})

test('useUserSearch drops the answer to an earlier text, and does not ask for an empty one', async (t) => {
  const chat = await chatOf(t, 'admin')
  for (const user of ['slow-one', 'quick-one']) await chat.call('user.register', { user, password: 'correct horse' })
  const findUsers = t.mock.method(chat, 'findUsers')
  const Search = probe(({ text }) => {
    const { status, items } = useUserSearch(text)
    return `${text}: ${status} ${items.map(({ id }) => id)}`
  })
  const render = mount(t, provide(chat, h(Search, { text: ' ' })))
  await until(() => Search.last === ' : ready ')

  // The node answers the first search only after the text has changed.
  node.signal('SIGSTOP')
  t.after(() => node.signal('SIGCONT'))
  render(provide(chat, h(Search, { text: 'slow' })))
  await until(() => findUsers.mock.callCount() === 1)
  render(provide(chat, h(Search, { text: 'quick' })))
  await until(() => Search.last === 'quick: loading ')
  node.signal('SIGCONT')

  await findUsers.mock.calls[0].result.load()
  await until(() => Search.last === 'quick: ready quick-one')
  assert.deepEqual(Search.all.filter((shown) => shown.includes('slow-one')), [])
  assert.deepEqual(findUsers.mock.calls.map((call) => call.arguments[0]), ['slow', 'quick'])
})

test('a server renders the fallback without a login, or a given chat', async (t) => {
  const login = t.mock.fn()
  const Screen = () => [useChat().status, useRooms().length, useRoom('lobby').status, useContacts().status, useUserSearch('a').status].join()
  assert.equal(renderToString(h(ChatProvider, { url: node.url, login, fallback: 'wait' }, h(Screen))), 'wait')
  assert.equal(renderToString(provide(await chatOf(t, 'quin'), h(Screen))), 'online,0,loading,loading,loading')
  assert.equal(login.mock.callCount(), 0)
  assert.throws(() => renderToString(h(Screen)), /need a <ChatProvider>/)
})
