// What the screens of a messenger need from a client library, on a real node.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { randomBytes } from 'node:crypto'
import { png } from '../files.mjs'
import { shows, until } from '../until.mjs'
import { callAs, isLong, launch, saveFile, scenario, startFarTeam, startNode, startTeam, tokenOf } from './app.mjs'

const [longRoom, pagedThrough] = isLong ? [100_000, 20_000] : [3000, 1000] // messages

async function relaunch(t, app, url) {
  await app.kill()
  return launch(t, url, { dir: app.dir })
}

async function contentOf(node, { files: [file] }) {
  const headers = { Authorization: `Bearer ${await tokenOf(node, 'bob')}` }
  return Buffer.from(await (await fetch(`${node.url}/api/v1/rooms/team/files/${file.id}`, { headers })).arrayBuffer())
}

scenario('waitingFiles')('a photo that is sent offline survives a kill, a broken link and a restart, and arrives once', async (t) => {
  const { node, proxy, team, texts } = await startFarTeam(t, { kbit: 16_000 })
  const contents = [randomBytes(3_000_000), randomBytes(1000)]
  let ann = await launch(t, proxy.url).enter('ann', 'team')
  proxy.switchOff()
  await ann.do('send', 'text')
  await ann.do('attach', `${saveFile(contents[0])} large`)
  await ann.do('attach', `${saveFile(contents[1])} small`)
  assert.equal(await ann.do('unsent'), 3)

  ann = await relaunch(t, ann, proxy.url)
  await ann.do('open', 'team')
  await ann.shows('pending', [['text', 'waiting'], ['large', 'waiting'], ['small', 'waiting']])
  proxy.switchOn()
  await ann.do('resume')
  await until(async () => await ann.do('progress', 'large') > 0.1)
  proxy.switchOff()
  proxy.switchOn()
  await shows(texts, ['text'], team)
  await until(async () => await ann.do('progress', 'large') > 0.3)

  ann = await relaunch(t, ann, proxy.url)
  await ann.do('resume')
  await shows(texts, ['text', 'large', 'small'], team, 60_000)
  await ann.shows('unsent', 0)
  for (const [i, content] of contents.entries()) assert.ok(content.equals(await contentOf(node, team.messages[i + 1])), `file ${i} differs`)
  await team.post('end')
  await shows(texts, ['text', 'large', 'small', 'end'], team)
  await until(() => ann.savedBytes() < 100_000)
})

scenario('waitingFiles')('a waiting file can be cancelled during its upload, and retried after a refusal', async (t) => {
  const { bob, proxy, team, texts } = await startFarTeam(t, { kbit: 8000 })
  const ann = await launch(t, proxy.url).enter('ann', 'team')
  await ann.do('attach', `${saveFile(randomBytes(5_000_000))} mistake`)
  await until(async () => await ann.do('progress', 'mistake') > 0)
  assert.equal(await ann.do('cancel', 'mistake'), true)
  await until(() => ann.savedBytes() < 100_000)

  await bob.call('room.set', { room: 'team', no_files: true })
  await ann.do('attach', `${saveFile('a note')} refused`)
  await ann.shows('pending', [['refused', 'refused']])
  assert.deepEqual(await ann.do('refusals'), ['forbidden'])
  await bob.call('room.set', { room: 'team', no_files: false })
  await ann.do('retry', 'refused')
  await shows(texts, ['refused'], team)
  await ann.shows('pending', [])
})

scenario('waitingFiles')('a logout deletes a waiting file, and no other user sends it', async (t) => {
  const { bob, proxy, team, texts } = await startFarTeam(t)
  await bob.call('room.invite', { room: 'team', user: 'cy' })
  const app = await launch(t, proxy.url).enter('ann', 'team')
  for (const [user, leave] of [['ann', () => app.do('logOut')], ['cy', () => {}]]) {
    await app.do('pause')
    await app.do('attach', `${saveFile(randomBytes(500_000))} private`)
    assert.ok(app.savedBytes() > 500_000)
    await leave()
    await app.enter(user, 'team')
    await until(() => app.savedBytes() < 100_000)
    await app.do('attach', `${saveFile('a note')} of ${user}`)
    await shows(() => texts().at(-1), `of ${user}`, team)
    await app.shows('unsent', 0)
  }
  assert.deepEqual(texts(), ['of ann', 'of cy'])
})

