// Gives the node of madang init --app a second namespace, and a conversation from another chat service.
import assert from 'node:assert/strict'
import { appendFile, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { binary } from './madang.mjs'
import { run } from './package.mjs'

// addKey returns a new API key. Call it before the node of that directory starts.
export async function addKey(dir, name, scope, namespace = 'chat') {
  const { stdout, stderr } = await run(binary, ['token', 'service', name, '--scope', scope, '--namespace', namespace])
  await appendFile(join(dir, 'service.keys'), `\n${stderr.trimEnd().split('\n').at(-1)}\n`)
  return stdout.trim()
}

// addAppKey returns an API key for another namespace, with the name and the scopes that madang init has chosen.
export async function addAppKey(dir, namespace) {
  const [, scope] = /^app chat (\S+)/m.exec(await readFile(join(dir, 'service.keys'), 'utf8'))
  return addKey(dir, 'app', scope, namespace)
}

// createNamespace needs a key with the scope namespaces.
export async function createNamespace({ url, key, namespace }) {
  const headers = { Authorization: `Bearer ${key}`, 'Content-Type': 'application/json' }
  const response = await fetch(`${url}/api/v1/namespaces/${namespace}`, { method: 'PUT', headers, body: '{}' })
  assert.ok(response.ok, await response.text())
}

// importOrder imports a managed room with a message each of the buyer, the seller and the backend.
// read is the number of messages that the buyer has read. The seller has read all.
export async function importOrder({ url, key, namespace = 'chat', room, buyer, seller, read }) {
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
    headers: { Authorization: `Bearer ${key}`, 'Madang-Namespace': namespace, 'Content-Type': 'application/x-ndjson' },
    body: lines.map((line) => JSON.stringify(line)).join('\n'),
  })
  assert.ok(response.ok, await response.text())
}
