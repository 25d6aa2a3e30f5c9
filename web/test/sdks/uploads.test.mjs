// Uploads of a client library meet the limits of a real node, and of a proxy in front of it.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import { buffer } from 'node:stream/consumers'
import { startGate } from '../files.mjs'
import { shows, until } from '../until.mjs'
import { has, launch, saveAs, saveFile, scenario, sdk, serve, startFarTeam, startTeam, tokenOf } from './app.mjs'

const overtakeDelay = 10_000 // max ms for which a text waits for an earlier upload

const tooLarge = () => new globalThis.Response('<h1>413 Request Entity Too Large</h1>', { status: 413 })

// launchBehindProxy returns Ann's app. Its proxy lists the uploads' requests, refuses a body above the limit, and first answers with the faults.
async function launchBehindProxy(t, node, limit = Infinity, faults = []) {
  const puts = []
  const url = await serve(t, async (request, response) => {
    const { method, headers: { authorization = '', 'content-type': type = '' } } = request
    const body = await buffer(request)
    const isCancel = /[?&]cancel=true/.test(request.url) // It is sent in the background, before or after the upload has failed.
    const isUpload = (method === 'PUT' && !isCancel) || (method === 'POST' && /\/files(\?|$)/.test(request.url)) // A small file may go in one piece.
    const refusal = isUpload && (body.length > limit ? tooLarge() : faults.shift())
    const answer = refusal || await fetch(node.url + request.url, { method, headers: { authorization, 'content-type': type }, body: method === 'GET' ? null : body })
      .catch(() => new globalThis.Response(null, { status: 502 })) // The node stops before the app.
    if (isUpload) puts.push({ size: body.length, status: answer.status })
    response.writeHead(answer.status).end(await answer.text())
  }, node)
  const ann = await launch(t, url).enter('ann', 'team')
  return { ann, puts }
}

// checkUploads uploads all contents at once, and compares what the node has stored.
async function checkUploads(ann, node, contents) {
  const ids = await ann.do('upload', contents.map(saveFile).join(' '))
  const headers = { Authorization: `Bearer ${await tokenOf(node, 'ann')}` }
  for (const [i, content] of contents.entries()) {
    const stored = await fetch(`${node.url}/api/v1/rooms/team/files/${ids[i]}`, { headers })
    assert.ok(content.equals(new Uint8Array(await stored.arrayBuffer())), `file ${i} differs`)
  }
}

scenario('parallelUploads')('overlapping uploads wait for a free slot', async (t) => {
  const { node } = await startTeam(t, { set: ['limits.uploads_per_user=2'] })
  const { ann, puts } = await launchBehindProxy(t, node)
  await checkUploads(ann, node, Array.from({ length: 8 }, () => randomBytes(300_000)))
  assert.ok(puts.some(({ status }) => status === 429))
})

scenario('uploadLimits')('an upload waits for the slot of another device', async (t) => {
  const { node } = await startTeam(t, { set: ['limits.uploads_per_user=1'] })
  const { ann, puts } = await launchBehindProxy(t, node)
  const headers = { Authorization: `Bearer ${await tokenOf(node, 'ann')}` }
  const put = async (query, body) => (await fetch(`${node.url}/api/v1/rooms/team/uploads?${query}`, { method: 'PUT', headers, body })).json()
  const { upload } = await put('name=other&size=1')
  const finishOther = until(() => puts.length >= 2).then(() => put(`upload=${upload}`, 'x'))
  await Promise.all([checkUploads(ann, node, [randomBytes(1000)]), finishOther])
  assert.deepEqual(puts.slice(0, 2).map(({ status }) => status), [429, 429])
})

for (const [feature, limit, size] of [['uploadLimits', 100_000, 3_000_000], ['tinyParts', 5000, 60_000]]) {
  scenario(feature)(`after the 413 of a proxy that takes ${limit} bytes, parts are at most half as large`, async (t) => {
    const { node } = await startTeam(t)
    const { ann, puts } = await launchBehindProxy(t, node, limit)
    await checkUploads(ann, node, [randomBytes(size)])
    assert.ok(puts.some(({ status }) => status === 413))
    const passed = puts.filter(({ status }) => status !== 413).reduce((sum, put) => sum + put.size, 0)
    assert.equal(passed, size, 'the app must not go around its proxy')
    for (const [i, refused] of puts.entries()) {
      if (refused.status === 413) assert.deepEqual(puts.slice(i + 1).filter((later) => later.size > refused.size / 2), [])
    }
  })
}

