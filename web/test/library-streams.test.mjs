// Messages that grow, through the client library.
import assert from 'node:assert/strict'
import { execSync, spawn } from 'node:child_process'
import { readFile, writeFile } from 'node:fs/promises'
import { PassThrough } from 'node:stream'
import { after, before, test } from 'node:test'
import mqtt from 'mqtt'
import { openChat, openShared, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { shows, until } from './until.mjs'

const root = new URL('../..', import.meta.url)
let node
before(async () => { node = await start() })
after(() => node.stop())

// begin lets a bot stream "안녕 " into a new room of the reader.
async function begin(t, reader, id) {
  await reader.create(id, { kind: 'public' })
  const room = reader.room(id)
  await room.open()
  const bot = await openChat(t, node, 'bot')
  const tokens = new PassThrough({ objectMode: true })
  const stream = { room, tokens, bot }
  stream.result = bot.room(id).stream((signal) => {
    stream.signal = signal
    return tokens
  })
  tokens.write('안녕 ')
  await until(() => room.messages.length > 0, room)
  return stream
}

test('an early reader, a late one and a killed node end with the same text', async (t) => {
  const { room, tokens, result } = await begin(t, await openChat(t, node, 'ann'), 'killed')
  await shows(() => texts(room), ['안녕 '], room)
  const late = (await openChat(t, node, 'bob')).room('killed')
  await late.open()
  await shows(() => texts(late), ['안녕 '], late)
  await node.kill()
  await node.run()
  for (const half of '👍'.split('')) tokens.write(half)
  await shows(() => texts(room), ['안녕 👍'], room)
  tokens.end('!')
  assert.equal((await result).data.text, '안녕 👍!')
  for (const view of [room, late]) await shows(() => view.messages.map((m) => [m.data.text, m.stream, m.edited]), [['안녕 👍!', 'done', false]], view)
})

test('a reader fills a gap, and a stop aborts a waiting writer', async (t) => {
  const { chat, client } = await openShared(t, node, 'ann')
  const emit = client.emit.bind(client)
  let hasLost = false
  client.emit = (...event) => String(event[2]).includes('"offset":0') ? hasLost = true : emit(...event)
  const { room, tokens, result, signal } = await begin(t, chat, 'gap')
  await until(() => hasLost)
  tokens.write('you')
  await shows(() => texts(room), ['안녕 you'], room)
  assert.equal(signal.aborted, false)
  await room.stopStream(room.messages[0])
  assert.deepEqual([(await result).stream, signal.aborted], ['stopped', true])
})

test('a source that fails interrupts its message', async (t) => {
  const { room, tokens, result } = await begin(t, await openChat(t, node, 'ann'), 'failed')
  tokens.write({ not: 'text' })
  await assert.rejects(result, /takes strings/)
  await shows(() => room.messages[0].stream, 'interrupted', room)
})

test('a closed chat aborts a silent source', async (t) => {
  const { room, bot, result, signal } = await begin(t, await openChat(t, node, 'ann'), 'closed')
  await shows(() => texts(room), ['안녕 '], room)
  await Promise.all([assert.rejects(result, { code: 'closed' }), bot.close()])
  assert.ok(signal.aborted)
})

test('the library of 0.8.0 shows the final text', async (t) => {
  execSync(`git archive 6b580a78 web/dist/lib | tar -x -C '${node.dir}'`, { cwd: root })
  await writeFile(`${node.dir}/web/package.json`, '{"type":"module"}')
  const { connect } = await import(`${node.dir}/web/dist/lib/madang-chat.js`)
  const client = await mqtt.connectAsync(node.mqtt, { username: 'old', password: 'x', protocolVersion: 5 })
  const chat = connect({ mqtt: client })
  t.after(() => chat.close().then(() => client.endAsync()))
  const { room, tokens, result } = await begin(t, chat, 'released')
  tokens.end('you')
  await result
  await shows(() => texts(room), ['안녕 you'], room)
})

test('the assistant of the manual answers, and waits for the end of a stream', async (t) => {
  const [, source] = /## An assistant.*?```javascript\n(.*?)```/s.exec(await readFile(new URL('docs/features/streams.md', root), 'utf8'))
  assert.ok(source.split('\n').length <= 20)
  const program = source.replace('http://127.0.0.1:8080', node.url)
  const child = spawn(process.execPath, ['--input-type=module', '-e', program], { cwd: new URL('web', root), stdio: ['ignore', 'ignore', 'inherit'] })
  t.after(() => child.kill())
  const room = (await openChat(t, node, 'ann')).room('dm~ann~assistant')
  await room.open()
  await until(() => room.post('Ready?').then(() => texts(room).includes('You asked: Ready?')))
  await room.stream(['Why', ' so?'])
  await shows(() => texts(room).at(-1), 'You asked: Why so?', room)
})
