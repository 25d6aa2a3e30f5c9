// <madang-chat> in a page of another origin that has a strict content policy.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { once } from 'node:events'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, afterEach, before, test } from 'node:test'
import { connect, logIn } from '@madang/chat'
import { SignJWT } from 'jose'
import { launch, launchWithProfile } from './browser.mjs'
import { storedText, untilDeleted, untilStored } from './browser-storage.mjs'
import { fillRoom, numbered } from './chats.mjs'
import { fileOf, png } from './files.mjs'
import { forPages, start, startProduction } from './madang.mjs'
import { bubble, button, elsewhere, say } from './people.mjs'
import { shows, until } from './until.mjs'

const guide = await readFile(new URL('../../docs/build/element.md', import.meta.url), 'utf8')
const twoLines = /```html\n(<script[^\n]*element\.js.*?)```/s.exec(guide)[1]
const policy = /```text\nContent-Security-Policy: (.*)\n/.exec(guide)[1]
const faults = []

let node, browser, site, body, sitePolicy
const withNode = (text) => text.replaceAll('127.0.0.1:8080', new URL(node.url).host)

before(async () => {
  [node, browser] = await Promise.all([start({ set: ['limits.messages_per_second=0'] }), launch()])
  site = createServer((_, answer) => {
    answer.setHeader('Content-Type', 'text/html; charset=utf-8')
    answer.setHeader('Content-Security-Policy', `default-src 'none'; require-trusted-types-for 'script'; ${sitePolicy}`)
    answer.end(`<!doctype html><html lang="de"><title>Host</title><input id="own"><p id="plain">host</p>${body}`)
  }).listen(0, '127.0.0.1')
  await once(site, 'listening')
})
afterEach(() => Promise.all(browser.contexts().map((context) => context.close())))
after(async () => {
  await browser?.close()
  site?.close()
  await node?.stop()
  assert.deepEqual(faults, [])
})

// host opens a page with the guide's script tag and the given elements. page.sockets has its open connections.
// The page's content policy also allows the node other.
async function host(elements, other, profile) {
  const withOther = other ? policy.replace(/(\w+:\/\/)127\.0\.0\.1:8080/g, `$& $1${new URL(other.url).host}`) : policy
  sitePolicy = withNode(withOther)
  body = withNode(elements === undefined ? twoLines : twoLines.split('\n')[0] + elements)
  const page = await (profile ?? await browser.newContext({ viewport: { width: 1100, height: 760 }, locale: 'en' })).newPage()
  page.setDefaultTimeout(30_000)
  page.sockets = new Set()
  page.on('websocket', (socket) => page.sockets.add(socket.on('close', () => page.sockets.delete(socket))))
  page.on('pageerror', (error) => faults.push(String(error)))
  page.on('console', (message) => { if (/Content Security Policy|Trusted/.test(message.text())) faults.push(message.text()) })
  await page.goto(`http://127.0.0.1:${site.address().port}/#own-hash`)
  return page
}

const tokenOf = async (user) => (await logIn(node.url, user, 'x')).token
const setAttribute = (element, name, value) => element.evaluate((e, pair) => e.setAttribute(...pair), [name, value])
const setStyle = (element, css) => element.evaluate((e, text) => { e.style.cssText = text }, css)

const assertInside = (inner, outer) => shows(async () => {
  const [a, b] = [await inner.boundingBox(), await outer.boundingBox()]
  return a && a.x >= b.x && a.y >= b.y && a.x + a.width <= b.x + b.width && a.y + a.height <= b.y + b.height || [a, b]
}, true)

test('two lines give a login with a password on a node without --dev', async (t) => {
  const own = await startProduction({ users: { ann: 'correct horse', bob: 'x' }, set: forPages })
  t.after(() => own.stop())
  const direct = (await elsewhere(t, own.url, 'bob')).direct('ann')
  await direct.post('psst')
  await direct.open()
  const page = await host(`<madang-chat url="${own.url}"></madang-chat>`, own)
  await page.getByLabel('User name').fill('ann')
  await page.getByLabel('Password', { exact: true }).fill('correct horse')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: /bob/ }).click()
  await say(page, 'hello')
  await shows(() => direct.messages.map(({ data }) => data.text), ['psst', 'hello'], direct)
})