scenario('savedViews')('an offline launch shows receipts and previews, until a deletion or a logout', async (t) => {
  const { bob, proxy, team } = await startFarTeam(t)
  const post = (text, colour) => team.post({ text, files: [new globalThis.File([png(1600, 1200, colour)], 'photo.png')] })
  const { seq } = await post('deleted', [200, 0, 0])
  await post('kept', [0, 0, 200])
  let ann = await launch(t, proxy.url).enter('ann', 'team')
  await ann.do('send', 'I am late')
  await until(() => team.messages.length === 3, team)
  team.markRead()
  await shows(() => ann.do('receipts', 'I am late'), [['bob'], []])
  const sizes = [await ann.do('preview', 'deleted'), await ann.do('preview', 'kept')]
  assert.ok(sizes.every((size) => size > 100), `${sizes}`)
  await ann.do('pause')
  assert.equal(ann.countSaved('link='), 0, 'a link is saved')

  proxy.switchOff()
  ann = await relaunch(t, ann, proxy.url)
  await ann.do('open', 'team')
  assert.deepEqual(await ann.do('receipts', 'I am late'), [['bob'], []])
  assert.deepEqual([await ann.do('preview', 'deleted'), await ann.do('preview', 'kept')], sizes)

  const before = ann.savedBytes()
  proxy.switchOn()
  await bob.call('mod.delete', { room: 'team', seq })
  await ann.resume()
  await ann.shows('texts', [null, 'kept', 'I am late'])
  await until(() => ann.savedBytes() < before - sizes[0] / 2)
  await ann.do('logOut')
  await until(() => ann.savedBytes() < sizes[1])
})

// startArchive returns a node whose room archive has the messages 1, 2, … of Bob. Ann is a member, and has read them.
async function startArchive(t, count) {
  const node = await startNode(t)
  const message = (_, i) => ({ message: { id: i + 1, ts: 1_700_000_000_000 + i, user: 'bob', text: `${i + 1}` } })
  const lines = [
    { madang: 'history', version: 1, source: 'forum:1', room: { kind: 'private' } }, ...Array.from({ length: count }, message),
    { member: { user: 'bob', role: 'owner' } }, { member: { user: 'ann' } }, { end: {} },
  ]
  const headers = { Authorization: `Bearer ${await tokenOf(node, 'admin')}`, 'Content-Type': 'application/x-ndjson' }
  const body = lines.map((line) => `${JSON.stringify(line)}\n`).join('')
  const response = await fetch(`${node.url}/api/v1/rooms/archive/import`, { method: 'POST', headers, body })
  assert.match(await response.text(), /"done":true/)
  return node
}

// Each call of a library is one PUBLISH.
async function countRequests({ ops }) {
  const metrics = await (await fetch(`${ops}/metrics`)).text()
  return [...metrics.matchAll(/^madang_publishes_received_total\S* (\S+)/gm)].reduce((sum, [, count]) => sum + Number(count), 0)
}

// settledRequests counts once the app has made the requests of its startup, such as those that save its rooms.
async function settledRequests(node) {
  let last = {}
  await until(async () => {
    const count = await countRequests(node)
    if (count !== last.count) last = { count, at: Date.now() }
    return Date.now() - last.at > 1000
  })
  return last.count
}

const numbersOf = async (app) => (await app.do('feedTexts')).map(Number).filter(Boolean)

function checkConsecutive(numbers) {
  assert.deepEqual(numbers, numbers.map((_, i) => numbers[0] + i))
}

scenario('feeds')('a long room opens at a search hit with three requests, and pages both ways in a bounded window', async (t) => {
  const node = await startArchive(t, longRoom)
  const ann = launch(t, node.url)
  await ann.do('logIn', 'ann')
  await ann.resume()
  await ann.shows('rooms', 1, (rows) => rows.length)
  const hit = longRoom / 2
  const [{ seq }] = (await callAs(node, 'ann', `/rooms/archive/messages?from_ts=${1_700_000_000_000 + hit - 1}&after=0&limit=1`)).messages
  const requests = await settledRequests(node)
  await ann.do('openFeed', `archive ${seq}`)
  await until(async () => (await numbersOf(ann)).includes(hit))
  assert.ok(await countRequests(node) - requests <= 3, `${await countRequests(node) - requests} requests`)
  assert.deepEqual(await ann.do('feedEnds'), { hasOlder: true, hasNewer: true })

  for (const [action, hasPassed] of [['older', (numbers) => numbers[0] < hit - pagedThrough], ['newer', (numbers) => numbers.at(-1) > hit + pagedThrough]]) {
    for (let numbers = await numbersOf(ann), pages = 0; !hasPassed(numbers); numbers = await numbersOf(ann)) {
      assert.ok(pages++ < pagedThrough / 10, `${action} makes no progress`)
      assert.ok(numbers.length <= 1000, `${numbers.length} messages are loaded`)
      checkConsecutive(numbers)
      await ann.do(action)
    }
    t.diagnostic(`after the ${action} pages: ${ann.megabytes()} MB`)
  }
  const post = (number) => callAs(node, 'bob', '/rooms/archive/messages', { data: { text: `${number}` } })
  await post(longRoom + 1)
  await ann.shows('rooms', 1, ([row]) => row.unread)
  checkConsecutive(await numbersOf(ann))
  await ann.do('toNewest')
  await post(longRoom + 2)
  await shows(async () => (await numbersOf(ann)).slice(-3), [longRoom, longRoom + 1, longRoom + 2])
  checkConsecutive(await numbersOf(ann))
  assert.deepEqual(await ann.do('feedEnds'), { hasOlder: true, hasNewer: false })
})

