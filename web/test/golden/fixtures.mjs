// Fixtures have what a client of a release saved on a device, with the data directory of its node. make golden writes them.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import * as fs from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { gunzipSync, gzipSync } from 'node:zlib'
import { start } from '../madang.mjs'

const testdata = fileURLToPath(new URL('../../../internal/test/golden/testdata', import.meta.url))
const withoutFixtures = ['make', '5798eb3', '10e6f18']

// releases are the folders that must have all fixtures.
export const releases = fs.readdirSync(testdata).filter((name) => !withoutFixtures.includes(name))
assert.notEqual(releases.length, 0)

// isSince050 reports whether a release is 0.5.0 or later. From then on, clients save a lineage id and pages save rooms.
export const isSince050 = (release) => !['bc1337a', '192c577'].includes(release)

// Logins and sessions last for as long as tests open them.
const lasting = ['auth.login_ttl', 'auth.renewal_ttl', 'limits.session_expiry'].map((key) => `${key}=36500d`)

export function startLasting({ set = [], ...options } = {}) {
  return start({ ...options, set: ['node.name=n1', 'files.enabled=true', 'files.disk_free=0', 'limits.disk_free=0', 'limits.disk_reserve=0', ...lasting, ...set] })
}

// writeFixture stops the node. Its log allocates megabytes of zeros, so files are stored without those at their end.
export async function writeFixture(name, node, device) {
  await node.kill('SIGTERM')
  const paths = fs.readdirSync(node.dir, { recursive: true }).filter((path) => fs.statSync(join(node.dir, path)).isFile())
  const files = paths.map((path) => {
    const bytes = fs.readFileSync(join(node.dir, path))
    return { path, size: bytes.length, data: bytes.toString('base64', 0, bytes.findLastIndex(Boolean) + 1) }
  })
  const fixture = { savedAt: Date.now(), url: node.url, ops: node.ops, files, device }
  fs.writeFileSync(join(process.env.MADANG_GOLDEN, `${name}.json.gz`), gzipSync(JSON.stringify(fixture)))
}

// replaced returns a copy of a value in which the first text of each pair has become the second.
export function replaced(value, pairs) {
  const texts = new Map(pairs)
  const any = new RegExp([...texts.keys()].map((text) => text.replace(/\W/g, '\\$&')).join('|'), 'g')
  return JSON.parse(JSON.stringify(value).replace(any, (text) => texts.get(text)))
}

// openFixture starts today's node on the data of a fixture. The data of the device then name the addresses of that node.
// A test sets the device's clock to savedAt, because the outbox refuses a message after three days.
export async function openFixture(release, name, options) {
  const { savedAt, url, ops, files, device } = JSON.parse(gunzipSync(fs.readFileSync(join(testdata, release, `${name}.json.gz`))))
  function fill(dir) {
    for (const { path, size, data } of files) {
      fs.mkdirSync(dirname(join(dir, path)), { recursive: true, mode: 0o700 })
      fs.writeFileSync(join(dir, path), Buffer.from(data, 'base64'), { mode: 0o600 })
      fs.truncateSync(join(dir, path), size)
    }
  }
  const node = await startLasting({ ...options, fill })
  const inFileNames = [url, node.url].map(encodeURIComponent)
  return { node, savedAt, device: replaced(device, [[url, node.url], inFileNames, [ops, node.ops]]) }
}

// twoHoursOld moves the times in saved data, because the clock of an app's process cannot be set.
// After two hours the token has expired, so the SDK needs its refresh token, while the outbox lasts for three days.
export function twoHoursOld(saved, savedAt) {
  const hour = 3_600_000
  const shift = Date.now() - 2 * hour - savedAt
  const move = (time) => Math.abs(time - savedAt) < 2 * hour ? Number(time) + shift : time
  return JSON.parse(JSON.stringify(saved).replace(/(?<=:)\d{13}\b/g, move))
}

// storedMessages returns a line for each text message that the node has in a room, with the content of its files.
export async function storedMessages(node, token, room) {
  const get = (path) => fetch(`${node.url}/api/v1/rooms/${room}/${path}`, { headers: { Authorization: `Bearer ${token}` } })
  const { messages } = await (await get('messages?after=0&view=chat')).json()
  return Promise.all(messages.filter(({ data }) => data?.text).map(async ({ from, data, files = [] }) => {
    const contents = await Promise.all(files.map(async ({ id, name }) => `${name}: ${await (await get(`files/${id}`)).text()}`))
    return [`${from.user}: ${data.text}`, ...contents].join(', ')
  }))
}
