// A device whose clock is wrong by hours.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { storedLogin } from '@madang/chat/login'
import { openChat } from './chats.mjs'
import { start } from './madang.mjs'

const realNow = Date.now
const hoursFromNow = (time) => Math.round(Math.abs(time - realNow()) / 3_600_000)

let node
before(async () => { node = await start() })
after(() => node.stop())

for (const hours of [-13, 13]) {
  test(`a chat has the node's time from its start, on a clock that is off by ${hours} hours`, async (t) => {
    t.mock.method(Date, 'now', () => realNow() + hours * 3_600_000)
    const login = t.mock.fn(() => logIn(node.url, 'ann', 'x'))
    const chat = await openChat(t, node, 'ann', { login })
    assert.equal(hoursFromNow(chat.now()), 0)
    await chat.pause()
    assert.equal(hoursFromNow(chat.room('lobby').send('waiting').at), 0)
    chat.resume()
    await chat.call('whoami')
    assert.equal(login.mock.callCount(), 1)
  })
}

test('a stored token that only the device takes for valid is renewed', async (t) => {
  let saved = await logIn(node.url, 'bob', 'x')
  saved.token += 'refused'
  const chat = await openChat(t, node, 'bob', { login: storedLogin(node.url, { load: () => saved, save: (next) => { saved = next } }) })
  assert.equal((await chat.call('whoami')).user, 'bob')
})
