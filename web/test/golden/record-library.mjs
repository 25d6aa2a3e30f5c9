// Writes the fixture of library-golden.test.mjs.
import { Blob } from 'node:buffer'
import { test } from 'node:test'
import { logIn } from '@madang/chat'
import { cacheFormat } from '@madang/chat/cache'
import { openChat, texts } from '../chats.mjs'
import { until } from '../until.mjs'
import { screenOf, startApp, storageOn } from './app.mjs'
import { startLasting, writeFixture } from './fixtures.mjs'

test('record the library', async (t) => {
  const node = await startLasting()
  t.after(() => node.stop())
  const device = { cacheFormat, storage: {}, shelf: { rooms: [], messages: [], people: [] }, files: {} }
  device.login = await logIn(node.url, 'ann', 'x', { storage: storageOn(device.storage) })
  const bob = await openChat(t, node, 'bob')
  await bob.setProfile({ name: 'Bob' })
  const his = await bob.create('fruit', { kind: 'private', name: 'Fruit', members: ['ann'] })
  const { chat, cache } = startApp(t, node.url, device, async () => device.login)
  const room = chat.room('fruit')
  await until(() => chat.rooms.includes(room), chat)
  await room.open()
  const stopBot = chat.handle(async () => {})
  const position = () => Object.entries(device.storage).find(([key]) => key.endsWith(':bot:fruit'))?.[1]
  await until(position)
  const apple = await his.post('apple')
  await until(() => Number(position()) === apple.seq && texts(room).includes('apple'))
  stopBot()
  room.react(room.messages[0], '👍', true)
  const own = await room.post('paer')
  room.edit(own, { text: 'pear' })
  await his.post({ text: 'plum', files: [{ data: new Blob(['a sent file']), name: 'sent.txt' }] })
  await until(() => texts(room).join() === 'apple,pear,plum', room)
  await bob.close()

  await chat.pause()
  chat.local.set('tab', { open: 'fruit' })
  room.send('unsent')
  room.edit(room.messages[1], { text: 'ripe pear' })
  room.send({ text: 'unsent with a file', files: [{ data: new Blob(['an unsent file']), name: 'unsent.txt' }] })
  await until(() => Object.keys(device.files).length === 1)
  await cache.flush()
  await writeFixture('library', node, { ...device, screen: screenOf(chat) })
})
