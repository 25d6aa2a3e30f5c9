// The operators' inbox in Chromium, against a real node. Visitors use the library.
import assert from 'node:assert/strict'
import { after, before, test } from 'node:test'
import { png } from './files.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, textsOf } from './people.mjs'
import { openPushBrowser, pushSettings, startPushService } from './push-service.mjs'
import { addOperator, answer, changeTicket, deskAdmin, deskState, field, member, openPages, screenshot, visitor } from './support.mjs'
import { shows, until } from './until.mjs'

const endings = []
const suite = { after: (end) => endings.push(end) }
let node, pages, admin, ann, bob, boss

before(async () => {
  [node, pages] = await Promise.all([start({ set: [...pushSettings, 'limits.visitors_per_hour=100', 'rooms.presence_grace=0s', 'limits.messages_per_second=0'] }), openPages()])
  admin = await deskAdmin(suite, node.url)
  for (const name of ['Ann', 'Bob']) await (await addOperator(suite, node.url, admin, name.toLowerCase(), name)).close()
  ;[ann, bob, boss] = await Promise.all(['ann', 'bob', 'admin'].map((user) => enter(suite, user)))
})
after(async () => {
  await Promise.all(endings.map((end) => end()))
  await node?.stop()
  await pages?.close()
})

const tab = (page, name) => page.getByRole('tab', { name })
const row = (page, text) => page.locator('.ticket', { hasText: text })
const ticketOf = async ({ conversation }) => (await deskState(admin, `ticket.${conversation}`))?.data
const open = (page, { conversation }) => page.evaluate((room) => { window.location.hash = room }, `talk.${conversation}`)
const received = ({ room }) => room.messages.filter(({ from }) => !from.id.startsWith('visitor.')).map(({ data }) => data.text)

async function logIn(page, user) {
  await field(page, 'User name').fill(user)
  await button(page, 'Log in').click()
}

