// The loader and the panel on a shop of another origin. Operators use the library here; support-story.test.mjs has the inbox.
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { readFile } from 'node:fs/promises'
import { after, before, test } from 'node:test'
import { TextEncoder } from 'node:util'
import { SignJWT } from 'jose'
import { launchWithProfile } from './browser.mjs'
import { png } from './files.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, say } from './people.mjs'
import { addOperator, answer, changeTicket, conversationOf, deskAdmin, launcher, member, openPages, openPanel, screenshot, startDesk, startShop } from './support.mjs'
import { shows, until } from './until.mjs'

const secret = 'the secret that the shop shares with its desk'
const endings = []
const all = { after: (end) => endings.unshift(end) }
let node, pages, shop, admin, mina

before(async () => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-desk-'))
  all.after(() => rm(dir, { recursive: true }))
  await writeFile(join(dir, 'secret'), secret, { mode: 0o600 })
  await writeFile(join(dir, 'madang.yaml'), `support:\n  - namespace: shop\n    origins: ["http://127.0.0.1:*", "http://localhost:*"]\n    identity_secret_file: ${join(dir, 'secret')}\n`)
  node = await start({ config: join(dir, 'madang.yaml'), set: ['limits.visitors_per_hour=100'] })
  all.after(() => node.stop())
  pages = await openPages()
  shop = await startShop(all, node.url)
  admin = await deskAdmin(all, node.url)
  mina = await addOperator(all, node.url, admin, 'mina', 'Mina')
  await mina.call('state.set', { room: 'desk', key: 'duty', data: { mina: true } })
})
after(async () => {
  await pages.close().finally(async () => { for (const end of endings) await end() })
})

const setSettings = (data) => admin.call('state.set', { room: 'desk', key: 'settings', data })
const storedKeys = (place) => place.evaluate(() => [...Object.keys(window.localStorage), ...Object.keys(window.sessionStorage)])
const sign = (sub, key = secret) => new SignJWT({ name: sub }).setProtectedHeader({ alg: 'HS256' }).setSubject(sub).setExpirationTime('30m')
  .sign(new TextEncoder().encode(key))
const identify = async (page, jwt) => {
  await launcher(page).waitFor()
  await page.evaluate((token) => { window.Madang.identify(token) }, await jwt)
  return openPanel(page)
}

// joined waits until the job has invited a user, and returns the open room.
async function joined(chat, conversation) {
  const room = chat.room(`talk.${conversation}`)
  await until(() => room.role, chat)
  await room.open()
  return room
}

test('a visitor leaves no trace before the first message, and then sees each step of the conversation', async (t) => {
  await setSettings({ name: 'Onggi Pottery', greeting: 'Ask us <b>anything</b>', color: '#2456d6' })
  const requests = []
  const sockets = []
  const prepare = (page) => page.on('request', (request) => requests.push(request.url())).on('websocket', (socket) => sockets.push(socket))
  const page = await pages.visit(t, `${shop}?item=7#token`, { prepare })
  await launcher(page).waitFor()
  assert.deepEqual(requests.filter((url) => url.startsWith(node.url)), [`${node.url}/support/loader.js`])

  const panel = await openPanel(page)
  await panel.getByText('Ask us <b>anything</b>').waitFor()
  await until(() => panel.evaluate(() => document.hasFocus() && document.activeElement.matches('textarea')))
  await page.keyboard.type('Is the jar in stock, @mina?')
  assert.deepEqual([await storedKeys(page), await storedKeys(panel), sockets], [[], [], []])
  await checkAccess(panel, 'greeting')
  await screenshot(page, 'widget-greeting')
  await page.keyboard.press('Enter')
  await panel.getByText('You’re next in line.').waitFor()

  const conversation = await conversationOf(panel)
  await changeTicket(mina, conversation, { status: 'open', operator: 'mina' })
  const room = await joined(mina, conversation)
  assert.deepEqual(room.messages.map(({ data, meta }) => [data.text, meta.page]), [['Is the jar in stock, @mina?', `${shop}?item=7`]])
  await panel.getByText('Mina is helping you').waitFor()
  room.markRead()
  await panel.locator('.delivery.is-read').waitFor()
  await until(() => {
    room.startTyping()
    return panel.getByText('Mina is typing…').isVisible()
  })

  await page.keyboard.press('Escape')
  await page.locator('iframe').waitFor({ state: 'hidden' })
  await room.post('**Yes**, see https://shop.example/jar')
  await button(page, 'Support chat (1)').waitFor()
  await page.reload()
  await button(page, 'Support chat (1)').click()
  const again = await openPanel(page)
  await again.getByRole('link', { name: 'https://shop.example/jar' }).waitFor()
  await until(() => room.messages.at(-1).readBy.length === 1, room)
  await button(again, 'Attach files').waitFor()
  assert.equal(await button(again, 'Record a voice message').count(), 0)

  await again.locator('textarea').fill('가'.repeat(2000))
  await page.keyboard.press('Enter')
  await again.getByText('This is too long.').waitFor()
  await button(again, 'Edit').click()
  await say(again, 'Thanks')
  await screenshot(page, 'widget-conversation')
  await changeTicket(mina, conversation, { status: 'spam' })
  await again.getByText('This conversation has ended.').waitFor()
  await again.locator('textarea').fill('Hello?')
  await button(again, 'Send').click()
  await again.getByText('You can’t write to us in this chat.').waitFor()
})

