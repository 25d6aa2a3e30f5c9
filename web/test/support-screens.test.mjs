// The panel and the inbox keep what was typed, and say what is so. The desk is closed, and has a mail server.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { after, before, test } from 'node:test'
import { TextEncoder } from 'node:util'
import { SignJWT } from 'jose'
import { call } from './admin.mjs'
import { start } from './madang.mjs'
import { bubble, button, say } from './people.mjs'
import { addOperator, changeTicket, conversationOf, deskAdmin, field, launcher, look, openPages, openPanel, startShop, visitor } from './support.mjs'
import { shows, until } from './until.mjs'

const secret = 'the secret that the shop shares with its desk'
const endings = []
const all = { after: (end) => endings.unshift(end) }
const mail = { received: [], unknown: new Set() }
let node, pages, shop, admin

// startMailServer returns the port of an SMTP server that refuses the addresses in mail.unknown.
async function startMailServer() {
  const server = createServer((socket) => {
    let to, text
    const reply = (line) => socket.write(`${line}\r\n`)
    reply('220 ready')
    createInterface(socket).on('error', () => socket.destroy()).on('line', (line) => {
      if (text !== undefined && line !== '.') {
        text += `${line}\n`
        return
      }
      if (text !== undefined) mail.received.push({ to, text })
      text = line === 'DATA' ? '' : undefined
      const recipient = /^RCPT TO:<(.+)>/.exec(line)?.[1]
      to = recipient ?? to
      reply(mail.unknown.has(recipient) ? '550 5.1.1 no such mailbox' : { DATA: '354 go on', QUIT: '221 bye' }[line] ?? '250 ok')
    })
  }).listen(0, '127.0.0.1')
  all.after(() => { server.close() })
  await once(server, 'listening')
  return server.address().port
}

before(async () => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-desk-'))
  all.after(() => rm(dir, { recursive: true }))
  await writeFile(join(dir, 'secret'), secret, { mode: 0o600 })
  await writeFile(join(dir, 'madang.yaml'), `support: [{ namespace: shop, origins: ["http://127.0.0.1:*"], identity_secret_file: ${join(dir, 'secret')} }]`)
  const mailing = [`mail.server=127.0.0.1:${await startMailServer()}`, 'mail.tls=none', 'mail.from=Shop <chat@shop.example>']
  node = await start({ config: join(dir, 'madang.yaml'), set: [...mailing, 'limits.visitors_per_hour=100', 'limits.messages_per_second=0'] })
  all.after(() => node.stop())
  pages = await openPages()
  shop = await startShop(all, node.url)
  admin = await deskAdmin(all, node.url)
  const day = ['sun', 'mon', 'tue', 'wed', 'thu', 'fri', 'sat'][(new Date().getUTCDay() + 3) % 7]
  await admin.call('state.set', { room: 'desk', key: 'settings', data: { hours: { zone: 'UTC', week: { [day]: [['09:00', '10:00']] } } } })
})
after(async () => {
  await pages?.close().finally(async () => { for (const end of endings) await end() })
})

const slowDown = async (page, rate) => (await page.context().newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate })

