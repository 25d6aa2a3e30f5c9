// The app under random pauses, restarts and lost connections. SEED repeats the choices of a run.
import assert from 'node:assert/strict'
import { randomInt } from 'node:crypto'
import { test } from 'node:test'
import { shows, useCluster } from './nodes.mjs'

const world = useCluster()
const rounds = process.env.MADANG_TEST_SLOW === '1' ? 200 : 12

async function historyOf(chat, room) {
  const { messages } = await chat.call('history', { room, view: 'chat', limit: 1000 })
  return messages.map(({ seq, data }) => [seq, data.text])
}

test(`after ${rounds} pauses, restarts and lost connections the saved messages equal the history`, async t => {
  let seed = Number(process.env.SEED ?? randomInt(1, 2 ** 31 - 1))
  t.diagnostic(`SEED=${seed}`)
  const pick = choices => choices[(seed = seed * 48271 % (2 ** 31 - 1)) % choices.length]

  const ann = await world.phone(t)
  const bob = await world.user('bob')
  const rooms = await Promise.all(['open', 'closed'].map(id => bob.create(id, { kind: 'private', name: id, members: ['ann'] })))
  const written = { open: [], closed: [] }
  let count = 0
  const next = (user, room) => written[room][written[room].push(`${user} ${++count}`) - 1]
  const bobWrites = (room = pick(rooms)) => room.post(next('bob', room.id))
  const annWrites = () => ann.write(next('ann', 'open'))
  for (const room of rooms) await bobWrites(room)
  await ann.logIn('ann')
  await ann.row('open').click()
  await shows(async () => (await ann.query('SELECT id FROM rooms')).length, 2) // an offline start needs the list

  async function restart() {
    await ann.restart()
    await ann.row('open').click()
  }
  const faults = [
    async () => {
      await ann.setForeground(false)
      await Promise.all([shows(() => ann.network.sockets().length, 0), bobWrites()])
      await ann.setForeground(true)
    },
    async () => {
      await ann.setNetwork(false)
      await Promise.all([annWrites(), bobWrites()])
      if (pick([true, false, false])) await restart()
      await ann.setNetwork(true)
    },
    () => Promise.all([restart(), bobWrites()]),
    () => { ann.network.drop() },
  ]
  for (let round = 0; round < rounds; round++) {
    const posted = bobWrites()
    await annWrites() // the fault can hit both messages on their way
    await (round < faults.length ? faults[round] : pick(faults))()
    await posted
    if (pick([true, false])) await shows(() => ann.network.sockets().length, 1) // otherwise the next fault hits the connect
  }

  await shows(async () => (await historyOf(bob, 'open')).map(([, text]) => text).sort(), written.open.toSorted())
  for (const { id } of rooms) {
    const saved = async () => (await ann.savedEntries(id)).filter(({ type }) => type === 'text').map(({ seq, data }) => [seq, data.text])
    await shows(saved, await historyOf(bob, id))
  }
  const texts = (await historyOf(bob, 'open')).map(([, text]) => text)
  const ofAnn = text => text.startsWith('ann')
  assert.deepEqual(texts.filter(ofAnn), written.open.filter(ofAnn))
  await shows(async () => (await ann.texts()).slice(-10), texts.slice(-10))
  t.diagnostic(`${count} messages`)
})
