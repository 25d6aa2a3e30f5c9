// The live layout in Chromium, behind nginx with the configuration of docs/build/cdn.md, in front of three nodes.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { request } from '@madang/chat'
import { startSite } from '../live.mjs'
import { freePort } from '../madang.mjs'
import { bubble, button, checkAccess, textsOf } from '../people.mjs'
import { shows, until } from '../until.mjs'

let site, dir, nginx, cdn

async function startNginx() {
  nginx = spawn('/usr/sbin/nginx', ['-p', dir, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' })
  await until(() => fetch(`${cdn}/api/v1/health`).then(({ ok }) => ok, () => false))
}

async function stopNginx() {
  if (nginx?.kill()) await once(nginx, 'exit')
}

before(async () => {
  dir = await mkdtemp(join(tmpdir(), 'madang-cdn-'))
  const address = `127.0.0.1:${await freePort()}`
  cdn = `http://${address}`
  site = await startSite(['listeners.web.trusted_proxies=127.0.0.1', `listeners.web.advertise=${address}`], 3)
  const manual = await readFile(new URL('../../../docs/build/cdn.md', import.meta.url), 'utf8')
  const config = /```nginx\n([^`]+)/.exec(manual)[1]
    .replace(/10\.0\.0\.(\d):8080/g, (_, i) => new URL(site.nodes[i - 1].url).host)
    .replace('443 ssl http2', address).replace(/ssl_certificate.*/g, '').replaceAll('/var/cache/nginx-madang', join(dir, 'cache'))
    .replace('/var/log/nginx/madang.log', 'access.log')
  const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')
  await writeFile(join(dir, 'nginx.conf'), `daemon off; user root; pid nginx.pid; error_log stderr crit; events {} http { access_log access.log; ${temporary} ${config} }`)
  await startNginx()
})
afterEach(() => site.closePages())
after(async () => {
  await stopNginx()
  await Promise.all([site?.stop(), rm(dir, { recursive: true, force: true })])
  assert.deepEqual(site.faults, [])
})

const field = (page) => page.getByRole('textbox', { name: 'Write a message' })
const act = (user, room, path, body) => request(cdn, `/api/v1/rooms/${room}/${path}`, { token: site.tokenOf(user), body })

async function say(page, text) {
  await field(page).fill(text)
  await field(page).press('Enter')
}

async function nodeReads() {
  const counts = await Promise.all(site.nodes.map(async ({ ops }) => /^madang_cdn_reads_total (\d+)/m.exec(await (await fetch(`${ops}/metrics`)).text())[1]))
  return counts.reduce((sum, count) => sum + Number(count), 0)
}

// story lets a guest read and log in, write, be muted, and see a ban. interrupt runs while the page is open.
async function story(interrupt) {
  const room = await site.openRoom()
  await act('eve', room, 'messages', { data: 'early spam' })
  const seen = { sockets: 0, origins: new Set() }
  const prepare = (page) => page.on('websocket', () => seen.sockets++).on('request', (sent) => seen.origins.add(new URL(sent.url()).host))
  const page = await site.watch(room, { cdn, url: site.node.url, prepare })
  await bubble(page, 'early spam').waitFor()
  await interrupt(page, room)

  await until(() => act('eve', room, 'messages', { cid: 'late', data: 'late spam' }).catch(() => false))
  await bubble(page, 'late spam').waitFor()
  await page.evaluate((token) => document.addEventListener('madang-login', ({ target }) => target.setAttribute('token', token)), site.tokenOf('ann@example.com'))
  await button(page, 'Log in to chat').click()
  await page.mouse.move(200, 20)
  await say(page, 'hello')
  await bubble(page, 'hello').waitFor()
  await act('mod', room, 'mute', { user: 'ann@example.com', seconds: 3600 })
  await say(page, 'again')
  await page.locator('.live-entry').getByText('You’re muted.').waitFor()
  await act('mod', room, 'ban', { user: 'eve', delete_messages: 600 })
  await shows(() => textsOf(page), ['hello'])
  assert.deepEqual([seen.sockets, [...seen.origins].filter((host) => !host.startsWith('localhost'))], [0, [new URL(cdn).host]])
  return { page, room }
}

test('a guest reads, logs in, writes, is muted and unmuted, and sees a ban', async () => {
  const { page, room } = await story((page) => checkAccess(page, 'guest'))
  await act('mod', room, 'unmute', { user: 'ann@example.com' })
  await field(page).press('Enter')
  await shows(() => textsOf(page), ['hello', 'again'])
})

test('the log has no link of a file', async () => {
  await fetch(`${cdn}/api/v1/rooms/r/files/logged?link=sesame`)
  const log = () => readFile(join(dir, 'access.log'), 'utf8')
  await until(async () => (await log()).includes('/files/logged'))
  assert.doesNotMatch(await log(), /sesame/)
})

test('the same after a hidden tab has missed a deletion', () => story(async (page, room) => {
  const setHidden = (hidden) => page.evaluate((value) => {
    Object.defineProperty(document, 'hidden', { value, configurable: true })
    document.dispatchEvent(new window.Event('visibilitychange'))
  }, hidden)
  const { seq } = await act('bob', room, 'messages', { data: 'doomed' })
  await bubble(page, 'doomed').waitFor()
  await setHidden(true)
  await page.waitForResponse(/recent$/)
  await page.route(/recent/, (route) => route.abort()) // as a phone that has frozen the tab
  const deletion = await act('bob', room, 'messages', { type: 'delete', target: seq, data: {} })
  await until(async () => (await request(cdn, `/api/v1/rooms/${room}/recent`)).after >= deletion.seq)
  assert.deepEqual(await textsOf(page), ['early spam', 'doomed'])
  await page.unrouteAll()
  await setHidden(false)
  await shows(() => textsOf(page), ['early spam'])
}))