scenario('uploadLimits')('an upload fails if the proxy takes no part, or the node not the file', async (t) => {
  const { node } = await startTeam(t, { set: ['limits.file=100000'] })
  const { ann, puts } = await launchBehindProxy(t, node, 10)
  for (const [size, sent] of [[100_001, [0]], [50_000, [0, 16384, 8192, 4096, 2048, 1024]]]) {
    await assert.rejects(ann.do('upload', saveFile(randomBytes(size))), { code: 'too_large' })
    const sizes = puts.splice(0).map((put) => put.size)
    if (has('tinyParts')) assert.deepEqual(sizes[0] === size ? sizes.slice(1) : sizes, sent)
  }
})

scenario('uploadFaults')('a waiting file outlasts a fault of the node', async (t) => {
  const { node, team, texts } = await startTeam(t)
  const fault = globalThis.Response.json({ code: 'internal', status: 500, retry_after: 1, title: 'The broker has a fault.' }, { status: 500 })
  const { ann, puts } = await launchBehindProxy(t, node, Infinity, [fault])
  await ann.do('attach', `${saveFile(randomBytes(1000))} photo`)
  await shows(texts, ['photo'], team)
  assert.equal(puts[0].status, 500)
})

scenario('waitingFiles')('a waiting file outlasts any number of refusals by a suspended namespace', async (t) => {
  const { node, team, texts } = await startTeam(t)
  const refusal = () => globalThis.Response.json({ code: 'suspended', status: 503, retry_after: 1, title: 'Suspended.' }, { status: 503 })
  const { ann, puts } = await launchBehindProxy(t, node, Infinity, Array.from({ length: 7 }, refusal))
  await ann.do('attach', `${saveFile(randomBytes(1000))} photo`)
  await shows(texts, ['photo'], team)
  assert.equal(puts.filter(({ status }) => status === 503).length, 7)
})

// sendThree sends a text, a photo and a text.
async function sendThree(app, name) {
  await app.do('send', `before ${name}`)
  await app.do('attach', `${saveFile(randomBytes(300_000))} ${name}`)
  await app.do('send', `after ${name}`)
  return [`before ${name}`, name, `after ${name}`]
}

scenario('fileOrder')('order: a text, a photo and a text that are sent offline arrive in that order, also after a kill', async (t) => {
  const { proxy, team, texts } = await startFarTeam(t)
  let ann = await launch(t, proxy.url).enter('ann', 'team')
  const sent = []
  for (const name of ['kept', 'restored']) {
    proxy.switchOff()
    await ann.shows('status', 'offline')
    sent.push(...await sendThree(ann, name))
    if (name === 'restored') {
      await ann.do('pause') // It waits for the store.
      await ann.kill()
      ann = launch(t, proxy.url, { dir: ann.dir })
      await ann.do('open', 'team')
    }
    proxy.switchOn()
    await ann.resume()
    await shows(texts, sent, team)
    await ann.shows('texts', sent)
  }
})

scenario('fileOrder')('order: a text waits for a file that the library is still copying', async (t) => {
  const { node, team, texts } = await startTeam(t)
  const ann = await launch(t, node.url).enter('ann', 'team')
  await ann.do('attachAndSend', saveFile(randomBytes(1_000_000)))
  await shows(texts, ['photo', 'text'], team)
})

scenario('fileOrder')('order: a text overtakes an upload after ten seconds with a connection, and a file never does', async (t) => {
  const { node, team, texts } = await startTeam(t)
  const away = await launch(t, node.url).enter('ann', 'team')
  await away.do('pause')
  const sentAway = await sendThree(away, 'away')

  const gate = await startGate(t, node)
  const ann = await launch(t, gate.url).enter('ann', 'team')
  const release = gate.hold(({ upload }) => upload)
  await ann.do('attach', `${saveFile('a video')} slow`)
  await ann.do('attach', `${saveFile('a note')} next`)
  const sentAt = Date.now()
  for (const text of ['one', 'two']) await ann.do('send', text)
  await shows(texts, ['one', 'two'], team)
  assert.ok(team.messages[0].at - sentAt >= overtakeDelay, `the text has waited ${team.messages[0].at - sentAt} ms`)
  await ann.shows('texts', ['one', 'two'])
  await ann.shows('pending', [['slow', 'waiting'], ['next', 'waiting']])
  release()
  await ann.shows('texts', ['one', 'two', 'slow', 'next'])

  await away.resume()
  await shows(texts, ['one', 'two', 'slow', 'next', ...sentAway], team)
})