scenario('feeds')('a room opens at the first of 320 unread messages, and its older pages follow changes', async (t) => {
  const node = await startArchive(t, 100)
  const post = async (body) => (await callAs(node, 'bob', '/rooms/archive/messages', body)).seq
  const seqs = []
  for (let number = 101; number <= 420; number++) seqs.push(await post({ data: { text: `${number}` } }))
  const ann = launch(t, node.url)
  await ann.do('logIn', 'ann')
  await ann.resume()
  await ann.shows('rooms', 320, ([row]) => row?.unread)
  await ann.do('openFeed', 'archive unread')
  await ann.shows('firstUnread', '101')
  assert.ok((await numbersOf(ann)).includes(100))
  await post({ type: 'edit', target: seqs[0], data: { text: 'edited' } })
  await post({ type: 'delete', target: seqs[1], data: {} })
  await ann.shows('feedTexts', ['100', 'edited', null, '103'], (texts) => texts.slice(texts.indexOf('100')).slice(0, 4))
  while ((await ann.do('feedEnds')).hasNewer) await ann.do('newer')
  await ann.do('send', 'caught up')
  await ann.shows('feedTexts', ['420', 'caught up'], (texts) => texts.slice(-2))
})

scenario('roomList')('the room list shows what waits or was refused, has pinned rooms first, and sums the badge', async (t) => {
  const { node, bob, proxy, team } = await startFarTeam(t)
  const rooms = { team }
  for (const id of ['pinned', 'quiet']) rooms[id] = await bob.create(id, { kind: 'private', members: ['ann'] })
  for (const id of ['pinned', 'quiet', 'team', 'team']) {
    const { at } = await rooms[id].post('hello')
    await until(() => Date.now() > at) // Rooms whose last messages have the same millisecond are sorted by their ids.
  }
  let ann = await launch(t, proxy.url).enter('ann', 'team')
  await ann.shows('badge', 4)
  await ann.do('pinRoom', 'pinned')
  await ann.do('silenceRoom', 'quiet')
  await ann.shows('badge', 3)
  assert.equal((await callAs(node, 'ann', '/rooms')).badge, 3)
  await ann.shows('roomList', [['pinned', 0, 0], ['team', 0, 0], ['quiet', 0, 0]])
  assert.deepEqual((await ann.do('rooms')).map(({ room }) => room), ['team', 'quiet', 'pinned'])

  await bob.call('mod.freeze', { room: 'team' })
  await ann.do('send', 'refused')
  await ann.shows('refusals', ['room_frozen'])
  await ann.do('pause')
  await ann.do('openDirect', 'cy')
  await ann.do('send', 'waits')
  ann = await relaunch(t, ann, proxy.url)
  await ann.shows('roomList', [['pinned', 0, 0], ['dm~ann~cy', 1, 0], ['team', 0, 1], ['quiet', 0, 0]])
  assert.equal(await ann.do('badge'), 3)
})

