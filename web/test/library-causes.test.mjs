// causeOf reads the node's English details, so each cause is provoked on a real node.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { accounts, connect, logIn, register, request } from '@madang/chat'
import { causeOf } from '@madang/chat/display'
import { start } from './madang.mjs'
import { until } from './until.mjs'

// refusalOf repeats an action until the node refuses it.
async function refusalOf(action) {
  for (let i = 0; i < 2000; i++) {
    try {
      await action(i)
    } catch (error) {
      return error
    }
  }
  assert.fail(`never refused: ${action}`)
}

test('each refusal that a user can cause has its cause', async (t) => {
  const limits = ['rooms.members=3', 'limits.rooms_per_day=2', 'limits.messages_per_second=0', 'limits.register_rate=0']
  const node = await start({ set: ['auth.trust=false', 'auth.min_password_length=12', ...limits] })
  t.after(() => node.stop())
  const password = 'correct horse'
  const signUp = (user, more) => register(node.url, { user, password, ...more })
  for (const user of ['ann', 'bob', 'cy', 'dan', 'eve']) await signUp(user)
  const chat = connect({ url: node.url, login: () => logIn(node.url, 'ann', password) })
  t.after(() => chat.close())
  await until(() => chat.status === 'online', chat)
  const room = await chat.create('tea', { kind: 'private', members: ['bob', 'cy'] })
  await room.moderation.ban('eve')
  await chat.blocks.add('bob')
  const { seq } = await room.post('hello')
  const { token } = await logIn(node.url, 'ann', password)
  const post = (id, body) => request(node.url, `/api/v1/rooms/${id}/messages`, { token, body })
  const change = (type, data) => post('tea', { type, target: seq, data })

  for (const [name, action] of [
    ['badUserName', () => signUp('is taken')],
    ['badUserName', () => signUp('a~b')],
    ['badUserName', () => chat.call('user.get', { user: '김 하나' })],
    ['badUserName', () => chat.call('mod.ban', { room: 'tea', user: 'x'.repeat(61) })],
    ['badUserName', () => room.invite('a b')],
    [undefined, () => chat.call('user.get', { user: 'nobody' })],
    ['nameInUse', () => signUp('ann')],
    ['nameInUse', () => signUp('Ann')],
    ['nameInUse', () => chat.setProfile({ name: 'System' })],
    ['nameInUse', () => chat.create('tea', { kind: 'private' })],
    ['shortPassword', () => signUp('fay', { password: 'eleven long' })],
    ['longName', () => chat.setProfile({ name: 'x'.repeat(65) })],
    ['longName', () => chat.call('room.set', { room: 'tea', name: 'x'.repeat(999) })],
    ['userIsBanned', () => room.invite('eve')],
    ['userIsBlocked', () => chat.contacts.add('bob')],
    ['roomIsFull', () => room.invite('dan')],
    ['roomIsFull', () => chat.create('big', { kind: 'private', members: ['cy', 'dan', 'eve'] })],
    ['dailyLimit', (i) => post(`room${i}`, { data: { text: 'first' } })],
    ['tooManyPins', async () => room.moderation.pin((await room.post('pin')).seq, true)],
    ['tooManyReactions', (i) => change('reaction', { emoji: String.fromCodePoint(0x1f400 + i), on: true })],
    ['tooManyEdits', (i) => change('edit', { text: `edit ${i}` })],
  ]) {
    const error = await refusalOf(action)
    assert.equal(causeOf(error)?.name, name, `${action}: ${error.code}: ${error.title}`)
    if (name === 'shortPassword') assert.equal(causeOf(error).length, 12)
  }
  assert.equal((await accounts(node.url)).minPasswordLength, 12)
})