async function enter(t, user) {
  const page = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`)
  await logIn(page, user)
  await tab(page, 'Waiting').waitFor()
  return page
}

// ask returns a new visitor who waits. Its ticket is closed at the end of the test, so that the next test has an empty queue.
async function ask(t, text, meta) {
  const guest = await visitor(t, node.url)
  await guest.room.open()
  await guest.room.post({ text, meta })
  await until(() => ticketOf(guest))
  t.after(async () => {
    await admin.call('state.set', { room: 'desk', key: `ticket.${guest.conversation}`, data: { status: 'erase' } })
    await until(async () => !await ticketOf(guest))
  })
  return guest
}

async function choose(page, action, confirmation) {
  await button(page, 'More actions').click()
  await button(page, action).click()
  await button(page.getByRole('dialog', { name: confirmation }), action).click()
}

test('an operator takes the oldest visitor, answers with a picture and hands over, and the next one closes and reopens', async (t) => {
  const first = await ask(t, 'Where is my parcel?')
  await ask(t, 'Do you ship to Jeju?')
  await shows(() => ann.locator('.ticket-text').allTextContents(), ['Where is my parcel?', 'Do you ship to Jeju?'])
  await shows(() => ann.title(), '(2) Inbox')
  await bob.getByRole('switch', { name: 'On duty' }).check()
  await button(ann, 'Next').click()
  await bubble(ann, 'Where is my parcel?').waitFor()
  await button(ann, 'Attach files').waitFor()
  await ann.locator('input[type=file]').setInputFiles({ name: 'map.png', mimeType: 'image/png', buffer: png(300, 200) })
  await answer(ann, 'It is here.')
  await shows(() => first.room.messages.map(({ data, files }) => [data.text, files.length]), [['Where is my parcel?', 0], ['It is here.', 1]], first.room)

  await button(ann, 'Hand over').click()
  await button(ann, 'Bob').click()
  await ann.getByText('Bob is answering this visitor.').waitFor()
  await button(bob.locator('.toast', { hasText: 'assigned to you' }), 'Open').click()
  await answer(bob, 'Bob here.')
  await until(() => received(first).length === 2, first.room)
  for (let reloads = 0; reloads < 3; reloads++) {
    await bob.reload()
    await bubble(bob, 'Bob here.').waitFor()
    await field(bob, 'Answer').waitFor()
    assert.equal(await bob.locator('.toast').count(), 0)
  }
  await bubble(ann, 'Bob here.').waitFor()
  await button(bob, 'Close conversation').click()
  await bob.getByText('This conversation is closed.').waitFor()
  await until(() => bob.evaluate(() => document.activeElement.matches('.talk *')))

  await ann.reload()
  await tab(ann, 'Closed').click()
  await row(ann, 'Bob here.').click()
  await until(() => ann.locator('article img').evaluateAll((all) => all.some(({ naturalWidth }) => naturalWidth > 0)))
  await button(ann, 'Reopen').click()
  await answer(ann, 'One more thing.')
  await shows(() => received(first), ['It is here.', 'Bob here.', 'One more thing.'], first.room)
})

test('three inboxes that press Next at once get three different conversations', async (t) => {
  const guests = []
  for (const text of ['one', 'two', 'three', 'four']) guests.push(await ask(t, text))
  const inboxes = [ann, bob, boss]
  for (const page of inboxes) {
    await page.getByRole('switch', { name: 'On duty' }).check()
    await page.getByRole('tab', { name: 'Waiting 4' }).waitFor()
  }
  await shows(async () => Object.keys((await deskState(admin, 'duty')).data).sort(), ['admin', 'ann', 'bob'])
  node.signal('SIGSTOP') // all three claim the same version of the oldest ticket
  try {
    await Promise.all(inboxes.map((page) => page.keyboard.press('Alt+n')))
  } finally {
    node.signal('SIGCONT')
  }
  await shows(async () => (await Promise.all(inboxes.map(textsOf))).flat().sort(), ['one', 'three', 'two'])
  const tickets = await Promise.all(guests.map(ticketOf))
  assert.deepEqual(tickets.map(({ status }) => status), ['open', 'open', 'open', 'waiting'])
  const opened = await Promise.all(inboxes.map((page) => tickets[guests.findIndex(({ conversation }) => page.url().endsWith(conversation))].operator))
  assert.deepEqual(opened, ['ann', 'bob', 'admin'])
})

test('an unclaimed conversation follows the visitor, and an answer claims it and arrives once', async (t) => {
  const guest = await ask(t, 'Anybody there?')
  await open(ann, guest)
  await bubble(ann, 'Anybody there?').waitFor()
  await guest.room.post('Hello?')
  await bubble(ann, 'Hello?').waitFor()
  assert.equal((await ticketOf(guest)).status, 'waiting')
  node.signal('SIGSTOP')
  try {
    await answer(ann, 'Yes.')
    await ann.getByText('Your answer will be sent in a moment.').waitFor()
    await ann.keyboard.press('Enter')
  } finally {
    node.signal('SIGCONT')
  }
  await bubble(ann, 'Yes.').waitFor()
  await answer(ann, 'How can I help?')
  await shows(() => received(guest), ['Yes.', 'How can I help?'], guest.room)

  await ann.getByRole('switch', { name: 'On duty' }).click()
  await button(ann, 'Go off duty').click()
  await shows(async () => (await ticketOf(guest)).status, 'waiting')
})

test('markup stays text, only a page of the shop is a link, and notes stay with the team', async (t) => {
  const markup = '<img src=x onerror=alert(1)>'
  const guest = await ask(t, markup, { page: `${node.url}/examples/shop/?item=7` })
  await guest.room.post({ type: 'contact', data: { email: 'kim@example.com', name: markup } })
  await open(ann, guest)
  const side = ann.getByRole('region', { name: 'Details and notes' })
  await side.getByRole('link', { name: `${node.url}/examples/shop/?item=7` }).waitFor()
  await shows(() => side.locator('dt:has-text("Unverified") + dd').allTextContents(), [markup, 'kim@example.com'])
  await until(async () => (await ticketOf(guest)).name === markup)
  for (const page of ['javascript:alert(1)', 'http://127.0.0.1.other.example/', 'http://shop.example@127.0.0.1/']) {
    await guest.room.post({ text: 'look', meta: { page } })
    await side.getByText(page, { exact: true }).waitFor()
    assert.equal(await side.getByRole('link').count(), 0, page)
  }

  await field(ann, 'Note for the team').fill(`Refund twice ${markup}`)
  await button(ann, 'Add note').click()
  await until(async () => (await admin.call('history', { room: 'desk', type: 'note' })).messages.length > 0)
  for (let i = 0; i < 50; i++) await admin.room('desk').post({ type: 'note', data: { conversation: 'other', text: `${i}` } })
  await open(bob, guest)
  await bob.reload() // now only a search finds the note
  await shows(() => bob.locator('.notes li > p').allTextContents(), [`Refund twice ${markup}`])
  await bubble(bob, markup).waitFor()
  assert.match(await bob.locator('.bar-title h1').textContent(), /^Visitor /, 'a typed name is no title')
  assert.equal(await bob.locator('main img').count(), 0)
  assert.doesNotMatch(JSON.stringify(await guest.chat.call('history', { room: guest.room.id, view: 'log' })), /Refund/)
  await button(ann, 'Delete note').click()
  await button(ann.getByRole('dialog'), 'Delete').click()
  await shows(() => bob.locator('.notes li').count(), 0)
})

test('canned answers are edited, and "/" inserts one without sending it', async (t) => {
  await bob.getByRole('link', { name: 'Answers' }).click()
  for (const [key, text] of [['hi', 'Hello!'], ['배송', '내일 도착합니다.'], ['old', 'Unused']]) {
    await button(bob, 'New answer').click()
    await field(bob, 'Shortcut').fill(key)
    await field(bob, 'Text').fill(text)
    await button(bob, 'Save').click()
    await button(bob, `Edit /${key}`).waitFor()
  }
  await button(bob, 'Edit /hi').click()
  await field(bob, 'Text').fill('Hello, how can I help?')
  await button(bob, 'Save').click()
  await button(bob, 'Delete /old').click()
  await button(bob, 'Delete').click()

  const guest = await ask(t, 'Hi')
  await open(ann, guest)
  await bubble(ann, 'Hi').waitFor()
  await field(ann, 'Answer').fill('/')
  await shows(() => ann.getByRole('option').allTextContents(), ['/hi Hello, how can I help?', '/배송 내일 도착합니다.'])
  await checkAccess(ann)
  await screenshot(ann, 'inbox-canned-choice')
  for (const key of ['ArrowDown', 'Enter', 'Space', '/', 'h', 'Tab']) await ann.keyboard.press(key)
  await shows(() => field(ann, 'Answer').inputValue(), '내일 도착합니다. Hello, how can I help?')
  await ann.keyboard.press('Enter')
  await shows(() => received(guest), ['내일 도착합니다. Hello, how can I help?'], guest.room)
})

test('the search finds a conversation, spam bans its visitor, and erasing removes it', async (t) => {
  const guest = await ask(t, 'Cheap watches for sale')
  await ann.getByRole('searchbox').fill('watches')
  await row(ann, 'Cheap watches').click()
  await bubble(ann, 'Cheap watches for sale').waitFor()
  await button(ann, 'Clear').click()
  await choose(ann, 'Mark as spam', 'Ban this visitor')
  await tab(ann, 'Closed').click()
  await row(ann, 'Cheap watches').getByText('Spam').waitFor()
  await assert.rejects(guest.room.post('More watches'))
  const code = guest.conversation.slice(0, 4)
  for (const query of [code, `Visitor ${code.toUpperCase()}`]) {
    await ann.getByRole('searchbox').fill(query)
    await tab(ann, 'Closed').waitFor({ state: 'detached' })
    await row(ann, 'Cheap watches').waitFor()
    await button(ann, 'Clear').click()
  }
  await choose(ann, 'Erase', 'Erase this conversation')
  await row(ann, 'Cheap watches').waitFor({ state: 'detached' })
  await open(ann, guest)
  await ann.getByText('This conversation was erased').waitFor()
})

test('an edit and a deletion reach the lists, an open search and a conversation that nobody has taken', async (t) => {
  const guest = await ask(t, 'walrus one')
  const room = admin.room(guest.room.id)
  const sent = await room.post('walrus card 4111')
  const texts = (page) => page.locator('.ticket-text', { hasText: 'walrus' }).allTextContents()
  const all = async () => [await texts(ann), (await texts(bob)).sort(), await textsOf(ann)]
  await tab(ann, 'Waiting').click()
  await open(ann, guest)
  await bob.evaluate(() => { window.location.hash = '' })
  await bob.getByRole('searchbox').fill('walrus')
  t.after(() => button(bob, 'Clear').click())
  await shows(all, [['walrus card 4111'], ['walrus card 4111', 'walrus one'], ['walrus one', 'walrus card 4111']])
  room.edit(sent, { text: 'walrus card' })
  await shows(all, [['walrus card'], ['walrus card', 'walrus one'], ['walrus one', 'walrus card']])

  await changeTicket(admin, guest.conversation, { status: 'closed' })
  await tab(ann, 'Closed').click()
  await shows(() => texts(ann), ['walrus card'])
  room.delete(sent)
  await shows(async () => [await texts(ann), await texts(bob), await ann.getByText('walrus card').count()], [['walrus one'], ['walrus one'], 0])
})

test('an admin adds and removes an operator, and sets the panel and the hours', async (t) => {
  const cat = await pages.visit(t, `${node.url}/support/inbox/`)
  await logIn(cat, 'shop/cat')
  await cat.getByText('cat isn’t an operator').waitFor()
  await boss.getByRole('link', { name: 'Settings' }).click()
  await field(boss, 'User name').fill('not a name')
  await button(boss, 'Add operator').click()
  await boss.getByRole('alert').getByText('A user name can have').waitFor()
  await field(boss, 'User name').fill('cat')
  await boss.getByLabel('Password, for a new account').fill('a long new password')
  await button(boss, 'Add operator').click()
  await tab(cat, 'Waiting').waitFor()
  assert.equal((await admin.call('user.get', { user: 'cat' })).user, 'cat')
  assert.equal(await cat.getByRole('link', { name: 'Settings' }).count(), 0)
  await button(boss, 'Remove cat').click()
  await button(boss, 'Remove').click()
  await cat.getByText('cat isn’t an operator').waitFor()
  await button(cat, 'Log out').click()
  await button(cat, 'Log in').waitFor()
  await cat.reload()
  await button(cat, 'Log in').waitFor()

  const [panel, hours] = ['Chat panel', 'Office hours'].map((name) => boss.getByRole('region', { name }))
  await field(panel, 'Greeting').fill('Welcome!')
  await panel.getByLabel('Colour').fill('#3355aa')
  await field(panel, 'Bot').fill('ann')
  await button(panel, 'Save').click()
  await panel.getByText('The bot can’t be an operator').waitFor()
  await field(panel, 'Bot').fill('robot')
  await button(panel, 'Save').click()
  await hours.getByRole('switch').check()
  await hours.getByLabel('Time zone').selectOption('Asia/Seoul')
  await hours.getByLabel('Tuesday, until').fill('02:00')
  await hours.getByLabel('Monday, until').fill('00:00')
  await button(hours, 'Remove hours on Friday').click()
  await field(hours, 'Holidays').fill('2027-01-01')
  await button(hours, 'Save').click()
  const usual = [['09:00', '18:00']]
  const week = { mon: [['09:00', '24:00']], tue: [['09:00', '02:00']], wed: usual, thu: usual, fri: [], sat: [], sun: [] }
  await shows(async () => (await deskState(admin, 'settings'))?.data, {
    greeting: 'Welcome!', color: '#3355aa', bot: 'robot', hours: { zone: 'Asia/Seoul', week, closed: ['2027-01-01'] },
  })
  await until(async () => (await (await fetch(`${node.url}/api/v1/support/shop`)).json()).greeting === 'Welcome!')
  await checkAccess(boss)
  await screenshot(boss, 'inbox-hours')

  const stored = async () => (await deskState(admin, 'settings')).data.hours
  await hours.getByRole('switch').uncheck()
  await button(hours, 'Save').click()
  await shows(stored, undefined)
  await boss.reload()
  await hours.getByRole('switch').check()
  await button(hours, 'Save').click()
  await shows(stored, { zone: 'Asia/Seoul', week, closed: ['2027-01-01'] })
  await admin.room('desk').setState('settings', undefined)
})

test('the settings take the name of an operator or a bot with the desk before it, as the login does', async () => {
  await boss.getByRole('link', { name: 'Settings' }).click()
  await field(boss, 'User name').fill('shop/eve')
  await boss.getByLabel('Password, for a new account').fill('a long new password')
  await button(boss, 'Add operator').click()
  await button(boss, 'Remove eve').waitFor()

  const panel = boss.getByRole('region', { name: 'Chat panel' })
  await field(panel, 'Bot').fill('shop/helper')
  await button(panel, 'Save').click()
  await shows(async () => (await deskState(admin, 'settings'))?.data?.bot, 'helper')
  await admin.room('desk').setState('settings', undefined)
  await admin.room('desk').moderation.kick('eve')
})

test('a claim in another tab is no hand-over, and each control is large enough for a finger', async (t) => {
  const guest = await ask(t, 'Is the shop open today?')
  const phone = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`, { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true })
  await logIn(phone, 'admin')
  await tab(phone, 'Mine').click()
  await open(boss, guest)
  await answer(boss, 'Until six.')
  await row(phone, 'Until six.').waitFor()
  assert.equal(await phone.locator('.toast').count(), 0)
  for (const [screen, ready] of [['', '.ticket'], [`talk.${guest.conversation}`, '.answer textarea'], ['canned', '.screen'], ['settings', '.form']]) {
    await phone.evaluate((hash) => { window.location.hash = hash }, screen)
    await phone.locator(ready).first().waitFor()
    const small = await phone.locator('.inbox :is(button, a, select, .switch):not(article *):visible').evaluateAll((all) => (
      all.filter((control) => Math.min(control.offsetWidth, control.offsetHeight) < 44).map((control) => control.outerHTML)))
    assert.deepEqual(small, [], screen)
    assert.ok(await phone.locator('.inbox').evaluate((box) => box.scrollWidth <= box.clientWidth), screen)
    await screenshot(phone, `inbox-touch-${ready.replace(/\W/g, '')}`)
  }
})

