// The client library follows a namespace to its new cluster.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { connect, logIn, renew } from '@madang/chat'
import { binary, start } from './madang.mjs'
import { memory, until } from './until.mjs'

const madang = (...args) => promisify(execFile)(binary, args)

test('a chat follows its namespace with its login, its files and its unsent messages', async (t) => {
  const backup = await mkdtemp(join(tmpdir(), 'madang-backup-'))
  const old = await start({ set: [`backup.url=${backup}`] })
  t.after(async () => {
    await old.stop()
    await rm(backup, { recursive: true })
  })
  const first = await logIn(old.url, 'shop/ann', 'x')
  const options = { url: old.url, storage: memory(), login: (last) => renew(old.url, last ?? first) }
  const chat = connect(options)
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  const room = await chat.create('r', { kind: 'public' })
  await room.open()
  room.send('before')
  await until(() => room.messages[0]?.status === 'sent', room)
  await until(async () => (await readdir(backup, { recursive: true })).some((name) => name.includes('bases/')))

  const admin = ['--server', old.url, '--token', (await logIn(old.url, 'admin', 'x')).token]
  const moved = await start({ fill: async (dir, url) => {
    await madang('namespace', 'move', 'shop', backup, '--to', url, '--dev', '--data-dir', dir, ...admin)
    room.send('between')
  } })
  t.after(() => moved.stop())
  await madang('namespace', 'delete', 'shop', '--confirm', 'shop', ...admin)
  room.send({ text: 'after', files: [new globalThis.File(['hello'], 'a.txt', { type: 'text/plain' })] })
  await until(() => room.messages.length === 3 && room.messages.every(({ status }) => status === 'sent'), room)
  const { messages } = await chat.call('history', { room: 'r' })
  assert.deepEqual(messages.map(({ data }) => data.text), ['before', 'between', 'after'])

  await chat.pause()
  room.send('unsent')
  await chat.close()
  const problems = []
  const next = connect(options) // it begins at the old address
  t.after(() => next.close())
  next.on('problem', (problem) => { problems.push(problem) })
  await until(() => next.status === 'online', next)
  await until(async () => (await next.call('history', { room: 'r' })).messages.at(-1).data.text === 'unsent')
  assert.deepEqual(problems, [])
})

test('a request follows no address without TLS, and no circle', async (t) => {
  let location
  const fetched = t.mock.method(globalThis, 'fetch', async () => globalThis.Response.json({ code: 'moved', title: 'Moved.', location }, { status: 421 }))
  for (const [to, requests] of [['http://new.example', 1], [undefined, 1], ['https://old.example', 4]]) {
    location = to
    fetched.mock.resetCalls()
    await assert.rejects(logIn('https://old.example', 'shop/ann', 'x'), { code: 'moved' })
    assert.equal(fetched.mock.callCount(), requests)
  }
})