test('outside office hours the panel names the next opening and takes an address, also without storage', async (t) => {
  const day = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'][(new Date().getUTCDay() + 3) % 7]
  await setSettings({ hours: { zone: 'UTC', week: { [day]: [['09:00', '10:00']] } } })
  const prepare = (page) => page.addInitScript(() => {
    for (const area of ['localStorage', 'sessionStorage']) Object.defineProperty(window, area, { get() { throw new Error('denied') } })
  })
  const page = await pages.visit(t, await startShop(t, node.url, 'localhost'), { prepare, colorScheme: 'dark', timezoneId: 'Asia/Seoul' })
  const panel = await openPanel(page)
  await panel.getByText(/We’re back \w+day.*6:00\sPM/).waitFor()
  await say(panel, 'Do you ship to Jeju?')
  const source = await readFile(new URL('../../chat/support/mail_addresses.go', import.meta.url), 'utf8')
  const ruleOfDesk = new RegExp(/plainAddress = regexp.MustCompile\(`(.+)`\)/.exec(source)[1])
  for (const address of ['a@b', 'a..b@c.de', '.a@c.de', 'a=b@c.de', 'a%b@c.de', 'a@c.de.', "o'neil+x@c-d.co.kr", 'a_b.c@d.ef']) {
    await panel.getByLabel('E-mail address').fill(address)
    assert.equal(await panel.getByLabel('E-mail address').evaluate((field) => field.validity.valid), ruleOfDesk.test(address), address)
  }
  await panel.getByLabel('E-mail address').fill('hana@wrong.example')
  await checkAccess(panel, 'away')
  await screenshot(page, 'widget-away')
  await button(panel, 'Save').click()
  await button(panel, 'Change address').click()
  await panel.getByLabel('E-mail address').fill('hana@example.com')
  await button(panel, 'Save').click()
  await panel.getByText('Our team has your address, hana@example.com.').waitFor()
  await checkAccess(panel, 'address')
  await screenshot(page, 'widget-address')
  await say(panel, 'Thank you')
})

test('without --dev, a question in the example shop reaches an agent', async (t) => {
  const own = await startDesk(['shop/mina'])
  t.after(() => own.stop())
  const agent = await addOperator(t, own.url, await deskAdmin(t, own.url), 'mina')
  await agent.call('state.set', { room: 'desk', key: 'duty', data: { mina: true } })
  const panel = await openPanel(await pages.visit(t, `${own.url}/examples/shop/`))
  await say(panel, 'Is the moon jar in stock?')
  const conversation = await conversationOf(panel)
  await changeTicket(agent, conversation, { status: 'open', operator: 'mina' })
  await (await joined(agent, conversation)).post('Yes, two are left.')
  await bubble(panel, 'Yes, two are left.').waitFor()
})

test('a visitor leaves a bot for a person, and writes again after the conversation was erased', async (t) => {
  const bot = await member(t, node.url, 'helper')
  await setSettings({ bot: 'helper' })
  const page = await pages.visit(t, `${node.url}/examples/shop/`)
  const panel = await openPanel(page)
  await say(panel, 'Where is my order?')
  const conversation = await conversationOf(panel)
  await (await joined(bot, conversation)).post('What is its number?')
  await bubble(panel, 'What is its number?').waitFor()
  await screenshot(page, 'widget-bot')
  await button(panel, 'Talk to a person').click()
  await panel.getByText(/in line\./).waitFor()

  await changeTicket(mina, conversation, { status: 'erase' })
  await panel.getByText('This conversation has ended.').waitFor()
  await say(panel, 'A new question')
  await shows(() => panel.locator('article .text').allTextContents(), ['A new question'])
})