test('two lines give the whole chat, and leave the host page alone', async (t) => {
  const page = await host()
  const chat = page.locator('madang-chat')
  await chat.getByRole('textbox').waitFor()
  assert.equal(await page.evaluate(() => document.activeElement.tagName), 'BODY', 'the form takes no focus')
  await chat.getByRole('textbox').fill('Ann')
  await page.keyboard.press('Enter')
  await chat.locator('textarea:focus').waitFor()
  await say(page, 'hello')

  await page.evaluate(() => document.addEventListener('madang-unread', ({ detail }) => { window.counts = detail }))
  ;(await elsewhere(t, node.url, 'bob')).direct('ann').send('psst')
  await page.waitForFunction(() => window.counts?.unread === 1)
  await shows(() => page.evaluate(() => window.counts), { badge: 1, unread: 1, rooms: { 'dm~ann~bob': 1 } })
  assert.equal(await page.title(), 'Host')
  await chat.locator('.room-row', { hasText: 'psst' }).click()
  await page.waitForFunction(() => window.counts.unread === 0)

  await page.locator('#plain').click()
  await page.keyboard.type('abc')
  assert.equal(await chat.locator('textarea').inputValue(), '')
  await bubble(page, 'psst').click()
  await page.keyboard.type('xyz')
  await shows(() => chat.locator('textarea').inputValue(), 'xyz')
  const hostState = () => [window.location.hash, document.documentElement.lang, document.styleSheets.length + document.adoptedStyleSheets.length]
  assert.deepEqual(await page.evaluate(hostState), ['#own-hash', 'de', 0])

  await chat.getByRole('button', { name: 'New chat' }).click()
  await chat.getByRole('button', { name: 'New group' }).click()
  await chat.locator('dialog').waitFor()
  await assertInside(chat.locator('dialog'), chat)
  await page.locator('#own').click() // a dialog does not block the host
  await chat.getByLabel('Group name').press('Escape')
  await chat.locator('[aria-label="New chat"]:focus').waitFor()

  await setStyle(chat, 'width: 300px; height: 260px; margin-left: 200px; --madang-own: rgb(1, 2, 3)')
  await chat.locator('.rooms').waitFor({ state: 'hidden' })
  await say(page, 'narrow')
  assert.equal(await chat.locator('.row-own .bubble').evaluate((e) => window.getComputedStyle(e).backgroundColor), 'rgb(1, 2, 3)')
  await chat.getByRole('button', { name: 'Emoji' }).click()
  await assertInside(chat.locator('.popup'), chat)
})

test('the element keeps the focus after a removal, but never takes it back from its page', async (t) => {
  const room = await (await elsewhere(t, node.url, 'owner')).create('focus', { kind: 'private', members: ['reader', 'm1', 'm2', 'm3'] })
  await room.post('first')
  await room.post('second')
  const page = await host(`<madang-chat url="${node.url}" room="focus" lang="en" token="${await tokenOf('reader')}"></madang-chat>`)
  await page.evaluate(() => {
    window.keys = []
    document.addEventListener('keydown', ({ key }) => window.keys.push(key))
  })
  await bubble(page, 'second').click()
  await page.keyboard.press('ArrowUp')
  await page.locator('article:focus', { hasText: 'first' }).waitFor()

  await button(page, 'Members and settings').click()
  const remove = async (user, meanwhile) => {
    const row = page.locator('.member', { hasText: user })
    await row.getByRole('button').first().focus()
    await meanwhile?.()
    await room.moderation.kick(user)
    await row.waitFor({ state: 'detached' })
    return page.evaluate(async () => {
      await new Promise(window.requestAnimationFrame)
      return document.activeElement.localName
    })
  }
  assert.equal(await remove('m1', () => page.locator('#plain').click()), 'body')
  assert.equal(await remove('m2', () => page.locator('#own').focus()), 'input')
  assert.equal(await remove('m3'), 'madang-chat')
  await page.keyboard.press('Escape')
  await page.locator('.details').waitFor({ state: 'detached' })
  assert.deepEqual(await page.evaluate(() => window.keys), [])
})