scenario('details')('a room follows its members, pins, slow mode, freeze and the own mute, and its feed has events', async (t) => {
  const { node, bob, team } = await startTeam(t)
  const { seq } = await team.post('rules')
  const ann = await launch(t, node.url).enter('ann', 'team')
  await ann.do('openFeed', 'team')
  const state = { members: ['ann', 'bob'], pinned: [], slowMode: 0, isFrozen: false, isMuted: false }
  await ann.shows('details', state)
  for (const [call, params, change] of [
    ['room.invite', { user: 'cy' }, { members: ['ann', 'bob', 'cy'] }],
    ['mod.pin', { seq }, { pinned: [seq] }],
    ['mod.slow', { seconds: 5 }, { slowMode: 5 }],
    ['mod.freeze', {}, { isFrozen: true }],
    ['mod.mute', { user: 'ann' }, { isMuted: true }],
    ['mod.announce', { text: 'closed today' }, {}],
    ['mod.unmute', { user: 'ann' }, { isMuted: false }],
    ['mod.unfreeze', {}, { isFrozen: false }],
    ['mod.kick', { user: 'cy' }, { members: ['ann', 'bob'] }],
    ['mod.mute', { user: 'ann', seconds: 3 }, { isMuted: true }],
  ]) {
    await bob.call(call, { room: 'team', ...params })
    await ann.shows('details', Object.assign(state, change))
  }
  await ann.shows('details', { ...state, isMuted: false }) // No packet reports the end of a mute.
  const events = ['invited', 'pinned', 'slow', 'frozen', 'muted', 'announced closed today', 'unmuted', 'unfrozen', 'removed', 'muted']
  const wanted = ['*invited', 'rules', ...events.map((event) => `*${event}`)]
  await ann.shows('feedTexts', wanted)
  assert.deepEqual(await ann.do('texts'), ['rules'])
  const tablet = await launch(t, node.url).enter('ann', 'team')
  await tablet.do('openFeed', 'team')
  await tablet.shows('feedTexts', wanted)
})

scenario('profiles')('a user signs up and sets a picture, which another user can load', async (t) => {
  const node = await startNode(t, { set: ['auth.register=open'] })
  const mia = launch(t, node.url)
  await mia.do('signUp', 'mia')
  await mia.resume()
  await assert.rejects(launch(t, node.url).do('signUp', 'mia'), { code: 'conflict' })
  await assert.rejects(mia.do('setAvatar', saveFile('no picture')), { code: 'bad_payload' })
  await mia.do('setAvatar', saveFile(png(400, 400)))
  await mia.do('openDirect', 'ann')
  await mia.do('send', 'hello')
  const ann = await launch(t, node.url).enter('ann', 'dm~ann~mia')
  await ann.shows('rooms', 1, (rows) => rows.length)
  const picture = await fetch(await ann.do('peerAvatar', 'dm~ann~mia'))
  assert.match(picture.headers.get('content-type'), /^image\//)
})

scenario('guests')('a guest reads a public room with its count, cheers and deletions, and then logs in', async (t) => {
  const { node, bob } = await startTeam(t)
  const stage = await bob.create('stage', { kind: 'public' })
  await stage.open()
  const { seq } = await stage.post('spam')
  const guest = launch(t, node.url)
  await guest.do('logInAsGuest')
  await guest.resume()
  await guest.do('open', 'stage')
  await stage.post('hello')
  await guest.shows('texts', ['spam', 'hello'])
  await guest.shows('viewers', 2)
  await until(async () => stage.cheer('heart') && (await guest.do('cheers')).heart > 0)
  await bob.call('mod.delete', { room: 'stage', seq })
  await guest.shows('texts', [null, 'hello'])
  await guest.do('send', 'let me write')
  await guest.shows('refusals', ['guest_read_only'])
  await guest.do('open', 'team')
  await until(async () => await guest.do('error'))

  await guest.enter('ann', 'stage')
  const cheered = new Promise((resolve) => { stage.on('cheer', (counts) => { if (counts.star) resolve() }) })
  await guest.do('cheer', 'star')
  await cheered
})

scenario('guests')("a guest neither sends nor deletes a user's outbox", async (t) => {
  const { node, bob, team, texts } = await startTeam(t)
  await bob.create('stage', { kind: 'public' })
  const app = await launch(t, node.url).enter('ann', 'team')
  await app.do('pause')
  await app.do('send', 'waited')
  await app.do('logInAsGuest')
  await app.resume()
  await app.do('open', 'stage')
  await app.shows('isCurrent', true)
  assert.deepEqual([await app.do('unsent'), texts()], [0, []])
  await app.enter('ann', 'team')
  await shows(texts, ['waited'], team)
})

scenario('stableRows')('a new message or an edit leaves all other messages equal', async (t) => {
  const { node, bob } = await startTeam(t)
  const trio = await bob.create('trio', { kind: 'private', members: ['ann', 'cat'] })
  await trio.open()
  for (const text of ['one', 'two', 'three']) await trio.post(text)
  const ann = await launch(t, node.url).enter('ann', 'trio')
  await ann.shows('texts', ['one', 'two', 'three'])
  await shows(() => ann.do('receipts', 'one'), [[], ['cat']]) // They follow the page, and are part of a message in JavaScript.
  await ann.do('changedTexts')
  await trio.post('four')
  await ann.shows('texts', ['one', 'two', 'three', 'four'])
  trio.edit(trio.messages[1], { text: '2' })
  await ann.shows('texts', ['one', '2', 'three', 'four'])
  assert.deepEqual(await ann.do('changedTexts'), ['2', 'four'])
})