test('an identified visitor has one conversation on each device, until the shop resets it', async (t) => {
  await setSettings({})
  const [laptop, phone] = [await pages.visit(t, shop), await pages.visit(t, shop)]
  const first = await identify(laptop, sign('hana'))
  await say(first, 'My order is late')
  assert.deepEqual((await storedKeys(first)).filter((key) => key.endsWith(':login')), [])
  const second = await identify(phone, sign('hana'))
  await bubble(second, 'My order is late').waitFor()

  await button(first, 'Emoji').click()
  await button(first, '👍').first().click()
  await until(async () => (await storedKeys(first)).includes('madang-chat:emoji'))
  await first.locator('textarea').fill('a private draft')
  await laptop.evaluate(() => { window.Madang.reset() })
  await shows(async () => [await storedKeys(laptop), await storedKeys(first), await first.locator('article').count()], [[], [], 0])
  await shows(() => first.locator('textarea').inputValue(), '')
  await say(second, 'The phone stays logged in')

  await identify(phone, sign('hana', `${secret}, but another`))
  await second.getByText('We couldn’t confirm who you are.').waitFor()
  await shows(() => second.locator('article').count(), 0)
})

// Playwright turns the back-forward cache off. So the page drops the events that it would miss there, and gets pageshow.
async function leavePage(page) {
  await page.evaluate(() => window.addEventListener('storage', (event) => event.stopImmediatePropagation(), { capture: true }))
  return () => page.evaluate(() => window.dispatchEvent(new window.PageTransitionEvent('pageshow', { persisted: true })))
}

async function inOtherTab(page, work, argument) {
  const other = await page.context().newPage()
  await other.goto(shop)
  await other.evaluate(work, argument)
  return other
}

async function assertNextPersonIsAlone(page) {
  const panel = await openPanel(page)
  await say(panel, 'The next person')
  await shows(() => panel.locator('article .text').allTextContents(), ['The next person'])
}

test('a restored page follows a reset on another page', async (t) => {
  await setSettings({})
  const page = await pages.visit(t, shop)
  await say(await identify(page, sign('jun')), 'A private question')
  const restore = await leavePage(page)
  const other = await inOtherTab(page, () => { window.Madang.reset() })
  await shows(() => storedKeys(other), [])
  await shows(() => storedKeys(page), []) // each process of the browser has its own copy of the storage
  await restore()
  assert.equal(await page.locator('iframe').count(), 0)
  await assertNextPersonIsAlone(page)
})

test('a restored page drops a customer who has written only on another device', async (t) => {
  await setSettings({})
  const [page, phone] = [await pages.visit(t, shop), await pages.visit(t, shop)]
  await say(await identify(phone, sign('ria')), 'A private question')
  await page.evaluate((jwt) => { window.Madang.identify(jwt) }, await sign('ria'))
  const restore = await leavePage(page)
  await inOtherTab(page, () => { window.Madang.reset() })
  await shows(() => storedKeys(page), [])
  await restore()
  await assertNextPersonIsAlone(page)
})

test('a restored page keeps a customer who is still logged in, and an open tab drops one who was replaced', async (t) => {
  await setSettings({})
  const page = await pages.visit(t, shop)
  await say(await identify(page, sign('sora')), 'A private question')
  await page.evaluate(() => window.dispatchEvent(new window.PageTransitionEvent('pageshow', { persisted: true })))
  const panel = page.frameLocator('iframe')
  await bubble(panel, 'A private question').waitFor()

  await inOtherTab(page, (jwt) => { window.Madang.identify(jwt) }, await sign('teo'))
  await shows(() => panel.locator('article').count(), 0)
  await say(panel, 'The next person')
  await shows(() => panel.locator('article .text').allTextContents(), ['The next person'])
})