test('two elements have their own user, room, language and connection', async () => {
  const page = await host(`<madang-chat id="a" room="lobby" token="${await tokenOf('cat')}"></madang-chat>
    <madang-chat id="b" room="lobby" lang="ko" token=""></madang-chat>`)
  const [a, b] = [page.locator('#a'), page.locator('#b')]
  await b.evaluate((element, login) => { element.login = async () => login }, await logIn(node.url, 'dan', 'x'))
  await say(a, 'from cat')
  await b.locator('.row:not(.row-own)', { hasText: 'from cat' }).waitFor()
  await b.getByPlaceholder('메시지 입력').waitFor()
  await a.getByPlaceholder('Write a message').waitFor()
  assert.equal(await page.locator('.rooms').count(), 0)

  const sockets = [...page.sockets]
  await setAttribute(a, 'room', 'dm~cat~dan')
  await a.evaluate((element) => document.body.append(element))
  await say(a, 'in private')
  assert.deepEqual([...page.sockets], sockets, 'a new room and a move keep the connection')
  assert.equal(await bubble(b, 'in private').count(), 0)

  await setAttribute(a, 'token', await tokenOf('dan'))
  await a.locator('.row:not(.row-own)', { hasText: 'in private' }).waitFor()
  await a.evaluate((element) => element.remove())
  await until(() => page.sockets.size === 1)
  await b.locator('textarea').fill('a draft')
  await b.evaluate((element) => element.logOut())
  await until(() => page.sockets.size === 0)
  assert.deepEqual(await page.evaluate(() => Object.keys(window.localStorage)), [])
})

test('a refused login shows no form, and a new token continues', async () => {
  const page = await host('<madang-chat room="lobby" token=""></madang-chat>')
  await page.evaluate(() => {
    document.querySelector('madang-chat').login = () => Promise.resolve({ token: 7 })
  })
  await page.getByText('You’ve been logged out.').waitFor()
  assert.equal(await page.locator('madang-chat input').count(), 0)
  await page.locator('madang-chat').evaluate((element, token) => {
    element.login = null
    element.setAttribute('token', token)
  }, await tokenOf('eve'))
  await say(page, 'back')
})

test('an element below the screen neither scrolls the host nor marks messages as read', async (t) => {
  const room = await (await elsewhere(t, node.url, 'gus')).create('news', { kind: 'private' })
  await room.invite('fay')
  await fillRoom(node, 'gus', 'news', numbered(3))
  const page = await host(`${'<br>'.repeat(100)}<madang-chat room="news" token=""></madang-chat>`)
  await page.clock.install()
  await page.evaluate(() => document.addEventListener('madang-unread', ({ detail }) => { window.unread = detail.unread }))
  await setAttribute(page.locator('madang-chat'), 'token', await tokenOf('fay'))
  await bubble(page, 'number 3').waitFor()
  await shows(() => page.evaluate(() => window.unread), 3)
  await page.clock.runFor(2000)
  assert.deepEqual(await page.evaluate(() => [window.scrollY, window.unread]), [0, 3])
  await bubble(page, 'number 3').scrollIntoViewIfNeeded()
  await until(() => page.evaluate(() => window.unread === 0))
})

