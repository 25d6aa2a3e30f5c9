// The library finds another node, and keeps its saved data by the lineage id.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { connect, logIn, renew } from '@madang/chat'
import { createCache } from '@madang/chat/cache'
import { openChat, texts } from './chats.mjs'
import { fileOf } from './files.mjs'
import { freePort, start, startProduction } from './madang.mjs'
import { startFarCluster, startProxy } from './proxy.mjs'
import { memoryShelf } from './contract/shelf.mjs'
import { memory, shows, until } from './until.mjs'

async function startNode(t) {
  const node = await start()
  t.after(() => node.stop())
  return node
}

const learned = (storage) => Object.values(JSON.parse(storage.getItem('madang:addresses') ?? '{}'))[0]?.learned ?? []

// loginOf renews one login at the address that the library names.
async function loginOf(url, user) {
  const first = await logIn(url, user, 'x')
  return (last, at = url) => renew(at, last ?? first)
}

test('a chat goes on at another node, also after a restart while its own is down', async (t) => {
  const { urls, nodes } = await startFarCluster(t)
  const options = { url: urls[0], storage: memory(), login: await loginOf(urls[0], 'ann') }
  const ann = await openChat(t, nodes[0], 'ann', options)
  const room = await ann.create('r', { kind: 'public' })
  await room.open()
  await room.post('before')
  await until(() => learned(options.storage).length === 3)

  await nodes[0].kill()
  await room.post('after')
  room.send({ text: 'a file', files: [fileOf('a')] })
  await shows(() => room.messages.map(({ data, status }) => `${data.text} ${status}`), ['before sent', 'after sent', 'a file sent'], room)
  assert.ok(urls.slice(1).includes(ann.url))

  await ann.pause()
  room.send('unsent')
  await ann.close()
  const again = await openChat(t, nodes[0], 'ann', options)
  await shows(() => again.room('r').last?.text, 'unsent', again)

  await nodes[0].run()
  await nodes[urls.indexOf(again.url)].kill()
  await again.room('r').post('back')
  assert.equal(again.url, urls[0], 'the given address comes first')
})

test('a chat stays at a learned node whose connection outlives a failed second one', async (t) => {
  const { proxy, urls, nodes } = await startFarCluster(t)
  const storage = memory()
  const ann = await openChat(t, nodes[0], 'ann', { url: urls[0], storage, login: await loginOf(urls[0], 'ann') })
  await until(() => learned(storage).length === 3)
  await nodes[0].kill()
  const room = ann.direct('ann')
  await room.post('at another node')
  const { url } = ann

  proxy.stall()
  proxy.refuseNew()
  const posted = room.post('through a tunnel')
  await until(() => proxy.refused >= urls.length)
  proxy.flow()
  await posted
  assert.deepEqual([ann.url, urls.indexOf(url) > 0], [url, true])
})

test('a chat passes a given node that accepts connections and never answers', async (t) => {
  const node = await startNode(t)
  const [frozen, login] = await Promise.all([startProxy(t, node), logIn(node.url, 'ann', 'x')])
  frozen.stall()
  const chat = await openChat(t, node, 'ann', { url: frozen.url, urls: [node.url], login: async () => login })
  assert.equal(chat.url, node.url)
  frozen.flow()
  await shows(() => frozen.webSockets, 0)
})

test('a learned address gets no token unless it shows the lineage id', async (t) => {
  const node = await startNode(t)
  const { lineage } = await (await fetch(`${node.url}/api/v1/connect`)).json()
  const asked = []
  const stranger = createServer(({ url, headers }, response) => {
    asked.push(`${url} ${headers.authorization}`)
    response.end(JSON.stringify({ lineage: 'another', servers: [] }))
  }).on('upgrade', ({ url }, socket) => {
    asked.push(url)
    socket.destroy()
  }).listen(0, '127.0.0.1')
  t.after(() => stranger.close().closeAllConnections())
  await once(stranger, 'listening')
  const given = await startProxy(t, node)
  const storage = memory()
  storage.setItem('madang:addresses', JSON.stringify({ [given.url]: { lineage, learned: [`http://127.0.0.1:${stranger.address().port}`] } }))

  given.switchOff()
  const chat = connect({ url: given.url, storage, login: await loginOf(node.url, 'ann') })
  t.after(() => chat.close())
  await until(() => asked.length >= 2)
  given.switchOn()
  await until(() => chat.status === 'online', chat)
  const before = asked.length
  given.switchOff()
  await until(() => asked.length >= before + 2)
  assert.deepEqual([...new Set(asked)], ['/api/v1/connect undefined'])
})

test('a chat that was given an address with TLS tries no plain one', async (t) => {
  const node = await startNode(t)
  const { lineage } = await (await fetch(`${node.url}/api/v1/connect`)).json()
  const [plain, url, storage] = [await startProxy(t, node), `https://127.0.0.1:${await freePort()}`, memory()]
  storage.setItem('madang:addresses', JSON.stringify({ [url]: { lineage, learned: [plain.url] } }))
  const chat = connect({ url, storage })
  t.after(() => chat.close())
  await until(() => chat.status === 'offline', chat)
  assert.equal(plain.bytes, 0)
})