// A pause of the JavaScript library waits for a running upload.
for (const fault of sdk === 'javascript' ? ['fails'] : ['fails', 'stalls']) {
  scenario('fileOrder')(`order: a pause sends the texts that wait for an upload that ${fault}`, async (t) => {
    const { node, team, texts } = await startTeam(t)
    const gate = await startGate(t, node)
    const ann = await launch(t, gate.url).enter('ann', 'team')
    const release = gate.hold(({ upload }) => upload)
    if (fault === 'fails') gate.before = ({ upload }) => upload && { status: 429, code: 'rate_limited', retry_after: 2 }
    await ann.do('attach', `${saveFile('a video')} photo`)
    await until(() => gate.uploads.length > 0)
    for (const text of ['one', 'two']) await ann.do('send', text)
    await ann.do('pause')
    await shows(texts, ['one', 'two'], team)
    await ann.shows('status', false, (status) => status === 'online')

    gate.before = undefined
    release()
    await ann.resume()
    await shows(texts, ['one', 'two', 'photo'], team)
    const sent = await sendThree(ann, 'later')
    await shows(() => texts().slice(3), sent, team)
  })
}

scenario('fileOrder')('order: an upload delays no other room and no edit, and no text once it is cancelled or refused', async (t) => {
  const { node, bob, team, texts } = await startTeam(t)
  const other = await bob.create('other', { kind: 'private', members: ['ann'] })
  await other.open()
  const gate = await startGate(t, node)
  const ann = await launch(t, gate.url).enter('ann', 'team')
  await ann.do('send', 'old')
  await ann.shows('texts', ['old'])
  const release = gate.hold(({ upload }) => upload)
  await ann.do('attach', `${saveFile('a video')} cancelled`)
  let sentAt = Date.now()
  await ann.do('send', 'one')
  await ann.do('edit', 'old')
  await shows(texts, ['edited old'], team)
  await ann.do('open', 'other')
  await ann.do('send', 'elsewhere')
  await shows(() => other.messages.map(({ data }) => data.text), ['elsewhere'], other)
  assert.deepEqual(texts(), ['edited old'])
  await ann.do('open', 'team')
  await ann.do('cancel', 'cancelled')
  await shows(texts, ['edited old', 'one'], team)
  assert.ok(team.messages[1].at - sentAt < overtakeDelay, 'the text has waited for a cancelled upload')

  await ann.do('attach', `${saveFile('a note')} refused`)
  sentAt = Date.now()
  await ann.do('send', 'two')
  await bob.call('room.set', { room: 'team', no_files: true })
  release()
  await shows(() => texts().filter(Boolean), ['edited old', 'one', 'two'], team)
  assert.ok(team.messages.at(-1).at - sentAt < overtakeDelay, 'the text has waited for a refused upload')
  await ann.shows('pending', [['refused', 'refused']])
})

scenario('locations')('a video whose location the node cannot remove is sent only as an original', async (t) => {
  const { node, texts } = await startTeam(t)
  const ann = await launch(t, node.url).enter('ann', 'team')
  const headers = { Authorization: `Bearer ${await tokenOf(node, 'ann')}` }
  const clipOf = (padding) => Buffer.concat([Buffer.from('RIFF\0\x01\0\0AVI LIST+37.5665+126.9780/'), Buffer.alloc(padding)])
  for (const clip of [clipOf(0), clipOf(1_200_000)]) { // in one request, and in parts
    await assert.rejects(ann.do('upload', saveFile(clip)), { code: 'bad_payload' })
    const [id] = await ann.do('upload', saveAs('clip.original', clip))
    const stored = await fetch(`${node.url}/api/v1/rooms/team/files/${id}`, { headers })
    assert.ok(clip.equals(new Uint8Array(await stored.arrayBuffer())))
  }
  if (!has('waitingFiles')) return
  await ann.do('pause')
  await ann.do('attach', `${saveFile(clipOf(0))} refused`)
  await ann.do('attach', `${saveAs('clip.original', clipOf(0))} chosen`)
  await until(() => ann.countSaved('chosen') > 0)
  await ann.do('pause') // It waits for the store.
  await ann.kill()
  const again = launch(t, node.url, { dir: ann.dir })
  await again.resume()
  await again.do('open', 'team')
  await shows(() => texts().filter(Boolean), ['chosen'])
  await again.shows('refusals', true, (codes) => codes.at(-1) === 'bad_payload')
})
