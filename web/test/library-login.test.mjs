// Logins, renewals and bots with the client library.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { connect, logIn, logOut, register, renew } from '@madang/chat'
import { start } from './madang.mjs'
import { memory, until } from './until.mjs'

let node
before(async () => { node = await start({ set: ['auth.login_ttl=63s'] }) })
after(() => node.stop())

test('a connection gets a new token before the old one ends, and stays open', async (t) => {
  const asked = []
  const chat = connect({ url: node.url, login: (last) => {
    asked.push(last)
    return last ? renew(node.url, last) : logIn(node.url, 'ann', 'x')
  } })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  const statuses = new Set()
  chat.on('change', () => { statuses.add(chat.status) })
  await until(() => asked.length >= 2, chat)
  assert.equal(asked[0], undefined)
  assert.equal(asked[1].user, 'ann')
  const { expires_at } = await chat.call('whoami')
  assert.ok(expires_at >= asked[1].expires_at)
  await until(async () => (await chat.call('whoami')).expires_at > asked[1].expires_at)
  assert.ok(!statuses.has('offline'))
})

test('a renewal secret rotates on request, also for two tabs at once and after a lost answer', async () => {
  const { url } = node
  const first = await logIn(url, 'rita', 'x')
  assert.equal((await renew(url, first)).renewal, first.renewal)
  const [one, two] = await Promise.all([1, 2].map(() => renew(url, first, { rotate: true })))
  assert.notEqual(one.renewal, first.renewal)
  assert.equal(two.renewal, one.renewal)
  await renew(url, one, { rotate: true }) // its answer is lost
  const last = await renew(url, one, { rotate: true })
  assert.notEqual(last.renewal, one.renewal)
  await assert.rejects(renew(url, first), { code: 'unauthenticated' })
  await assert.rejects(renew(url, last), { code: 'unauthenticated' })
})

test('a wrong password and an ended login stop the chat, a lost connection does not', async (t) => {
  const strict = await start({ set: ['auth.trust=false'] })
  t.after(() => strict.stop())
  const { url } = strict
  await register(url, { user: 'pat', password: 'correct horse' })
  await assert.rejects(register(url, { user: 'pat', password: 'correct horse' }), { code: 'conflict' })
  await assert.rejects(logIn(url, 'pat', 'wrong'), { name: 'ChatError', code: 'unauthenticated' })
  const problems = []
  const wrong = connect({ url, login: () => logIn(url, 'pat', 'wrong') })
  wrong.on('problem', ({ code }) => { problems.push(code) })
  await until(() => wrong.status === 'logged-out', wrong)
  assert.deepEqual(problems, ['unauthenticated'])
  await assert.rejects(wrong.call('whoami'), { code: 'unauthenticated' })

  const login = await logIn(url, 'pat', 'correct horse')
  const page = connect({ url, login: async (last) => last ? renew(url, last) : login })
  t.after(() => page.close())
  await until(() => page.status === 'online', page)
  await strict.kill()
  await until(() => page.status === 'offline', page)
  await strict.run()
  await until(() => page.status === 'online', page)
  await logOut(url, login)
  await until(() => page.status === 'logged-out', page)
})

test('the first connection says why it cannot be opened, once', async (t) => {
  const closed = await start()
  await closed.kill()
  t.after(() => closed.stop())
  const problems = []
  const chat = connect({ url: closed.url })
  t.after(() => chat.close())
  chat.on('problem', ({ code, title }) => { problems.push([code, title]) })
  await until(() => chat.status === 'offline', chat)
  await closed.run()
  await until(() => chat.status === 'online', chat)
  assert.equal(problems.length, 1)
  assert.equal(problems[0][0], 'offline')
  assert.ok(problems[0][1].startsWith(`${closed.url}: `), problems[0][1])
})

test('a bot answers each message once, also those that came while it was away', async (t) => {
  const storage = memory()
  const ann = connect({ url: node.url, login: () => logIn(node.url, 'ann', 'x') })
  t.after(() => ann.close())
  const room = await ann.create('tea', { kind: 'private' })
  await room.open()
  await room.invite('teabot')
  room.send('!ping before the first start')
  await until(() => room.messages[0]?.status === 'sent', room)

  const answer = async (message, room) => {
    if (message.data.text.startsWith('!ping')) room.send({ cid: `pong-${message.seq}`, data: { text: `pong ${message.data.text.slice(6)}` } })
  }
  const startBot = async () => {
    const bot = connect({ url: node.url, storage, login: (last) => last ? renew(node.url, last) : logIn(node.url, 'teabot', 'x') })
    bot.handle(answer)
    await until(() => bot.status === 'online', bot)
    return bot
  }
  const first = await startBot()
  room.send('!ping 1')
  await until(() => room.messages.some(({ data }) => data.text === 'pong 1'), room)
  await first.close()
  room.send('!ping 2')
  room.send('!ping 3')
  await until(() => room.messages.every(({ status }) => status === 'sent'), room)
  const second = await startBot()
  t.after(() => second.close())
  await until(() => room.messages.some(({ data }) => data.text === 'pong 3'), room)
  assert.deepEqual(room.messages.filter(({ from }) => from.id === 'teabot').map(({ data }) => data.text), ['pong 1', 'pong 2', 'pong 3'])
})

test('a message that a bot could not handle comes again', async (t) => {
  const [ann, bot] = ['ann', 'slowbot'].map((name) => connect({ url: node.url, login: () => logIn(node.url, name, 'x') }))
  t.after(() => Promise.all([ann.close(), bot.close()]))
  const handled = []
  const problems = []
  bot.on('problem', ({ title }) => { problems.push(title) })
  bot.handle(async ({ data }) => {
    handled.push(data.text)
    if (handled.length === 1) throw new Error('the kettle is cold')
  })
  await until(() => bot.status === 'online', bot)
  const room = await ann.create('again', { kind: 'private' })
  await room.invite('slowbot')
  room.send('one')
  room.send('two')
  await until(() => handled.length === 3)
  assert.deepEqual(handled, ['one', 'one', 'two'])
  assert.deepEqual(problems, ['the kettle is cold'])
})

test('another user gets none of the messages, read marks and notice position of the last one', async (t) => {
  const own = await start()
  t.after(() => own.stop())
  let name = 'first'
  const as = (user) => connect({ url: own.url, login: async () => ({ ...await logIn(own.url, user(), 'x'), expires_at: 0 }) })
  const [chat, host, second] = [as(() => name), as(() => 'host'), as(() => 'second')]
  t.after(() => Promise.all([chat.close(), host.close(), second.close()]))
  await until(() => [chat, host, second].every(({ status }) => status === 'online'))
  await second.close()
  const noticed = []
  chat.on('notice', ({ room }) => { noticed.push(room) })
  await (await host.create('both', { kind: 'private', members: ['first', 'second'] })).post('for both')
  await (await host.create('secret', { kind: 'private', members: ['first'] })).post('for the first')
  await host.room('secret').post({ data: { text: 'look' }, mentions: ['first'] })
  const [both, secret] = [chat.room('both'), chat.room('secret')]
  await Promise.all([both.open(), secret.open()])
  await until(() => noticed.length >= 3)
  both.markRead()

  name = 'second'
  await own.kill()
  await own.run()
  await until(() => chat.me.id === 'second' && chat.status === 'online' && both.role && both.messages.length === 1, chat)
  assert.deepEqual(secret.messages, [])
  assert.equal(both.unread, 1)
  assert.equal((await chat.call('home')).unread, 1)
  await host.create('later', { kind: 'private', members: ['second'] })
  await until(() => noticed.includes('later'))
})
