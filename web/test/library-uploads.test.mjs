// A large upload continues where it stopped.
import assert from 'node:assert/strict'
import { Blob, Buffer } from 'node:buffer'
import { createHash, randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { openChat } from './chats.mjs'
import { png, startBrittleLink, startGate } from './files.mjs'
import { startCluster } from './madang.mjs'
import { memory, until } from './until.mjs'

const content = Buffer.concat([Buffer.alloc(16), randomBytes(20e6 - 16)])
const poster = new Blob([png(16, 9)])
let nodes
before(async () => { nodes = await startCluster(3) })
after(() => Promise.all(nodes.map((node) => node.stop())))

const draftOf = (size, more) => ({ files: [{ data: new Blob([content.subarray(0, size)]), name: 'film', ...more }] })
const paramOf = ({ url }, name) => new URL(url, 'http://gate').searchParams.get(name)
const isLaterPart = ({ incoming }) => Number(paramOf(incoming, 'offset')) > 0

async function postAndCheck(chat, size, more) {
  const { files: [file] } = await chat.room('lobby').post(draftOf(size, more))
  assert.equal(file.sha256, createHash('sha256').update(content.subarray(0, size)).digest('hex'))
  return file
}

// startBuffer returns a proxy that passes only complete parts on. refusalOf may replace the node's response.
async function startBuffer(t, refusalOf = () => undefined) {
  const gate = await startGate(t, nodes[0])
  gate.before = async ({ incoming, answer }) => {
    if (incoming.method !== 'PUT') return
    const body = await buffer(incoming).catch(() => undefined)
    if (!body) return void answer.destroy()
    const got = await fetch(nodes[0].url + incoming.url, { method: 'PUT', body, headers: { Authorization: incoming.headers.authorization } })
    const result = await got.json()
    const refusal = refusalOf(result, body)
    answer.writeHead(refusal?.status ?? got.status).end(JSON.stringify(refusal ?? result))
  }
  return gate
}

for (const [name, startProxy] of [['any node'], ['a proxy that buffers', startBuffer]]) {
  test(`20 MB reach ${name} over a link that breaks after each 3 MB, for at most 30 MB`, async (t) => {
    const link = await startBrittleLink(t, startProxy ? [await startProxy(t)] : nodes)
    await postAndCheck(await openChat(t, link, 'ann'), 20e6)
    t.diagnostic(`${link.bytes} bytes and ${link.breaks} breaks`)
    assert.ok(link.breaks >= 6, 'the whole file has taken the link')
    assert.ok(link.bytes <= 30e6)
  })
}

test('a large file keeps its poster and its description', async (t) => {
  const { name, thumb, duration } = await postAndCheck(await openChat(t, nodes[1], 'bob'), 2e6, { poster, duration: 3 })
  assert.deepEqual([name, thumb, duration], ['film', true, 3])
})

test('no byte goes up again while the nodes copy the file, or after a proxy has ended the response', async (t) => {
  const refusals = [{ status: 504 }, ...Array(8).fill({ status: 503, code: 'outcome_unknown' })]
  let bytes = 0
  const gate = await startBuffer(t, ({ file }, body) => {
    bytes += body.length
    return file && refusals.shift()
  })
  await postAndCheck(await openChat(t, gate, 'cat'), 2e6)
  assert.deepEqual([bytes, refusals], [2e6, []])
})

test('an upload starts again if the node that has its parts stays away', async (t) => {
  let first
  const gate = await startBuffer(t, ({ upload, offset }) => {
    first ??= upload
    return upload === first && offset > 0 ? { status: 503, code: 'no_quorum', retry_after: 0.01 } : undefined
  })
  await postAndCheck(await openChat(t, gate, 'dan'), 5e6)
  assert.deepEqual(gate.uploads, ['film', 'film'])
})

// sendFirstPart returns the id of an upload whose second part the gate holds.
function sendFirstPart(gate, chat) {
  chat.room('lobby').send(draftOf(5e6))
  return new Promise((resolve) => {
    gate.hold((seen) => {
      if (isLaterPart(seen)) resolve(paramOf(seen.incoming, 'upload'))
      return isLaterPart(seen)
    })
  })
}

test('discard deletes the parts on the node', async (t) => {
  const gate = await startGate(t, nodes[0])
  const chat = await openChat(t, gate, 'eve')
  const upload = await sendFirstPart(gate, chat)
  const room = chat.room('lobby')
  room.discard(room.messages.at(-1))
  await until(() => chat.call('files.put', { room: 'lobby', upload }).then(() => false, ({ code }) => code === 'not_found'))
})

test('the next start of the app continues an upload', async (t) => {
  const gate = await startGate(t, nodes[0])
  const kept = new Map()
  const vault = {
    get: async (key) => kept.get(key),
    set: async (key, files) => kept.set(key, files),
    remove: async (key) => kept.delete(key),
    keys: async () => [...kept.keys()],
  }
  const options = { storage: memory(), vault }
  const chat = await openChat(t, gate, 'fay', options)
  await sendFirstPart(gate, chat)
  await chat.close()
  gate.before = undefined
  const next = await openChat(t, gate, 'fay', options)
  await until(async () => (await next.fileLimits()).used === 5e6)
  assert.deepEqual(gate.uploads, ['film'])
})

// startSizeLimit returns a proxy that refuses larger bodies. sizes has the length of each body, negative if it was refused.
async function startSizeLimit(t, limit, refuse) {
  const gate = Object.assign(await startGate(t, nodes[0]), { sizes: [] })
  gate.before = async ({ incoming, answer }) => {
    const size = Number(incoming.headers['content-length'])
    if (!size || !/\/(files|uploads)\?/.test(incoming.url)) return
    gate.sizes.push(size > limit ? -size : size)
    if (size > limit) await refuse(incoming, answer)
  }
  return gate
}

async function refuseWithPage(incoming, answer) {
  await buffer(incoming)
  answer.writeHead(413).end('<h1>Request Entity Too Large</h1>')
}

test('after a 413, an upload halves its parts and stops growing them', async (t) => {
  const gate = await startSizeLimit(t, 1 << 20, refuseWithPage)
  await postAndCheck(await openChat(t, gate, 'gus'), 3e6)
  assert.deepEqual(gate.sizes, [-3e6, -1.5e6, 750e3, 750e3, 750e3, 750e3])
})

test('after a 413, a small file goes up in parts', async (t) => {
  const gate = await startSizeLimit(t, 200e3, refuseWithPage)
  await postAndCheck(await openChat(t, gate, 'hal'), 500e3)
  assert.deepEqual(gate.sizes, [-500e3, -250e3, 125e3, 125e3, 125e3, 125e3])
})

test('a proxy that refuses the smallest part fails the upload with too_large', async (t) => {
  const gate = await startSizeLimit(t, 1000, refuseWithPage)
  const chat = await openChat(t, gate, 'ida')
  await assert.rejects(chat.room('lobby').post(draftOf(100e3)), { code: 'too_large', title: /proxy/ })
  assert.deepEqual(gate.sizes, [-100e3, -50e3, -(32 << 10)])
})

test('a file passes a proxy that resets the connection of a large body', async (t) => {
  const gate = await startSizeLimit(t, 200e3, (_, answer) => answer.destroy())
  await postAndCheck(await openChat(t, gate, 'jon'), 400e3)
  assert.deepEqual(gate.sizes.slice(0, 2), [-400e3, 100e3])
})
