// A bot of the client library misses no message, and none blocks its room.
import assert from 'node:assert/strict'
import { PassThrough } from 'node:stream'
import { after, before, test } from 'node:test'
import { fillRoom, openChat, openShared, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, shows, until } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

// startBot returns when the bot of a new room has handled a message. handled gets the texts of later ones.
async function startBot(t, name, work = () => {}) {
  const room = await (await openChat(t, node, 'ann')).create(name, { kind: 'public', members: [name] })
  await room.open()
  const bot = await openShared(t, node, name, { storage: memory() })
  const handled = []
  let isReady = false
  const handle = () => bot.chat.handle(async (message, where) => {
    isReady = true
    if (message.data.text === 'Ready?') return
    handled.push(message.data.text)
    if (message.data.text !== 'last') await work(message, where)
  })
  const stop = handle()
  await until(() => room.post('Ready?').then(() => isReady))
  await room.post('last')
  await until(() => handled.pop())
  return { ...bot, room, handled, handle, stop }
}

// holdFrom delays the first packet that mentions a text, and all later ones. It returns the function that sends them.
function holdFrom(client, text) {
  let held
  let isOver = false
  return new Promise((resolve) => {
    const release = () => {
      isOver = true
      for (const send of held) send()
    }
    for (const method of ['publish', 'subscribe']) {
      const send = client[method].bind(client)
      client[method] = (...args) => {
        if (String(args[0]).includes(text)) held ??= []
        if (!held || isOver) return send(...args)
        held.push(() => send(...args))
        resolve(release)
      }
    }
  })
}

test('a bot gets a message between its list and its subscription', async (t) => {
  const { client, handled } = await startBot(t, 'gap')
  await client.endAsync(true)
  client.options.resubscribe = false
  const holding = holdFrom(client, 'rooms/+/msg')
  client.reconnect()
  const release = await holding
  await fillRoom(node, 'ann', 'gap', ['between'])
  release()
  await shows(() => handled, ['between'])
})

test('an entry before the list does not move the stored position', async (t) => {
  const { chat, client, handled, handle, stop } = await startBot(t, 'early')
  await chat.room('early').open()
  stop()
  await client.endAsync(true)
  await until(() => chat.status === 'offline', chat)
  await fillRoom(node, 'ann', 'early', ['missed'])
  handle()
  const holding = holdFrom(client, 'rpc/home')
  client.reconnect()
  const release = await holding
  let hasArrived = false
  client.on('message', (topic) => { hasArrived ||= topic.endsWith('/msg/text') })
  await until(() => fillRoom(node, 'ann', 'early', ['Ready?']).then(() => hasArrived))
  release()
  await shows(() => handled, ['missed'])
})

test('a deleted answer does not block the next question', async (t) => {
  const endless = new PassThrough({ objectMode: true })
  const { room, handled } = await startBot(t, 'deleted', ({ seq, data }, where) =>
    where.stream(data.text === 'first' ? endless : ['fine'], { cid: `re-${seq}` }))
  endless.write('rude')
  await room.post('first')
  await shows(() => texts(room).at(-1), 'rude', room)
  room.delete(room.messages.at(-1))
  await room.post('second')
  await shows(() => texts(room).at(-1), 'fine', room)
  assert.deepEqual(handled, ['first', 'second'])
})

test('a deletion frees a handler that keeps failing', async (t) => {
  const { room, handled } = await startBot(t, 'poisoned', ({ data }) => assert.notEqual(data.text, 'poison'))
  const poison = await room.post('poison')
  await room.post('next')
  await shows(() => handled.slice(0, 2), ['poison', 'poison'])
  room.delete(poison)
  await shows(() => handled.at(-1), 'next')
})

test('a bot without a storage skips what came before its first run, and nothing during a restart', async (t) => {
  const room = await (await openChat(t, node, 'ann')).create('restart', { kind: 'public', members: ['restart'] })
  const handled = []
  async function run(question) {
    const bot = await openChat(t, node, 'restart')
    bot.handle(async ({ data }) => { handled.push(data.text) })
    await until(async () => (await bot.call('settings.get')).settings['madang.bot'])
    const { seq } = await room.post(question)
    await until(async () => (await bot.call('rooms.list')).rooms[0].read === seq)
    await bot.close()
  }
  await room.post('before')
  await run('first')
  await room.post('between')
  await run('last')
  assert.deepEqual(handled, ['first', 'between', 'last'])
})