test('a visitor who logs in keeps the conversation on each device, and the next person at the computer gets nothing', async (t) => {
  await setSettings({})
  const inbox = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`)
  await inbox.locator('[name=user]').fill('mina')
  await inbox.keyboard.press('Enter')
  const page = await pages.visit(t, shop)
  let panel = await openPanel(page)
  await say(panel, 'I cannot log in')
  const conversation = await conversationOf(panel)
  await inbox.locator('.ticket', { hasText: 'I cannot log in' }).click()
  await bubble(inbox, 'I cannot log in').waitFor()

  await identify(page, sign('customer-7'))
  const verified = () => inbox.locator('.facts dt:has(.tag-good) + dd').allTextContents()
  await shows(verified, ['customer-7', 'customer-7']) // the name and the id
  await inbox.getByText('Earlier messages may be from somebody else.').waitFor()
  await answer(inbox, 'Here is your voucher')
  await bubble(panel, 'Here is your voucher').waitFor()
  await say(panel, 'Thanks')
  assert.deepEqual((await storedKeys(panel)).filter((key) => key.endsWith(':login')), [])
  await bubble(await identify(await pages.visit(t, shop), sign('customer-7')), 'Thanks').waitFor()
  const { head } = await mina.call('room.get', { room: `talk.${conversation}` }) // that of the ticket may lag, and "Thanks" would reopen it
  await changeTicket(mina, conversation, { status: 'closed', head })
  await inbox.getByText('This conversation is closed.').waitFor()
  await inbox.reload()
  await shows(verified, ['customer-7'])

  await page.reload() // the shop has logged its customer out, and has not called reset
  panel = await openPanel(page)
  await say(panel, 'I am somebody else')
  await shows(() => panel.locator('article .text').allTextContents(), ['I am somebody else'])
  await page.evaluate(() => { window.Madang.reset() })
  await say(await identify(page, sign('customer-8')), 'And I am a third one')
  await shows(() => panel.locator('article .text').allTextContents(), ['And I am a third one'])
  await identify(page, sign('customer-7'))
  await shows(() => panel.locator('article .text').allTextContents(), ['I cannot log in', 'Here is your voucher', 'Thanks'])
})

test('a site keeps the login for a frame of another site, whose storage does not last', async (t) => {
  await setSettings({})
  const storedValues = (page) => page.evaluate(() => Object.values(window.localStorage))
  const sameSite = await pages.visit(t, shop)
  await say(await openPanel(sameSite), 'Hello')
  await shows(() => storedValues(sameSite), ['known'])

  const prepare = (page) => page.addInitScript(() => { if (window.parent !== window) try { window.localStorage.clear() } catch { /* refused */ } })
  const page = await pages.visit(t, await startShop(t, node.url, 'localhost'), { prepare })
  await say(await openPanel(page), 'Is it in stock?')
  await until(async () => (await storedValues(page))[0]?.includes('"token"'))
  const { room, token } = JSON.parse((await storedValues(page))[0])
  await changeTicket(mina, room.replace('talk.', ''), { status: 'open', operator: 'mina' })
  await (await joined(mina, room.replace('talk.', ''))).post('Yes')
  await page.reload()
  const panel = await openPanel(page)
  await shows(() => panel.locator('article .text').allTextContents(), ['Is it in stock?', 'Yes'])

  await page.evaluate(() => { window.Madang.reset() })
  await shows(() => storedValues(page), [])
  await shows(async () => (await fetch(`${node.url}/api/v1/whoami`, { headers: { Authorization: `Bearer ${token}` } })).status, 401)
})

test('an open panel stays open on the next page, unless it would cover that page', async (t) => {
  await setSettings({})
  for (const [width, staysOpen] of [[1280, true], [390, false]]) {
    const page = await pages.visit(t, shop, { viewport: { width, height: 800 } })
    const isOpen = () => page.locator('iframe').isVisible()
    await say(await openPanel(page), 'Hello')
    await page.goto(`${shop}next`)
    await page.locator('iframe').waitFor({ state: 'attached' })
    // The loader has drawn the panel's answer when it has stored this value again.
    await page.evaluate(() => { window.localStorage.clear(); window.history.pushState(null, '', '/third') })
    await until(async () => (await page.evaluate(() => window.localStorage.length)) > 0)
    await shows(isOpen, staysOpen)

    await openPanel(page)
    await page.evaluate(() => new Promise((resolve) => {
      window.addEventListener('popstate', () => { resolve() })
      window.history.back()
    }))
    await shows(isOpen, staysOpen)
  }
})

test('a site outside origins cannot show the panel, and the loader logs why', async (t) => {
  const errors = []
  const page = await pages.visit(t, await startShop(t, node.url, 'other.localhost'), { prepare: (opened) => opened.on('console', (line) => errors.push(line.text())) })
  await launcher(page).click()
  await page.getByText('The chat is not available.').waitFor()
  assert.match(errors.join('\n'), /Madang: .* Add http:\/\/other\.localhost:\d+ to the desk's origins.*X-Frame-Options/)
  assert.match(pages.faults.splice(0).join('\n'), /frame-ancestors/)
  assert.equal(await page.locator('iframe').count(), 0)
})

test('an open desk asks for an address after three minutes, and without a mail server promises no mail', async (t) => {
  await setSettings({})
  await mina.call('state.set', { room: 'desk', key: 'duty', data: { mina: true } })
  const panel = await openPanel(await pages.visit(t, shop))
  await say(panel, 'Is anybody there?')
  await panel.getByText('in line.').waitFor()
  assert.equal(await panel.getByLabel('E-mail address').count(), 0)
  await changeTicket(mina, await conversationOf(panel), { since: Date.now() - 180_000 })
  await panel.getByText('Our answer will appear here.').waitFor()
  await panel.getByText('We’re online').waitFor()

  await panel.getByLabel('E-mail address').fill('hana@exam')
  await changeTicket(mina, await conversationOf(panel), { status: 'open', operator: 'mina' })
  await panel.getByText('Mina is helping you').waitFor()
  await panel.page().keyboard.type('ple.com\n')
  await panel.getByText('Our team has your address, hana@example.com.').waitFor()

  const room = await joined(mina, await conversationOf(panel))
  await until(() => room.messages.some(({ type }) => type === 'contact'), room)
  const { seq } = room.messages.findLast(({ type }) => type === 'contact')
  await admin.call('state.set', { room: room.id, key: 'mail', data: { address: { seq, status: 'unsubscribed' } } })
  await panel.getByText('You’ll get no more mail from this chat.').waitFor()
})

test('a double press sends one rating, and Escape still closes the panel', async (t) => {
  const page = await pages.visit(t, shop)
  const panel = await openPanel(page)
  await say(panel, 'Thanks for the jar')
  const conversation = await conversationOf(panel)
  await changeTicket(mina, conversation, { status: 'closed' })
  await panel.getByLabel('5 of 5').check()
  await button(panel, 'Send rating').focus()
  await button(panel, 'Send rating').evaluate((send) => {
    send.click()
    send.click()
  })
  await panel.getByText('Thank you for your rating!').waitFor()
  await until(() => panel.evaluate(() => document.activeElement.matches('.panel *')))
  await page.keyboard.press('Escape')
  await page.locator('iframe').waitFor({ state: 'hidden' })
  await say(await openPanel(page), 'One more thing')
  const types = async () => (await admin.call('history', { room: `talk.${conversation}` })).messages.map(({ type }) => type).filter((type) => type !== 'system')
  await shows(types, ['text', 'rating', 'text'])
})

test('a visitor sends a file from a frame whose storage is blocked', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-profile-'))
  await mkdir(join(dir, 'Default'))
  const blocked = { profile: { content_settings: { exceptions: { cookies: { 'http://127.0.0.1:*,*': { setting: 2 } } } } } }
  await writeFile(join(dir, 'Default', 'Preferences'), JSON.stringify(blocked))
  const browser = await launchWithProfile(dir, { locale: 'en' })
  t.after(() => browser.close().then(() => rm(dir, { recursive: true, force: true })))
  const page = await browser.newPage()
  page.setDefaultTimeout(60_000)
  await page.goto(await startShop(t, node.url, 'localhost'))
  const panel = await openPanel(page)
  await assert.rejects(panel.evaluate(() => window.navigator.locks.request('any', () => true)), /SecurityError/)
  await say(panel, 'The jar is broken')
  const stored = () => page.evaluate(() => Object.values(window.localStorage).find((value) => value.includes('"token"')))
  await until(stored)
  const conversation = JSON.parse(await stored()).room.replace('talk.', '')
  await changeTicket(mina, conversation, { status: 'open', operator: 'mina' })
  const room = await joined(mina, conversation)
  await room.post('Please send a picture')
  await button(panel, 'Attach files').waitFor()
  await panel.locator('input[type=file]').setInputFiles({ name: 'jar.png', mimeType: 'image/png', buffer: png(30, 20) })
  await say(panel, 'Here it is')
  await shows(() => room.messages.flatMap(({ files }) => files.map(({ name }) => name)), ['jar.png'], room)
})

test('the panel folds a message of many short lines', async (t) => {
  const panel = await openPanel(await pages.visit(t, shop))
  await panel.locator('textarea').fill('a\n'.repeat(399) + 'z')
  await button(panel, 'Send').click()
  await panel.locator('.delivery[title=Sent], .delivery[title=Delivered]').waitFor()
  await button(panel, 'Show all').waitFor()
  assert.equal(await panel.locator('article .text').textContent(), 'a\n'.repeat(29) + 'a')
})
