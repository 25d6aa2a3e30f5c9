// The bot of a support desk, written with chat.handle.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { start } from './madang.mjs'
import { addOperator, changeTicket, deskAdmin, deskState, member, visitor } from './support.mjs'
import { shows, until } from './until.mjs'

let node
before(async () => { node = await start() })
after(() => node.stop())

test('a bot gets the first message of a returning visitor, and none that an operator has had', async (t) => {
  const admin = await deskAdmin(t, node.url)
  const ann = await addOperator(t, node.url, admin, 'ann')
  await ann.room('desk').setState('duty', { ann: true })
  const handled = []
  const startBot = async () => {
    const bot = await member(t, node.url, 'helper')
    await bot.create(`probe${handled.length}`, { kind: 'private', members: ['ann'] })
    let isReady = false
    bot.handle(async ({ seq, type, data }, room) => {
      if (room.id.startsWith('probe')) isReady = true
      else if (type === 'text') {
        handled.push(data.text)
        room.send({ cid: `re-${seq}`, data: { text: `Re: ${data.text}` } })
      }
    })
    await until(() => ann.room(`probe${handled.length}`).post('Ready?').then(() => isReady))
    return bot
  }
  const first = await startBot()
  await admin.call('state.set', { room: 'desk', key: 'settings', data: { bot: 'helper' } })

  const { room, conversation } = await visitor(t, node.url)
  await room.open()
  const hasStatus = (status) => until(() => room.state.get('status')?.data.status === status, room)
  const hasMember = (id) => until(async () => (await admin.call('members', { room: room.id })).members.some(({ user }) => user === id))
  const ask = async (text) => {
    await room.post(text)
    await until(() => room.messages.some(({ data }) => data?.text === `Re: ${text}`), room)
  }
  const talkToAnn = async () => {
    await room.post({ type: 'handover', data: {} })
    await hasStatus('waiting')
    await changeTicket(ann, conversation, { status: 'open', operator: 'ann' })
    await hasStatus('open')
    const { seq } = await room.post('For Ann')
    await changeTicket(ann, conversation, { status: 'closed', head: seq })
    await shows(() => deskState(ann, `ticket.${conversation}`), undefined)
  }

  await hasMember('helper')
  await ask('New')
  await talkToAnn()
  await ask('Back')
  await talkToAnn()
  await first.close()
  await startBot() // it knows nothing of the conversation
  await ask('Back again')
  assert.deepEqual(handled, ['New', 'Back', 'Back again'])
})
