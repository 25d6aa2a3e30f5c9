// The client library holds the large numbers that follow a restore.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { connect, logIn } from '@madang/chat'
import { lines } from './chats.mjs'
import { binary, start } from './madang.mjs'
import { memory, shows, until } from './until.mjs'

const madang = (...args) => promisify(execFile)(binary, args)

test('an open chat continues after a restore, also in a room that the backup lacks', async (t) => {
  const node = await start()
  t.after(() => node.stop())
  const [ann, bob] = ['ann', 'bob'].map((user) => connect({ url: node.url, storage: memory(), login: () => logIn(node.url, user, 'x') }))
  t.after(() => Promise.all([ann.close(), bob.close()]))
  const areOnline = () => ann.status === 'online' && bob.status === 'online'
  await until(areOnline)
  await (await ann.create('known', { kind: 'private', members: ['bob'] })).post('kept')
  await bob.room('known').timeline.open()
  const backup = join(node.dir, 'backup')
  await madang('backup', backup, '--server', node.url, '--token', (await logIn(node.url, 'admin', 'x')).token)

  const exchange = async (id, text) => {
    ann.room(id).send(text)
    const room = bob.room(id)
    await until(() => room.messages.at(-1)?.data.text === text, room)
    return room.messages.at(-1).seq
  }
  const rooms = ['known', 'dm~ann~bob']
  for (const id of rooms) {
    await bob.room(id).open()
    await exchange(id, 'lost')
  }
  await node.kill()
  for (const part of ['db', 'raft']) await rm(join(node.dir, part), { recursive: true })
  await madang('restore', backup, '--dev', '--data-dir', node.dir)
  await node.run()
  await until(areOnline)

  for (const id of rooms) {
    const first = await exchange(id, 'first')
    assert.ok(first > 2 ** 44 && Number.isSafeInteger(first))
    assert.equal(await exchange(id, 'second'), first + 1)
  }
  await ann.room('known').timeline.open()
  for (const { timeline } of [ann.room('known'), bob.room('known')]) {
    await shows(() => lines(timeline).slice(-4), ['kept', 'restored', 'first', 'second'], timeline)
  }
})
