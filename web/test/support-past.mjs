// Gives the desk "shop" a past, by importing its rooms. Only an import can set the times of messages.
import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { logIn } from '@madang/chat'
import { start } from './madang.mjs'

const job = 'svc~support'

// A round is {id, at, texts, closedAt, score, record}; record has the other fields of its message closed.
function logsOf(rounds) {
  const desk = []
  const talks = new Map()
  for (const { id, at, texts, closedAt = at + 600_000, score, record } of rounds) {
    const talk = talks.get(id) ?? []
    talks.set(id, talk)
    const from = talk.length + 1
    for (const text of texts) {
      talk.push({ ts: at, type: 'text', from: { user: `visitor.${id}` }, data: { text } })
      if (record.answered) talk.push({ ts: at, type: 'text', from: { user: record.operator }, data: { text: 'Certainly, our warehouse will check that for you.' } })
    }
    const add = (ts, type, data) => desk.push({ ts, type, from: { user: job }, data: { conversation: id, ...data } })
    if (record.queued) add(at, 'waiting', { text: 'A visitor is waiting.' })
    add(closedAt, 'closed', { status: 'closed', from, head: talk.length, ...record })
    if (score) add(closedAt + 1, 'rated', { close: talk.length, operator: record.operator, score })
  }
  return { desk: desk.sort((a, b) => a.ts - b.ts), talks }
}

async function importPast(url, rounds) {
  const { token } = await logIn(url, 'shop/admin', 'x')
  const put = async (room, settings, entries, others = []) => {
    const lines = [
      { madang: 'room', version: 1, room: { kind: 'private', owner: job, ...settings } },
      ...entries.map((entry, i) => ({ entry: { seq: i + 1, n: i + 1, ...entry } })), ...others,
    ]
    const body = [...lines, { end: { lines: lines.length + 1 } }].map((line) => JSON.stringify(line)).join('\n')
    const answer = await fetch(`${url}/api/v1/rooms/${room}/import`, { method: 'POST', headers: { Authorization: `Bearer ${token}`, 'Content-Type': 'application/x-ndjson' }, body })
    assert.equal(answer.status, 200, await answer.text())
  }
  const { desk, talks } = logsOf(rounds)
  const owner = { member: { user: job, role: 'owner' } }
  await put('desk', { notify: 'mentions' }, desk, [owner])
  for (const [id, entries] of talks) { // a node imports one room at a time
    await put(`talk.${id}`, {}, entries, [
      { state: { key: 'status', ver: 1, ts: entries.at(-1).ts, from: { user: job }, data: { status: 'closed', seq: entries.length } } },
      owner, { member: { user: `visitor.${id}`, role: 'member' } },
    ])
  }
}

// startWithPast returns a node whose desk has these rounds, oldest first.
// The desk is configured after the import, because its job would create the room desk first.
export async function startWithPast(t, rounds) {
  const dir = await mkdtemp(join(tmpdir(), 'madang-desk-'))
  const config = join(dir, 'madang.yaml')
  await writeFile(config, 'support: [{namespace: other}]')
  const node = await start({ config, set: ['auth.admins=shop/admin'] })
  t.after(() => Promise.all([node.stop(), rm(dir, { recursive: true })]))
  await importPast(node.url, rounds)
  await node.kill()
  await writeFile(config, 'support: [{namespace: shop}]')
  await node.run()
  return node
}

// answered returns the record of a round that an operator took after waited seconds, and answered after response seconds.
export function answered(at, operator, waited, response) {
  const answer = response === undefined ? {} : { answered: at + response * 1000, response: response * 1000 }
  return { operator, queued: at, claimed: at + waited * 1000, waited: waited * 1000, ...answer }
}