test('a newer token of the same user keeps the connection, and is used for the next one', async (t) => {
  const secret = 'a secret that is long enough for HS256'
  const dir = await mkdtemp(join(tmpdir(), 'madang-issuer-'))
  t.after(() => rm(dir, { recursive: true }))
  await writeFile(join(dir, 'secret'), secret)
  const issuer = await start({ set: [`auth.jwt.hmac_secret_file=${join(dir, 'secret')}`] })
  t.after(() => issuer.stop())
  const sign = (id) => new SignJWT({ sub: 'hal' }).setProtectedHeader({ alg: 'HS256' }).setJti(id).setIssuedAt().setExpirationTime('1h')
    .sign(Buffer.from(secret))
  const [first, second] = await Promise.all([sign('first'), sign('second')])
  const page = await host(`<madang-chat url="${issuer.url}" room="lobby" token="${first}"></madang-chat>`, issuer)
  await say(page, 'with the first token')
  const sockets = [...page.sockets]
  await setAttribute(page.locator('madang-chat'), 'token', second)
  await say(page, 'with the same connection')
  assert.deepEqual([...page.sockets], sockets)

  const frames = []
  page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => frames.push(String(payload))))
  // The node can start between the try of WebSocket and that of HTTP.
  page.on('request', (request) => request.url().endsWith('/mqtt/http') && frames.push(String(request.postDataBuffer())))
  await issuer.kill()
  await issuer.run()
  await say(page, 'with the second token')
  assert.deepEqual([first, second].map((token) => frames.join('').includes(token)), [false, true])
})

test('another url connects to that node, and shows nothing of the first', async (t) => {
  const other = await start()
  t.after(() => other.stop())
  const page = await host('<madang-chat></madang-chat>', other)
  const enter = async (name) => {
    await page.getByLabel('Your name').fill(name)
    await page.getByLabel('Your name').press('Enter')
  }
  await enter('Ida')
  await say(page, 'on the first node')
  await setAttribute(page.locator('madang-chat'), 'url', other.url)
  await enter('Jo')
  await say(page, 'on the second node')
  assert.equal(await bubble(page, 'on the first node').count(), 0)
  await until(() => page.sockets.size === 1)
  assert.equal(new URL([...page.sockets][0].url()).host, new URL(other.url).host)

  await setAttribute(page.locator('madang-chat'), 'url', node.url)
  await page.locator('.room-row', { hasText: 'You: on the first node' }).waitFor()
})

test('logOut deletes drafts and unsent messages after the token was emptied or refused', async () => {
  const token = await tokenOf('kit')
  const page = await host('<madang-chat room="lobby" token=""></madang-chat>')
  const chat = page.locator('madang-chat')
  const storedKeys = () => page.evaluate(() => Object.keys(window.localStorage))
  for (const next of ['', `${token}x`]) {
    await setAttribute(chat, 'token', token)
    await chat.locator('textarea').fill('x'.repeat(300_000))
    await chat.locator('textarea').press('Enter')
    await chat.locator('.refusal').waitFor()
    await chat.locator('textarea').fill('a draft')
    await until(async () => (await storedKeys()).length === 3) // one has the lineage id
    if (next) await page.reload()
    await setAttribute(chat, 'token', next)
    await chat.locator('.log-in').waitFor()
    await chat.evaluate((element) => element.logOut())
    assert.deepEqual(await storedKeys(), [])
  }
})

test('the refusal of a token names a sub that is too long for a derived id', async (t) => {
  const secret = 'a secret that is long enough for HS256'
  const dir = await mkdtemp(join(tmpdir(), 'madang-issuer-'))
  t.after(() => rm(dir, { recursive: true }))
  await writeFile(join(dir, 'secret'), secret)
  const issuer = await start({ set: [`auth.jwt.hmac_secret_file=${join(dir, 'secret')}`, 'auth.trust=false'] })
  t.after(() => issuer.stop())
  const user = 'm'.repeat(256)
  const token = await new SignJWT({ sub: user }).setProtectedHeader({ alg: 'HS256' }).setIssuedAt().setExpirationTime('1h').sign(Buffer.from(secret))
  const chat = connect({ url: issuer.url, login: async () => ({ user, token, expires_at: 0 }) })
  t.after(() => chat.close())
  const problems = []
  chat.on('problem', (problem) => problems.push(problem))
  await until(() => problems.length > 0, chat)
  assert.match(problems[0].title, /claim sub.*not a valid user name/)
})

