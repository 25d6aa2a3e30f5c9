// Measures what a user of the chat page waits for on a slow link. It asserts nothing.
// usage: node web/test/waits.mjs [--trace] [--rows visit,writer,reader] BINARY...
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { connect, logIn, register } from '@madang/chat'
import { launchWithProfile } from './browser.mjs'
import { numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { until } from './until.mjs'

const link = { rtt: 400, kbit: 400 }
const typingTime = 2500
const readingTime = 8000 // between a visit and the next step
const longest = 480_000
const password = 'a long password'
const { values: options, positionals: binaries } = parseArgs({
  options: { trace: { type: 'boolean' }, rows: { type: 'string', default: 'visit,writer,reader' } }, allowPositionals: true,
})

const seconds = (ms) => `${(ms / 1000).toFixed(2)} s`

// shownAt waits for an element with a text, and returns the time since the page began to load.
async function shownAt(page, selector, text = '', timeout = longest) {
  const find = ([selector, text]) => [...document.querySelectorAll(selector)].some((found) => found.textContent.includes(text)) && window.performance.now()
  return (await page.waitForFunction(find, [selector, text], { timeout })).jsonValue()
}

const messageAt = (page, text, timeout) => shownAt(page, 'article .text', text, timeout)

function trace(context, page) {
  const begin = Date.now()
  const note = (text) => { console.error(`${String(Date.now() - begin).padStart(7)} ms  ${text}`) }
  const nameOf = (request) => `${request.serviceWorker() ? 'worker: ' : ''}${request.method()} ${new URL(request.url()).pathname}`
  const topicsOf = ({ payload }) => `${payload.length} bytes ${String(payload).match(/chat\/[\w/#+]+/g)?.slice(0, 4).join(' ') ?? ''}`
  context.on('request', (request) => { note(`> ${nameOf(request)}`) })
  context.on('requestfinished', (request) => { note(`< ${nameOf(request)}`) })
  page.on('websocket', (socket) => {
    note('> WebSocket')
    socket.on('framesent', (frame) => { note(`> ${topicsOf(frame)}`) }).on('framereceived', (frame) => { note(`< ${topicsOf(frame)}`) })
  })
}

// prepare starts a node behind a relay. Bob is connected to it directly, and has written 60 messages to Ann.
async function prepare(t, binary) {
  const target = {}
  const proxy = await startProxy(t, target, link)
  const advertised = `listeners.web.advertise=${new URL(proxy.url).host}` // or the page would find a way around the relay
  const node = await start({ binary, dev: false, set: ['auth.register=open', 'listeners.web.pages=true', 'limits.messages_per_second=0', advertised] })
  t.after(() => node.stop())
  target.url = node.url
  const [ann, bob] = await Promise.all(['ann', 'bob'].map(async (user) => {
    await register(node.url, { user, password })
    const chat = connect({ url: node.url, login: () => logIn(node.url, user, password) })
    t.after(() => chat.close())
    return chat
  }))
  const room = await bob.create('team', { kind: 'private', members: ['ann'] })
  await room.open()
  const say = async (...texts) => {
    for (const text of texts) room.send(text)
    await until(() => room.messages.every(({ status }) => status === 'sent'), room)
  }
  await say(...numbered(60))
  await ann.call('read', { room: 'team', seq: room.messages.at(-1).seq })
  await ann.close()

  const profile = await mkdtemp(join(tmpdir(), 'madang-profile-'))
  let context
  t.after(async () => {
    await context?.close()
    await rm(profile, { recursive: true, force: true })
  })
  const leave = async () => { await context?.close() }
  // visit starts the browser anew, so that only its profile is left of the last visit.
  const visit = async () => {
    await leave()
    context = await launchWithProfile(profile, { viewport: { width: 1100, height: 760 }, locale: 'en' })
    const page = context.pages()[0]
    await pause(2000) // the browser's own start does not count
    if (options.trace) trace(context, page)
    await page.goto(`${proxy.url}/chat/#team`, { waitUntil: 'commit' })
    return page
  }
  return { proxy, room, say, visit, leave }
}

async function measure(t, binary, print) {
  const rows = options.rows.split(',')
  const { proxy, room, say, visit, leave } = await prepare(t, binary)
  let page = await visit()
  const formAt = await shownAt(page, 'input[name=password]')
  const typed = pause(typingTime)
  await page.locator('input[name=user]').fill('ann')
  await page.locator('input[name=password]').fill(password)
  await typed
  const loginAt = await page.evaluate(() => {
    document.querySelector('form').requestSubmit()
    return window.performance.now()
  })
  const loading = await messageAt(page, 'number 60') - loginAt
  print('first visit: until the login form shows + from logging in until the messages show', `${seconds(formAt)} + ${seconds(loading)} = ${seconds(formAt + loading)}`)
  await pause(readingTime)

  if (rows.includes('visit')) {
    await leave()
    await say('while you were away')
    page = await visit()
    print('a user returns: until the known messages show', seconds(await messageAt(page, 'number 60')))
    print('until the new message shows', seconds(await messageAt(page, 'while you were away')))
    await pause(readingTime)
    proxy.switchOff()
    const isShown = await page.reload().then(() => messageAt(page, 'while you were away', 10_000)).then(() => true, () => false)
    print('a reload without a network', isShown ? 'the saved rooms' : 'no chat')
    proxy.switchOn()
    page = await visit()
    await say('welcome back')
    await messageAt(page, 'welcome back')
    await pause(readingTime)
  }
  if (rows.includes('writer')) {
    await page.locator('textarea').fill('into the dark')
    proxy.cut()
    const begin = Date.now()
    await page.locator('textarea').press('Enter')
    await until(() => room.messages.at(-1).data.text === 'into the dark', room, longest)
    print('the connection dies in silence: a writer’s message is stored after', seconds(Date.now() - begin))
    await pause(readingTime)
  }
  if (rows.includes('reader')) {
    await say('the last sign of life')
    await messageAt(page, 'the last sign of life')
    await pause(2000) // the read mark has been answered
    proxy.cut()
    const begin = Date.now()
    await say('are you there?')
    await messageAt(page, 'are you there?')
    print('a reader gets the next message after', seconds(Date.now() - begin))
  }
}

const table = new Map()
for (const binary of binaries) {
  const endings = []
  try {
    await measure({ after: (end) => endings.unshift(end) }, binary, (row, figure) => {
      console.error(`${basename(binary)}: ${row}: ${figure}`)
      table.set(row, [...table.get(row) ?? [], figure])
    })
  } finally {
    for (const end of endings) await end()
  }
}
const printRow = (cells) => { console.log(`| ${cells.join(' | ')} |`) }
printRow([`round trip of ${link.rtt} ms, ${link.kbit} kbit/s`, ...binaries.map((binary) => basename(binary))])
printRow(['---', ...binaries.map(() => '---')])
for (const [row, figures] of table) printRow([row, ...figures])