test('the same after nginx has restarted', () => story(async (page) => {
  await stopNginx()
  await page.getByText('Connecting…').waitFor()
  assert.deepEqual(await textsOf(page), ['early spam'])
  await startNginx()
}))

test('a moderator connects, counts the viewers of the CDN, and bans from a message', async () => {
  const room = await site.openRoom()
  await act('eve', room, 'messages', { data: 'spam' })
  const [page, guest] = [await site.watch(room, { cdn, user: 'mod' }), await site.watch(room, { cdn })]
  await button(page, 'Moderator tools').waitFor()
  await page.getByRole('img', { name: 'Watching: 2' }).waitFor()
  await bubble(page, 'spam').click()
  await button(page.locator('.popup'), 'Ban').click()
  await button(page.locator('dialog'), 'Ban').click()
  await guest.getByText('No messages yet.').waitFor()
})

// send makes a request that fetch would refuse or normalise.
async function send(line, ...headers) {
  const socket = connect(new URL(cdn).port, '127.0.0.1')
  socket.write([`${line} HTTP/1.1`, 'Host: chat.example.com', 'Connection: close', ...headers, '', ''].join('\r\n'))
  return Buffer.concat(await socket.toArray()).toString()
}

test('no request puts private text into the cache, blanks it, or gets around it', async () => {
  const room = await site.openRoom()
  await site.service.call('room.put', { room: 'staff', kind: 'private', members: [{ user: 'mod' }] })
  await act('mod', 'staff', 'messages', { data: 'secret' })
  await act('mod', room, 'messages', { data: 'public' })
  const path = `/api/v1/rooms/${room}/recent/first`
  const token = `Authorization: Bearer ${site.tokenOf('mod')}`
  const [began, reads] = [Date.now(), await nodeReads()]
  for (let i = 0; Date.now() - began < 4000; i++) {
    await send(`GET ${path}?_method=DELETE&${i}`, 'Authorization: nonsense', 'X-HTTP-Method-Override: PUT', `Accept-Encoding: x${i}`)
    await send(`HEAD ${path}`, 'Range: bytes=0-1', 'If-None-Match: *', 'Cache-Control: no-cache', `Cookie: ${'x'.repeat(7000)}`)
    await send(`GET /api/v1/rooms/staff%2F..%2F${room}/recent/first`, token, 'Origin: https://other.example')
    await send(`POST ${path}`, 'Content-Length: 0')
    assert.match(await send(`GET ${path}`), /^HTTP\/1.1 200.*"text":"public"/s)
  }
  const perSecond = (await nodeReads() - reads) / (Date.now() - began) * 1000
  assert.ok(perSecond <= 3, `${perSecond} reads a second have reached the nodes`)
  for (const headers of [[token], []]) assert.match(await send('GET /api/v1/rooms/staff/recent/first', ...headers), /^HTTP\/1.1 404.*Guests cannot read/s)
  assert.match(await send('GET /api/v1/rooms/staff/messages', token), /secret/)
  assert.doesNotMatch(await send('GET /api/v1/rooms/staff/messages'), /secret/)
})

test('a room that is closed to guests leaves nginx within 4 s, and the screen', async () => {
  const room = await site.openRoom()
  await act('ann', room, 'messages', { data: 'hello' })
  const page = await site.watch(room, { cdn })
  await bubble(page, 'hello').waitFor()
  const statuses = () => Promise.all(['recent', 'recent', 'recent/first', 'recent/first'].map(async (end) => (await fetch(`${cdn}/api/v1/rooms/${room}/${end}`)).status))
  await statuses()
  await site.service.call('room.put', { room, kind: 'public', guest: 'none' })
  const closedAt = Date.now()
  await until(async () => {
    const isLate = Date.now() - closedAt > 4000
    const isGone = (await statuses()).every((status) => status === 404)
    assert.ok(isGone || !isLate, 'nginx still serves the room')
    return isGone
  })
  await shows(() => textsOf(page), [])
})

test('the story also holds when the leader of three nodes is killed', () => story(async () => {
  for (const node of site.nodes) {
    if (/^madang_raft_leader 1/m.test(await (await fetch(`${node.ops}/metrics`)).text())) return node.kill()
  }
  assert.fail('no node leads')
}))

test('a new visitor gets the chat after a quiet time in which the nodes went down', async () => {
  const room = await site.openRoom()
  await act('eve', room, 'messages', { data: 'hello' })
  await stopNginx()
  const path = join(dir, 'nginx.conf')
  await writeFile(path, (await readFile(path, 'utf8')).replace(/(inactive=|valid 200 )1m/g, '$11s')) // A minute passes in a second.
  await Promise.all(['cache', 'cache-lib'].map((name) => rm(join(dir, name), { recursive: true, force: true })))
  await startNginx()
  await bubble(await site.watch(room, { cdn }), 'hello').waitFor()
  await site.closePages()
  await Promise.all(site.nodes.map((node) => node.kill()))
  await until(async () => (await readdir(join(dir, 'cache'))).length === 0)

  const page = await site.watch(room, { cdn })
  await page.getByText('Connecting…').waitFor()
  await Promise.all(site.nodes.map((node) => node.run()))
  await bubble(page, 'hello').waitFor()
})