test('the element sends a picture to its node, and shows it in a viewer within its box', async () => {
  const page = await host(`<madang-chat room="lobby" lang="en" token="${await tokenOf('painter')}"></madang-chat>`)
  const chat = page.locator('madang-chat')
  await chat.locator('input[type=file]').setInputFiles({ name: 'sky.png', mimeType: 'image/png', buffer: png(1600, 1200) })
  await chat.locator('.tray img').waitFor()
  assert.equal((await chat.locator('.tray img').boundingBox()).width, 84, 'the tray has its styles')
  await page.keyboard.press('Enter')
  await chat.locator('article[data-seq] .tile').click()
  await until(() => chat.getByAltText('sky.png').evaluate(({ naturalWidth }) => naturalWidth === 1600))
  await assertInside(chat.getByAltText('sky.png'), chat)
  const [download] = await Promise.all([page.waitForEvent('download'), chat.getByRole('link', { name: 'Download' }).click()])
  assert.equal(download.suggestedFilename(), 'sky.png')
})

test('the element sends a file where the browser blocks storage', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-profile-'))
  await mkdir(join(dir, 'Default'))
  await writeFile(join(dir, 'Default', 'Preferences'), JSON.stringify({ profile: { default_content_setting_values: { cookies: 2 } } }))
  const profile = await launchWithProfile(dir, { locale: 'en' })
  t.after(() => profile.close().then(() => rm(dir, { recursive: true, force: true })))
  const room = await (await elsewhere(t, node.url, 'keeper')).create('unstored', { kind: 'private', members: ['blocked'] })
  await room.open()
  const page = await host(`<madang-chat room="unstored" lang="en" token="${await tokenOf('blocked')}"></madang-chat>`, undefined, profile)
  await assert.rejects(page.evaluate(() => window.navigator.locks.request('any', () => true)), /SecurityError/)
  await page.locator('input[type=file]').setInputFiles({ name: 'jar.png', mimeType: 'image/png', buffer: png(30, 20) })
  await say(page, 'Here it is')
  await shows(() => room.messages.flatMap(({ files }) => files.map(({ name }) => name)), ['jar.png'], room)
})

test('the element saves rooms only with save-rooms, shows them without a connection, and deletes them at logOut', async (t) => {
  const room = await (await elsewhere(t, node.url, 'sue')).create('kept', { kind: 'private', members: ['tom'] })
  room.send('to be kept')
  const token = await tokenOf('tom')
  const plain = await host(`<madang-chat room="kept" token="${token}"></madang-chat>`)
  await bubble(plain, 'to be kept').waitFor()
  const page = await host(`<madang-chat room="kept" token="${token}" save-rooms></madang-chat>`)
  await untilStored(page, 'to be kept')
  assert.doesNotMatch(await storedText(plain), /to be kept/)
  assert.ok(!(await storedText(page)).includes(token))

  await page.routeWebSocket(/mqtt/, () => {}) // it opens, and nothing answers
  await page.reload()
  await bubble(page, 'to be kept').waitFor()
  await page.getByText(/Connecting…|No connection/).waitFor()
  await page.locator('madang-chat').evaluate((element) => element.logOut())
  await untilDeleted(page, 'to be kept')
})

