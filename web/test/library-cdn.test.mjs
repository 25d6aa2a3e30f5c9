// openCdn of @madang/chat/live against a node. A wrapper of fetch stands in for a cache that is slow, old or down.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { after, before, describe, test } from 'node:test'
import { logIn } from '@madang/chat'
import { openCdn } from '@madang/chat/live'
import { fillRoom, numbered, openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { shows, until } from './until.mjs'

let node
let rooms = 0
const caches = new Map() // by room
const logged = []
const { fetch: realFetch, Response } = globalThis
before(async () => {
  node = await start({ set: ['limits.messages_per_second=0', 'limits.address_messages_per_second=0'] })
  globalThis.fetch = (url, init) => caches.get(/\/rooms\/([^/]+)/.exec(url)?.[1])?.(url, init) ?? realFetch(url, init)
  console.error = console.warn = (text) => logged.push(text)
})
after(() => node?.stop())

// stage returns a new public room as its owner has it, and the requests of its viewers.
async function stage(t, host = 'host') {
  const room = await (await openChat(t, node, host)).create(`stage-${++rooms}`, { kind: 'public' })
  const cache = { requests: [], respond: undefined }
  caches.set(room.id, (url, init) => {
    cache.requests.push(`${init?.method ?? 'GET'} ${url.split(room.id)[1].replace(/\d+$/, 'N')}`)
    return cache.respond?.(url, init)
  })
  return { room, cache }
}

async function watch(t, { id }, user) {
  const viewer = openCdn({ cdn: node.url, room: id, login: user && (() => logIn(node.url, user, '')) })
  t.after(() => viewer.close())
  await until(() => viewer.feed.status === 'ready' && viewer.me.id !== '', viewer)
  return viewer
}

const reads = ({ requests }) => requests.filter((line) => line === 'GET /recent').length

async function afterPolls(cache, count) {
  const before = reads(cache)
  await until(() => reads(cache) > before + count)
}

describe('a viewer behind a CDN', { concurrency: true }, () => {
  test('follows messages, edits, deletions, the pin and the settings', async (t) => {
    const { room, cache } = await stage(t)
    const [first, second] = [await room.post('first'), await room.post('second')]
    const viewer = await watch(t, room)
    assert.deepEqual(texts(viewer.feed), ['first', 'second'])
    await room.post('third')
    room.edit(first, { text: 'edited' })
    room.delete(second)
    await room.moderation.pin(first.seq, true)
    await room.moderation.setSlowMode(5)
    await shows(() => [texts(viewer.feed), viewer.pinned, viewer.slowMode], [['edited', 'third'], [first.seq], 5], viewer)
    await shows(async () => (await viewer.feed.message(first.seq)).data.text, 'edited', viewer)
    room.delete(first)
    await shows(() => [texts(viewer.feed), viewer.pinned], [['third'], []], viewer)
    assert.deepEqual(cache.requests.filter((line) => !/recent|viewers/.test(line)), [])
  })

  test('ignores an older response, which would bring a deleted message back', async (t) => {
    const { room, cache } = await stage(t)
    const doomed = await room.post('doomed')
    const viewer = await watch(t, room)
    const old = await (await realFetch(`${node.url}/api/v1/rooms/${room.id}/recent`)).text()
    room.delete(doomed)
    await room.moderation.freeze(true)
    await shows(() => [texts(viewer.feed), viewer.frozen], [[], true], viewer)
    cache.respond = () => Promise.resolve(new Response(old))
    await afterPolls(cache, 1)
    assert.deepEqual([texts(viewer.feed), viewer.frozen], [[], true])
  })

  test('keeps its rows through an outage, and drops held ones after deletions that it has missed', async (t) => {
    const { room, cache } = await stage(t)
    await room.post('stays')
    await fillRoom(node, 'eve', room.id, ['spam'])
    const viewer = await watch(t, room)
    viewer.feed.hold(true)
    cache.respond = () => Promise.resolve(new Response('Bad Gateway', { status: 502 }))
    await until(() => viewer.status === 'offline', viewer)
    await fillRoom(node, 'eve', room.id, numbered(300))
    await room.moderation.ban('eve', { deleteMessages: 600 })
    assert.deepEqual(texts(viewer.feed), ['stays', 'spam'])
    cache.respond = undefined
    await shows(() => [texts(viewer.feed), viewer.feed.isHeld, viewer.status], [['stays'], false, 'online'], viewer)
  })

  const outages = {
    'a stale copy': (old) => new Response(old),
    'a stale refusal': () => Response.json({ code: 'not_found', title: 'Not found', status: 404 }, { status: 404, headers: { Age: '60' } }),
    'an error page': () => new Response('<h1>Access denied</h1>', { status: 403 }),
    'an error in JSON': () => Response.json({ code: 'NoSuchOrigin' }, { status: 404 }),
    'a maintenance page': () => new Response('<h1>Back soon</h1>'),
  }
  for (const [name, respond] of Object.entries(outages)) {
    test(`is offline and keeps its rows while the CDN serves ${name}`, async (t) => {
      const { room, cache } = await stage(t)
      const response = await realFetch(`${node.url}/api/v1/rooms/${room.id}/recent`)
      assert.match(response.headers.get('Cache-Control'), /stale-if-error=0/)
      assert.match(response.headers.get('Access-Control-Expose-Headers'), /\bAge\b/)
      const old = await response.text()
      await room.post('stays')
      const viewer = await watch(t, room)
      await shows(() => texts(viewer.feed), ['stays'], viewer)
      await afterPolls(cache, 1)
      cache.respond = () => Promise.resolve(respond(old))
      await until(() => viewer.status === 'offline', viewer)
      await afterPolls(cache, 1)
      assert.deepEqual([texts(viewer.feed), viewer.status], [['stays'], 'offline'])
      cache.respond = undefined
      await room.post('later')
      await shows(() => [texts(viewer.feed), viewer.status], [['stays', 'later'], 'online'], viewer, 60_000)
    })
  }

  test('shows a first page that is older than a burst of deletions, until the next one comes', async (t) => {
    const { room, cache } = await stage(t)
    await room.post('stays')
    const viewer = await watch(t, room)
    const old = await (await realFetch(`${node.url}/api/v1/rooms/${room.id}/recent/first`)).text()
    cache.respond = () => Promise.resolve(new Response('Bad Gateway', { status: 502 }))
    await fillRoom(node, 'eve', room.id, numbered(300))
    await room.moderation.ban('eve', { deleteMessages: 600 })
    await room.post('later')
    cache.respond = (url) => url.endsWith('/first') ? Promise.resolve(new Response(old)) : undefined
    await afterPolls(cache, 1)
    assert.deepEqual([texts(viewer.feed), viewer.feed.status], [['stays'], 'ready'])
    cache.respond = undefined
    await shows(() => texts(viewer.feed), ['stays', 'later'], viewer)
  })

  test('drops the text of an erased user, and all rows of a room that is no longer public', async (t) => {
    const { room } = await stage(t)
    await room.post('stays')
    await fillRoom(node, 'zoe', room.id, ['erased'])
    const viewer = await watch(t, room)
    assert.deepEqual(texts(viewer.feed), ['stays', 'erased'])
    await (await openChat(t, node, 'admin')).call('user.delete', { user: 'zoe', mode: 'erase' })
    await shows(() => texts(viewer.feed), ['stays'], viewer)
    await room.update({ kind: 'private' })
    await shows(() => [texts(viewer.feed), viewer.feed.problem?.code], [[], 'not_found'], viewer)
    await room.update({ kind: 'public' })
    await shows(() => [texts(viewer.feed), viewer.feed.problem], [['stays'], undefined], viewer)
  })

  test('shows its own message at once, and stores it once if the response was lost', async (t) => {
    const { room, cache } = await stage(t)
    const viewer = await watch(t, room, 'ann@example.com')
    cache.respond = (url, init) => url.endsWith('/messages') ? realFetch(url, init).then(() => Promise.reject(new TypeError('lost'))) : undefined
    await assert.rejects(viewer.feed.post('hello'), { code: 'offline' })
    const limited = JSON.stringify({ code: 'rate_limited', title: 'Slow down.', retry_after: 1 })
    cache.respond = (url) => url.endsWith('/messages') ? Promise.resolve(new Response(limited, { status: 429 })) : undefined
    await assert.rejects(viewer.feed.post('hello'), { code: 'rate_limited' })
    await afterPolls(cache, 1)
    assert.equal(cache.requests.filter((line) => line === 'POST /messages').length, 2)
    cache.respond = undefined
    await viewer.feed.post('hello')
    await viewer.feed.post('hello')
    assert.deepEqual(viewer.feed.messages.map(({ from, data }) => `${from.id}: ${data.text}`), Array(2).fill('ann@example.com: hello'))
    await viewer.delete(viewer.feed.messages[0])
    await shows(() => texts(viewer.feed), ['hello'], viewer.feed)
    await Promise.all([viewer.feed.post('lol'), viewer.feed.post('lol')])
    assert.deepEqual(texts(viewer.feed), ['hello', 'lol', 'lol'])
  })

  test('learns of a mute and a ban from a refusal, and of their end by itself', async (t) => {
    const { room } = await stage(t)
    const [muted, banned] = [await watch(t, room, 'bob'), await watch(t, room, 'cat')]
    await room.moderation.mute('bob')
    await room.moderation.ban('cat')
    await assert.rejects(muted.feed.post('hello'), { code: 'muted' })
    await assert.rejects(banned.feed.post('hello'), { code: 'banned' })
    assert.deepEqual([muted.muted, banned.banned], [true, true])
    await room.moderation.unmute('bob')
    await room.moderation.unban('cat')
    await shows(() => [muted.muted, banned.banned], [false, false], muted)
  })

  test('asks for its role only if it may be on the staff', async (t) => {
    const { room, cache } = await stage(t, 'auth0|64f1c2')
    const viewer = await watch(t, room, 'dan')
    await afterPolls(cache, 1)
    assert.equal(cache.requests.includes('GET '), false)
    viewer.setLogin(() => logIn(node.url, 'auth0|64f1c2', ''))
    await until(() => viewer.isStaff, viewer)
    viewer.setLogin(undefined)
    await shows(() => [viewer.isStaff, viewer.me.id], [false, 'guest~'], viewer)
  })

  test('renews a refused token, but sends nothing as another user', async (t) => {
    const { room } = await stage(t)
    const expired = { user: 'fay', token: 'expired', expires_at: 0 }
    for (const [next, isSent] of [['fay', true], ['gus', false]]) {
      const logins = [expired, await logIn(node.url, next, '')]
      const viewer = openCdn({ cdn: node.url, room: room.id, login: async () => logins.shift() })
      t.after(() => viewer.close())
      await until(() => viewer.me.id === 'fay', viewer)
      assert.equal(await viewer.feed.post(`for ${next}`).then(() => true, () => false), isSent)
      assert.equal(viewer.me.id, next)
    }
    await shows(async () => texts((await watch(t, room)).feed), ['for fay'])
  })

  test('sends nothing with a token of another user, although the page still names the first', async (t) => {
    const { room } = await stage(t)
    const expired = `e30.${Buffer.from('{"sub":"ivy"}').toString('base64url')}.x`
    const { token } = await logIn(node.url, 'jon', '')
    const logins = [{ user: 'ivy', token: expired }, { user: 'ivy', token }]
    const viewer = openCdn({ cdn: node.url, room: room.id, login: async () => logins.shift() })
    t.after(() => viewer.close())
    await until(() => viewer.me.id === 'ivy', viewer)
    await assert.rejects(viewer.feed.post('from ivy'), { code: 'closed' })
    assert.equal(viewer.me.id, 'jon')
  })

  test('goes on as a guest if the node refuses a token that names no user', async (t) => {
    const { room } = await stage(t)
    const viewer = openCdn({ cdn: node.url, room: room.id, login: async () => ({ token: 'expired' }) })
    t.after(() => viewer.close())
    await shows(() => viewer.me.id, 'guest~', viewer)
  })

  test('is counted, cheers, and warns that nothing caches', async (t) => {
    const { room } = await stage(t)
    const viewers = [await watch(t, room, 'hal'), await watch(t, room), await watch(t, room)]
    await shows(() => viewers[1].viewers, 3, viewers[1], 60_000)
    const cheers = []
    viewers[1].on('cheer', (counts) => cheers.push(counts))
    viewers[0].cheer('heart')
    await shows(() => cheers, [{ heart: 1 }], viewers[1])
    assert.ok(logged.some((text) => text.includes(`${room.id}/recent does not seem to be cached`)), String(logged))
  })

  test('names the cause of a wrong address', async (t) => {
    const site = createServer((_, response) => response.end('<!doctype html>')).listen(0, '127.0.0.1')
    await once(site, 'listening')
    const cdn = `http://127.0.0.1:${site.address().port}`
    const problemOf = async (address) => {
      const viewer = openCdn({ cdn: address, room: 'lobby' })
      await until(() => viewer.feed.problem, viewer)
      viewer.close()
      assert.ok(logged.includes(viewer.feed.problem.title))
      return viewer.feed.problem.title
    }
    t.after(() => site.close())
    assert.match(await problemOf(cdn), /has responded with 200, but not as a Madang node/)
    assert.match(await problemOf(`${node.url}/api`), /There is nothing at \/api\/api\/v1/)
    site.close().closeAllConnections()
    assert.match(await problemOf(cdn), /cannot be read. Check the address in cdn/)
  })
})