test('each screen passes axe and fits, wide in English and light, and narrow in Korean and dark', async (t) => {
  const guest = await ask(t, '주문한 운동화가 아직 안 왔어요.', { page: `${node.url}/examples/shop/` })
  await ask(t, 'Can I change the size of my order?')
  await guest.room.post({ type: 'contact', data: { email: 'hana@example.com', name: '김하나' } })
  await admin.room('desk').post({ type: 'note', data: { conversation: guest.conversation, text: 'Second late parcel this month. Offer a coupon.' } })
  await open(boss, guest)
  await answer(boss, '불편을 드려 죄송합니다. 바로 확인해 볼게요.')
  await until(() => received(guest).length > 0, guest.room)
  for (const look of ['wide', 'narrow']) {
    const check = async (name, ready) => {
      await boss.locator(ready).first().waitFor()
      await checkAccess(boss, `${look} ${name}`)
      const overflows = await boss.locator('.inbox, .inbox > *').evaluateAll((all) => all.filter((box) => box.scrollWidth > box.clientWidth + 1).map((box) => box.className))
      assert.deepEqual(overflows, [], `${look} ${name}`)
      await screenshot(boss, `inbox-${look}-${name}`)
    }
    await open(boss, guest)
    await check('talk', 'article')
    if (look === 'narrow') {
      await button(boss, '고객 정보와 메모').click()
      await check('notes', '.notes li')
    }
    for (const [screen, ready] of [['canned', '.entries li'], ['figures', '.screen-wide'], ['settings', '.form'], ['', '.ticket']]) {
      await boss.evaluate((hash) => { window.location.hash = hash }, screen)
      await check(screen || 'lists', ready)
    }
    if (look === 'narrow') break
    await button(boss, 'Your account').click()
    await button(boss, '한국어').click()
    await Promise.all([boss.setViewportSize({ width: 360, height: 740 }), boss.emulateMedia({ colorScheme: 'dark' })])
  }
})