test('voice notes and forwarding need the attribute features, and work under the content policy of the guide', async (t) => {
  const owner = await elsewhere(t, node.url, 'voice-owner')
  const [source, target] = await Promise.all(['Source', 'Target'].map((name) => owner.create(`voice-${name.toLowerCase()}`, { kind: 'private', name, members: ['vic'] })))
  await Promise.all([source.open(), target.open(), source.post({ text: 'look', files: [fileOf('a.png', png(300, 200))] })])
  const page = await host(`<madang-chat lang="en" token="${await tokenOf('vic')}" room="${source.id}"></madang-chat>`)
  await button(page, 'Attach files').waitFor()
  await bubble(page, 'look').click({ button: 'right' })
  await button(page, 'Copy text').waitFor()
  assert.deepEqual([await button(page, 'Record a voice message').count(), await button(page, 'Forward').count()], [0, 0])
  await page.keyboard.press('Escape')

  await setAttribute(page.locator('madang-chat'), 'features', 'voice forward')
  await button(page, 'Record a voice message').click()
  await page.getByRole('timer').getByText(/0:0[1-9]/).waitFor()
  await button(page, 'Send voice message').click()
  await shows(() => source.messages.map(({ type }) => type), ['text', 'voice'], source)
  await button(page, 'Play').click()
  await until(() => page.locator('audio').evaluate(({ played }) => played.length > 0))
  await bubble(page, 'look').click({ button: 'right' })
  await button(page, 'Forward').click()
  await page.getByRole('checkbox', { name: 'Target' }).check()
  await button(page, 'Forward').click()
  await shows(() => target.messages.map(({ files, meta }) => [files[0].name, meta]), [['a.png', { forwarded: true }]], target)
})

test("a draft and recent emoji outlast a reload and an expired token, but not the app's logout", async () => {
  const page = await host('<madang-chat room="lobby" token=""></madang-chat>')
  const chat = page.locator('madang-chat')
  const hasDraft = () => page.evaluate(() => JSON.stringify(window.localStorage).includes('a draft'))
  const recentEmoji = () => page.evaluate(() => window.localStorage.getItem('madang-chat:emoji:lou:'))
  const logouts = [
    () => chat.evaluate((it) => { it.login = () => Promise.reject(Object.assign(new Error(), { name: 'ChatError', code: 'unauthenticated' })) }),
    () => chat.evaluate((it) => { it.login = () => Promise.resolve(null) }),
    async () => setAttribute(chat, 'token', await tokenOf('max')),
    async () => {
      await setAttribute(chat, 'token', 'expired')
      await page.getByText('You’ve been logged out.').waitFor()
      await setAttribute(chat, 'token', await tokenOf('lou'))
      await until(async () => await chat.locator('textarea').inputValue() === 'a draft')
      assert.equal(await recentEmoji(), '🦊')
      await setAttribute(chat, 'token', '')
    },
  ]
  for (const logOut of logouts) {
    await page.reload()
    await setAttribute(chat, 'token', await tokenOf('lou'))
    await chat.locator('textarea').fill('a draft')
    await until(hasDraft)
    await page.evaluate(() => { window.localStorage.setItem('madang-chat:emoji:lou:', '🦊') })
    await page.reload()
    assert.ok(await hasDraft())
    await logOut()
    await until(async () => !await hasDraft())
    assert.equal(await recentEmoji(), null)
  }
})

test('an element with one room says that the room was deleted', async (t) => {
  const owner = await elsewhere(t, node.url, 'owner')
  await owner.create('doomed', { kind: 'private', name: 'Tea club', members: ['reader'] })
  const page = await host(`<madang-chat url="${node.url}" room="doomed" lang="en" token="${await tokenOf('reader')}"></madang-chat>`)
  await say(page, 'hello')
  await owner.call('room.delete', { room: 'doomed' })
  await shows(() => page.getByRole('alert').allTextContents(), ['Tea club was deleted'])
})

test('an element with one room says at once that its reader is banned, also without a membership', async (t) => {
  const room = await (await elsewhere(t, node.url, 'warden')).create('square', { kind: 'public' })
  await room.post('the news')
  await (await elsewhere(t, node.url, 'heckler')).setProfile({ name: 'Heckler' })
  const page = await host(`<madang-chat room="square" token="${await tokenOf('heckler')}"></madang-chat>`)
  await bubble(page, 'the news').waitFor()
  await room.moderation.ban('heckler')
  await page.locator('.room-none').getByRole('alert').waitFor()
  assert.equal(await bubble(page, 'the news').count(), 0)
})