test('with another address of its cluster, a bot has its position and its outbox', async (t) => {
  const node = await startNode(t)
  const [other, ann, storage, handled] = [await startProxy(t, node), await openChat(t, node, 'ann'), memory(), []]
  const startBot = (url) => {
    const bot = connect({ url, user: 'bot', storage, login: () => logIn(url, 'bot', 'x') })
    t.after(() => bot.close())
    bot.handle(async ({ data }) => { handled.push(data.text) })
    return bot
  }
  const room = ann.direct('bot')
  await room.open()
  const first = startBot(node.url)
  await until(() => storage.getItem(`madang:${node.url}:chat:bot:bot:#started`))
  await room.post('first')
  await until(() => storage.getItem(`madang:${node.url}:chat:bot:bot:${room.id}`) === '1')
  await first.pause()
  first.direct('ann').send('unsent')
  await first.close()
  await room.post('second')

  const next = startBot(other.url)
  next.direct('ann').send({ text: 'early', files: [fileOf('a')] })
  await shows(() => [handled, texts(room)], [['first', 'second'], ['first', 'second', 'unsent', 'early']], room)
})

test('another cluster at the same address gets nothing that was saved for the first', async (t) => {
  const [original, other] = await Promise.all([startNode(t), startNode(t)])
  const target = { url: original.url }
  const [{ url }, storage, shelf] = [await startProxy(t, target), memory(), memoryShelf()]
  const files = new Map()
  const vault = {
    keys: async () => [...files.keys()],
    get: async (key) => files.get(key),
    set: async (key, attachments) => { files.set(key, attachments) },
    remove: async (key) => { files.delete(key) },
  }
  const startApp = () => {
    const cache = createCache(shelf, 'ann')
    const chat = connect({ url, user: 'ann', storage, cache, vault, login: () => logIn(target.url, 'ann', 'x') })
    const stop = async () => {
      await chat.close()
      await cache.close()
    }
    t.after(stop)
    const room = chat.direct('ann')
    room.open().catch(() => {})
    return { chat, room, stop }
  }
  const first = startApp()
  await first.room.post('stored')
  await until(() => shelf.messages(first.room.id).length === 1)
  await first.chat.pause()
  first.room.send('unsent')
  first.room.send({ text: 'with a file', files: [new globalThis.File(['hello'], 'a.txt')] })
  await first.stop()

  target.url = other.url
  await (await openChat(t, other, 'ann')).direct('ann').post('of the other')
  const second = startApp()
  second.room.send('early')
  await shows(() => second.room.messages.map(({ data, status }) => `${data.text} ${status}`), ['of the other sent', 'early sent'], second.room)
  await second.stop()
  const again = startApp() // A start looks for files without a message.
  await again.room.post({ files: [new globalThis.File(['other'], 'b.txt')] })
  await again.stop()

  target.url = original.url
  const third = startApp()
  await shows(() => third.room.messages.map(({ data, status }) => `${data.text} ${status}`), ['stored sent', 'unsent sent', 'with a file sent'], third.room)
})

test('a browser chats over HTTP while WebSocket is refused, and returns to it', async (t) => {
  const node = await startNode(t)
  const proxy = await startProxy(t, node, { refusesWebSocket: true })
  Object.assign(globalThis, { location: new URL(proxy.url), document: new globalThis.EventTarget() })
  t.after(() => { for (const name of ['location', 'document']) delete globalThis[name] })
  const setTimer = setInterval
  t.mock.method(globalThis, 'setInterval', (run, ms) => setTimer(run, ms === 60_000 ? 200 : ms))
  const chat = await openChat(t, node, 'ann', { url: proxy.url })
  const transports = async () => (await chat.call('devices.list').catch(() => undefined))?.devices.flatMap(({ transport }) => transport ?? [])
  const room = chat.direct('ann')
  await room.open()
  await room.post('over HTTP')
  assert.deepEqual(await transports(), ['http'])

  proxy.set({ refusesWebSocket: false })
  await shows(transports, ['ws'])
  await room.post('over WebSocket')
  await shows(() => texts(room), ['over HTTP', 'over WebSocket'], room)
})

test('the example of the manual reaches its second address', async (t) => {
  const node = await startProduction({ users: { ann: 'secret' }, hasLobby: true })
  t.after(() => node.stop())
  const page = await readFile(new URL('../../docs/build/networks.md', import.meta.url), 'utf8')
  const code = /```javascript\n(.*?)```/s.exec(page)[1].replace('http://127.0.0.1:8080', node.url)
  const options = { cwd: new URL('..', import.meta.url) }
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', code], options)
  assert.equal(stdout, `${node.url}\n`)
})

test('the last logout removes the lineage id, and an earlier one keeps it', async (t) => {
  const [node, storage] = [await startNode(t), memory()]
  const chats = await Promise.all(['ann', 'bob'].map((user) => openChat(t, node, user, { storage })))
  chats[1].local.set('draft', 'half')
  await chats[0].forget()
  assert.ok(storage.getItem('madang:addresses'))
  await chats[1].forget()
  assert.equal(storage.length, 0)
})