async function openInbox(t, conversation, options) {
  const page = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`, options)
  await field(page, 'User name').fill('admin')
  await button(page, 'Log in').click()
  await page.getByRole('tab', { name: 'Waiting' }).waitFor()
  await page.evaluate((room) => { window.location.hash = room }, `talk.${conversation}`)
  return page
}

async function ask(t, text) {
  const guest = await visitor(t, node.url)
  await guest.room.open()
  await guest.room.post(text)
  return guest
}

for (const rate of [1, 6]) {
  test(`an address that is typed while the conversation loads stays in its field, with the CPU at 1/${rate}`, async (t) => {
    const history = Promise.withResolvers()
    const prepare = (page) => page.routeWebSocket(/mqtt/, (socket) => {
      const server = socket.connectToServer()
      socket.onMessage(async (packet) => {
        if (packet.includes('history')) await history.promise
        server.send(packet)
      })
    })
    const page = await pages.visit(t, shop, { prepare })
    const panel = await openPanel(page)
    await panel.getByText('We’re back').waitFor()
    await slowDown(page, rate)
    await panel.locator('textarea').fill('Do you ship to Jeju?')
    await page.keyboard.press('Enter')
    await panel.getByLabel('E-mail address').fill('hana@exam')
    const room = `talk.${await conversationOf(panel)}`
    await until(async () => (await admin.call('history', { room, type: 'text' })).messages.length > 0)
    await until(async () => await panel.getByText('Loading your conversation…').or(panel.locator('article[data-seq]')).count() > 0)
    history.resolve()
    await panel.locator('article[data-seq]').waitFor()
    await page.keyboard.type('ple.com')
    assert.equal(await panel.getByLabel('E-mail address').inputValue(), 'hana@example.com')
  })
}

for (const rate of [1, 6]) {
  test(`Enter sends a sentence that ends in a path, and inserts a shortcut, with the CPU at 1/${rate}`, async (t) => {
    const canned = [{ key: 'late', text: 'Your order is late.' }, { key: 'returns', text: 'Send it back.' }]
    await admin.call('state.set', { room: 'desk', key: 'canned', data: canned })
    const guest = await ask(t, 'Where is it?')
    const inbox = await openInbox(t, guest.conversation)
    await bubble(inbox, 'Where is it?').waitFor()
    await slowDown(inbox, rate)
    const text = field(inbox, 'Answer')
    for (const sentence of ['You can see it under /order', 'Or under /return', '/order']) {
      await text.fill(sentence)
      await inbox.getByRole('option').waitFor()
      await text.press('Enter')
      await until(() => guest.room.messages.some(({ data }) => data?.text === sentence), guest.room)
      await shows(() => text.inputValue(), '')
    }
    for (const [typed, keys, wanted] of [
      ['/la', ['Enter'], 'Your order is late.'],
      ['Sorry. /late', ['Enter'], 'Sorry. Your order is late.'],
      ['Hm. /order', ['ArrowDown', 'Enter'], 'Hm. Your order is late.'],
      ['Well. /ret', ['Tab'], 'Well. Send it back.'],
    ]) {
      await text.fill(typed)
      await inbox.getByRole('option').waitFor()
      for (const key of keys) await text.press(key)
      await shows(() => text.inputValue(), wanted)
    }
    await admin.call('state.set', { room: 'desk', key: 'duty', data: {} })
  })
}

async function leaveAddress(t, address, options) {
  const panel = await openPanel(await pages.visit(t, shop, options))
  await say(panel, 'Where is my parcel?')
  await panel.getByLabel('E-mail address').fill(address)
  await button(panel, 'Save').click()
  return panel
}

async function enterCode(panel, code) {
  await panel.getByLabel('Code').fill(code)
  await button(panel, 'Confirm').click()
}

async function codeFor(address) {
  const find = () => mail.received.find(({ to }) => to === address)
  await until(find)
  return /^\d{6}$/m.exec(find().text)[0]
}

test('the panel reports an address that the mail server refuses, and sends the code again', async (t) => {
  mail.unknown.add('new@example.com')
  const panel = await leaveAddress(t, 'new@example.com', { colorScheme: 'dark' })
  await panel.getByText('We couldn’t send a mail to new@example.com. Check the address.').waitFor()
  assert.equal(await panel.getByLabel('Code').count(), 0)
  await look(panel.page(), 'widget-refused', panel)
  const arabic = await panel.page().context().newPage()
  await arabic.goto(`${node.url}/support/panel/?desk=shop&lang=ar`)
  await button(arabic, 'إعادة إرسال الرمز').waitFor()
  await look(arabic, 'widget-refused-arabic')
  await arabic.close()
  mail.unknown.clear()
  await button(panel, 'Send the code again').click()
  await panel.getByText('enter the code that we have sent').waitFor()
  await enterCode(panel, await codeFor('new@example.com'))
  await panel.getByText('We’ll also answer to new@example.com.').waitFor()
  assert.equal(mail.received.filter(({ to }) => to === 'new@example.com').length, 1)
})

async function openAsCustomer(t, sub, email) {
  const page = await pages.visit(t, shop)
  const jwt = await new SignJWT({ email }).setProtectedHeader({ alg: 'HS256' }).setSubject(sub).setExpirationTime('30m').sign(new TextEncoder().encode(secret))
  await launcher(page).waitFor()
  await page.evaluate((token) => { window.Madang.identify(token) }, jwt)
  return openPanel(page)
}

test('a customer with a signed address is not asked for one, and attempts at a code add no bubbles', async (t) => {
  const panel = await openAsCustomer(t, 'auth0|64f1c2', 'hana@example.com')
  await say(panel, 'Is it in stock?')
  await panel.getByText('We’ll also answer to hana@example.com.').waitFor()
  assert.equal(await panel.getByLabel('E-mail address').count(), 0)

  await button(panel, 'Change address').click()
  await panel.getByLabel('E-mail address').fill('work@example.com')
  await button(panel, 'Save').click()
  const code = await codeFor('work@example.com')
  await enterCode(panel, code === '000000' ? '000001' : '000000')
  await panel.getByText('This code is wrong.').waitFor()
  await enterCode(panel, code)
  await panel.getByText('We’ll also answer to work@example.com.').waitFor()
  assert.equal(await panel.locator('article').count(), 2)
})

test('the inbox shows a confirmed or signed address as verified, and a changed one as unverified', async (t) => {
  const panel = await leaveAddress(t, 'kim@example.com')
  const conversation = await conversationOf(panel)
  const inbox = await openInbox(t, conversation)
  const email = () => inbox.locator('dt:has-text("E-mail"), dt:has-text("E-mail") + dd').allTextContents()
  await shows(email, ['E-mail Unverified', 'kim@example.com'])
  await enterCode(panel, await codeFor('kim@example.com'))
  await shows(email, ['E-mail Verified', 'kim@example.com'])
  await look(inbox, 'inbox-confirmed')
  await button(panel, 'Change address').click()
  await panel.getByLabel('E-mail address').fill('lee@example.com')
  await button(panel, 'Save').click()
  await shows(email, ['E-mail Unverified', 'lee@example.com'])

  await say(await openAsCustomer(t, 'park', 'park@example.com'), 'A question of a customer')
  await inbox.locator('.ticket', { hasText: 'A question of a customer' }).click()
  await shows(email, ['E-mail Verified', 'park@example.com'])
})

test('a conversation that was marked as spam says so, also long after, until it is reopened', async (t) => {
  const { conversation } = await ask(t, 'Cheap watches')
  await changeTicket(admin, conversation, { status: 'spam' })
  const inbox = await openInbox(t, conversation, { colorScheme: 'dark' })
  const state = () => inbox.locator('.state').textContent()
  await inbox.getByText('This conversation was marked as spam.').waitFor()
  await Promise.all(Array.from({ length: 120 }, () => admin.room('desk').post({ type: 'note', data: { conversation: 'other', text: 'later' } })))
  await inbox.reload()
  await shows(state, 'Spam')
  await look(inbox, 'inbox-spam')
  await button(inbox, 'Reopen').click()
  await shows(state, 'With you')
  await button(inbox, 'Close conversation').click()
  await inbox.getByText('This conversation is closed.').waitFor()
  assert.equal(await state(), 'Closed')
})

test('a new visitor learns that the desk is suspended, and is greeted when it resumes', async (t) => {
  const own = await start()
  t.after(() => own.stop())
  await (await deskAdmin(t, own.url)).close()
  const suspend = async (suspended) => { assert.equal((await call(own, 'admin', 'PUT', '/namespaces/shop', { suspended })).code, undefined) }
  await suspend(true)
  const panel = await openPanel(await pages.visit(t, await startShop(t, own.url)))
  await panel.getByText('This chat service is suspended.').waitFor()
  assert.match(await panel.locator('header').innerText(), /isn’t available/)
  await look(panel.page(), 'widget-suspended', panel)
  await suspend(false)
  await panel.getByText('How can we help?').waitFor()
})

test('on a phone, Back leads from the details to the conversation, and then to the list', async (t) => {
  const { conversation } = await ask(t, 'Hello from a phone')
  const inbox = await openInbox(t, conversation, { viewport: { width: 360, height: 740 } })
  await button(inbox, 'Details and notes').click()
  await field(inbox, 'Note for the team').waitFor()
  await inbox.goBack()
  await bubble(inbox, 'Hello from a phone').waitFor()
  await inbox.goBack()
  await inbox.getByRole('tab', { name: 'Waiting' }).waitFor()
})

test('the Korean panel writes a weekday without parentheses, and does not take "상담원" for a name', async (t) => {
  const panel = await openPanel(await pages.visit(t, `${shop}?lang=ko`, { timezoneId: 'UTC' }))
  await shows(async () => (await panel.locator('.card-title').textContent()).replace(/^.요일/, '월요일'), '월요일 오전 9:00에 상담을 다시 시작합니다.')
  await say(panel, '배송 문의')
  const conversation = await conversationOf(panel)
  const agent = await addOperator(t, node.url, admin, 'nameless')
  await agent.call('state.set', { room: 'desk', key: 'duty', data: { nameless: true } })
  await changeTicket(agent, conversation, { status: 'open', operator: 'nameless' })
  const room = agent.room(`talk.${conversation}`)
  await until(() => room.role, agent)
  await room.post('안녕하세요')
  await bubble(panel, '안녕하세요').waitFor()
  await shows(() => panel.locator('.avatar').allTextContents(), ['상', '상'])
  await look(panel.page(), 'widget-korean', panel)
})
