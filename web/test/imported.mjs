// Imports a conversation into the node of madang init --app, as an app does that comes from another chat service.
import assert from 'node:assert/strict'
import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { binary } from './madang.mjs'
import { run } from './package.mjs'

// addImportKey returns a new API key with the scope admin. Call it before the node of that directory starts.
export async function addImportKey(dir) {
  const { stdout, stderr } = await run(binary, ['token', 'service', 'importer', '--scope', 'admin'])
  await appendFile(join(dir, 'service.keys'), `\n${stderr.trimEnd().split('\n').at(-1)}\n`)
  return stdout.trim()
}

// importOrder imports a managed room with a message each of the buyer, the seller and the backend.
// read is the number of messages that the buyer has read. The seller has read all.
export async function importOrder({ url, key, room, buyer, seller, read }) {
  const said = [[buyer, 'How old is it?'], [seller, 'Two years.'], ['svc~app', 'Reserved']]
  const lines = [
    { madang: 'history', version: 1, source: `old:${room}`, room: { kind: 'private', managed: true } },
    ...said.map(([user, text], i) => ({ message: { id: i + 1, ts: Date.now() - 3_600_000, user, text } })),
    { member: { user: buyer, read } },
    { member: { user: seller } },
    { end: {} },
  ]
  const response = await fetch(`${url}/api/v1/rooms/${room}/import`, {
    method: 'POST',
    headers: { Authorization: `Bearer ${key}`, 'Content-Type': 'application/x-ndjson' },
    body: lines.map((line) => JSON.stringify(line)).join('\n'),
  })
  assert.ok(response.ok, await response.text())
}