test('the page installs, and a tap on the push of a waiting visitor opens the conversation', async (t) => {
  const service = await startPushService()
  const browser = await openPushBrowser(service)
  t.after(async () => {
    await browser.close()
    service.close()
  })
  await browser.context.grantPermissions(['notifications'])
  await (await addOperator(t, node.url, admin, 'dan')).close()
  const page = await browser.context.newPage()
  await page.goto(`${node.url}/support/inbox/?desk=shop`)
  await logIn(page, 'dan')
  await page.getByRole('switch', { name: 'On duty' }).check()
  await button(page, 'Your account').click()
  await button(page, 'Turn on notifications').click()
  await page.getByText('Notifications are on.').waitFor()
  const dan = await member(t, node.url, 'dan')
  for (const [menu, choice, lang] of [['Your account', '한국어', 'ko'], ['내 계정', 'English', 'en']]) {
    await button(page, menu).click()
    await button(page, choice).click()
    await shows(async () => (await dan.call('settings.get', {})).settings['madang.push']?.lang, lang)
  }
  await dan.close()
  const devtools = await browser.context.newCDPSession(page)
  await shows(async () => (await devtools.send('Page.getInstallabilityErrors')).installabilityErrors, [])
  await page.goto('about:blank')

  const guest = await ask(t, 'My secret question')
  await until(async () => (await browser.shown(node.url)).length > 0)
  const [{ notification }] = browser.subscription.received
  assert.doesNotMatch(JSON.stringify(notification), /secret/)
  const [link] = await browser.tap(node.url, 'A visitor is waiting.')
  await page.goto(link)
  await bubble(page, 'My secret question').waitFor()

  await changeTicket(admin, guest.conversation, { status: 'open', operator: 'dan' })
  await answer(page, 'I am here.')
  await until(() => received(guest).length > 0, guest.room)
  await page.goto('about:blank')
  await guest.room.post('Thank you')
  await until(async () => (await browser.shown(node.url)).some((text) => text.includes('Thank you')))
  assert.deepEqual(await browser.tap(node.url, 'Thank you'), [`${node.url}/support/inbox/#${guest.room.id}`])
  assert.deepEqual(browser.faults, [])
})
