// The tabs of a user share one outbox.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { memory, shows, until } from './until.mjs'

let node
before(async () => {
  node = await start()
  globalThis.window = new globalThis.EventTarget()
})
after(() => node.stop())

// openTabs returns two chats whose storage reports its changes, as that of a browser does. Their room has the user's name.
async function openTabs(t, user) {
  const storage = memory()
  for (const method of ['setItem', 'removeItem']) {
    const write = storage[method]
    storage[method] = (key, value) => {
      write(key, value)
      window.dispatchEvent(Object.assign(new globalThis.Event('storage'), { key }))
    }
  }
  const [one, two] = [await openChat(t, node, user, { storage }), await openChat(t, node, user, { storage })]
  await one.create(user, { kind: 'private' })
  return { one, two, stored: async () => texts(await one.call('history', { room: user })) }
}

test('the messages of a closed tab keep their place in the order', async (t) => {
  const { one, two, stored } = await openTabs(t, 'ann')
  await Promise.all([one.pause(), two.pause()])
  one.room('ann').send('first')
  two.room('ann').send('second')
  await two.close()
  assert.equal(one.unsent, 2)
  one.resume()
  await one.room('ann').post('third')
  assert.deepEqual(await stored(), ['first', 'second', 'third'])
  assert.equal(one.unsent, 0)
})

test('an idle tab sends the message of a closed one', async (t) => {
  const { two, stored } = await openTabs(t, 'bob')
  await two.pause()
  two.room('bob').send('left')
  await two.close()
  await shows(stored, ['left'])
})

test('no tab sends a message that one has cancelled', async (t) => {
  const { one, two, stored } = await openTabs(t, 'cat')
  await Promise.all([one.pause(), two.pause()])
  const regretted = one.room('cat').send('regretted')
  one.room('cat').edit(regretted, { text: 'still regretted' })
  two.room('cat').send('wanted')
  two.room('cat').discard(regretted)
  assert.deepEqual(texts(two.room('cat')), ['wanted'])
  one.resume()
  await one.room('cat').post('last')
  assert.deepEqual(await stored(), ['wanted', 'last'])
})

test('a message that is cancelled too late returns as sent, and the next one follows', async (t) => {
  const room = await (await openChat(t, node, 'dan')).create('dan', { kind: 'private' })
  await room.open()
  room.discard(room.send('on its way'))
  await room.post('next')
  await until(() => room.messages.length === 2, room)
  assert.deepEqual(room.messages.map(({ data, status }) => [data.text, status]), [['on its way', 'sent'], ['next', 'sent']])
})
