// The open room of the chat page: its header, threads, links, settings and members.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, afterEach, before, test } from 'node:test'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, button, checkAccess, elsewhere, openBrowser, say, textsOf } from './people.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => {
  node = await start({ set: ['limits.messages_per_second=0'] })
  browser = await openBrowser(node.url)
})
afterEach(() => browser.closePages())
after(async () => {
  await browser?.close()
  await node?.stop()
  assert.deepEqual(browser.faults, [])
})

const wide = { viewport: { width: 1280, height: 800 } }
const dialog = (page) => page.locator('dialog')
const popup = (page) => page.locator('.popup')
const panel = (page) => page.locator('.details')
const idsOf = (list) => list.items.map((item) => item.user?.id ?? item.id)

// ownNode starts a node for a test that would spoil the shared one for the next tests.
async function ownNode(t) {
  const own = await start()
  t.after(() => own.stop())
  return own
}

async function chooseInMenu(page, name) {
  await button(page, 'Room options').click()
  await popup(page).getByRole('button', { name }).click()
}

async function manage(page, name, action) {
  await button(page, `Manage ${name}`).click()
  await button(popup(page), action).click()
}

async function invite(page, name) {
  await button(page, 'Invite people').click()
  await page.getByLabel('People to invite').fill(name)
  await dialog(page).locator('.person', { hasText: name }).waitFor()
  await page.keyboard.press('Enter')
  await button(page, `Remove ${name}`).waitFor()
  await button(page, 'Invite').click()
}

test('users choose how a room notifies them and where it stands in their list', async (t) => {
  const [amy, ben] = await Promise.all([elsewhere(t, node.url, 'amy'), elsewhere(t, node.url, 'ben')])
  const room = await ben.create('choices', { kind: 'private', name: 'Choices', members: ['amy'] })
  await room.post('first')
  const own = amy.room('choices')
  const page = await browser.enter('amy', { hash: '#choices' })
  await until(() => own.readUntil > 0, own)

  await chooseInMenu(page, 'Notifications')
  await page.getByRole('radio', { name: 'Off' }).check()
  await page.getByLabel('For how long').selectOption('For 8 hours')
  await checkAccess(page, 'notifications')
  await button(page, 'Save').click()
  await page.locator('.bar-title').getByRole('img', { name: 'Notifications are off' }).waitFor()
  await shows(() => [own.notifyOwn, Math.round((own.notifyUntil - Date.now()) / 3_600_000)], ['none', 8], own)
  await chooseInMenu(page, 'Pin to top')
  await until(() => own.pinnedAt, own)
  await chooseInMenu(page, 'Archive')
  await until(() => own.archived, own)

  await own.markUnread() // on another device, while the page shows the room
  await button(page, 'Room options').click()
  await button(popup(page), 'Mark as read').waitFor()
  await page.keyboard.press('Escape')
  await page.clock.install()
  const second = await room.post('second')
  await bubble(page, 'second').waitFor()
  await page.clock.runFor(1000)
  await chooseInMenu(page, 'Unpin from top') // this call would follow a read mark on the same connection
  await until(() => !own.pinnedAt, own)
  assert.deepEqual([own.markedUnread, own.readUntil < second.seq], [true, true])
  await chooseInMenu(page, 'Mark as read')
  await shows(() => [own.markedUnread, own.unread], [false, 0], own)

  await chooseInMenu(page, 'Mark as unread')
  await page.locator('.room-none').waitFor()
  await until(() => own.markedUnread, own)
  await page.goto(`${node.url}/chat/#choices`)
  await until(() => !own.markedUnread, own)

  await chooseInMenu(page, 'Clear history')
  await button(dialog(page), 'Clear history').click()
  await bubble(page, 'first').waitFor({ state: 'detached' })
  await chooseInMenu(page, 'Hide')
  await until(() => own.hidden, own)
  await button(page, 'Undo').click()
  await until(() => !own.hidden, own)
})

test('a direct room shows presence, and its menu adds a contact and blocks', async (t) => {
  const [cy, di] = await Promise.all([elsewhere(t, node.url, 'cy'), elsewhere(t, node.url, 'di')])
  const page = await browser.enter('cy', { hash: '#dm~cy~di' })
  await say(page, 'hello')
  await di.direct('cy').post('hi') // her answer lets the room show her presence
  await page.locator('.bar-title').getByText('online', { exact: true }).waitFor()
  await chooseInMenu(page, 'View profile')
  await popup(page).getByRole('heading', { name: 'di' }).waitFor()
  await checkAccess(page, 'profile')
  await button(page, 'Add contact').click()
  await shows(() => di.contacts.items.map(({ status }) => status), ['requested'], di.contacts)
  await di.close()
  await page.locator('.bar-title').getByText('last seen').waitFor()

  await chooseInMenu(page, 'Block')
  await button(dialog(page), 'Block').click()
  await page.getByText('You blocked di.').waitFor()
  await cy.blocks.reload()
  assert.deepEqual(idsOf(cy.blocks), ['di'])
  await button(page, 'Unblock').click()
  await page.locator('textarea').waitFor()

  await page.goto(`${node.url}/chat/#dm~cy~cy`)
  await page.getByRole('heading', { name: 'Saved messages' }).waitFor()
  await say(page, 'a note')
})

test('a thread has its own panel, read mark and links', async (t) => {
  const [eli, flo] = await Promise.all([elsewhere(t, node.url, 'eli'), elsewhere(t, node.url, 'flo')])
  const room = await flo.create('plans', { kind: 'private', name: 'Plans', members: ['eli'] })
  const root = await room.post('Where do we eat?')
  const answer = await room.thread(root.seq).post('Noodles?')
  const page = await browser.enter('eli', { hash: '#plans', permissions: ['clipboard-read', 'clipboard-write'], ...wide })
  await button(page, 'Threads').click()
  await panel(page).getByRole('button', { name: /Where do we eat.*1 new/ }).click()
  await bubble(panel(page), 'Noodles?').waitFor()
  const { threads } = eli.room('plans')
  await shows(() => threads.items.map(({ answers }) => answers.unread), [0], threads)
  await say(panel(page), 'Yes')
  await page.locator('.room .thread-summary', { hasText: '2 replies' }).waitFor()
  assert.deepEqual(await textsOf(page.locator('.room')), ['Where do we eat?'])

  await bubble(panel(page), 'Noodles?').hover()
  await button(panel(page), 'Show more').click()
  await button(page, 'Copy link').click()
  await page.getByText('Link copied').waitFor()
  const link = await page.evaluate(() => window.navigator.clipboard.readText())
  assert.equal(link, `${node.url}/chat/#plans/${answer.seq}`)
  await panel(page).locator('textarea').press('Escape')
  await panel(page).waitFor({ state: 'detached' })
  await page.goto('about:blank')
  await page.goto(link)
  await panel(page).locator('.row-marked', { hasText: 'Noodles?' }).waitFor()
  await page.goto(`${node.url}/chat/#plans/${root.seq}`)
  await page.locator('.room .row-marked', { hasText: 'Where do we eat?' }).waitFor()
  await page.goto(`${node.url}/chat/#plans/999`)
  await page.getByText('This message is no longer available.').waitFor()

  await page.locator('.room button.from').click()
  await button(popup(page), 'Message').click()
  await page.locator('.bar-title').getByRole('heading', { name: 'flo' }).waitFor()
})

test('an owner changes the settings, announces and deletes the room', async (t) => {
  const [gil] = await Promise.all([elsewhere(t, node.url, 'gil'), elsewhere(t, node.url, 'hal')])
  const room = await gil.create('club', { kind: 'private', name: 'Club', members: ['hal'] })
  await room.open()
  const [owner, member] = await Promise.all(['gil', 'hal'].map((name) => browser.enter(name, { hash: '#club', ...wide })))
  await button(member, 'Members and settings').click()
  await panel(member).locator('.member', { hasText: 'Owner' }).waitFor()
  await shows(() => panel(member).locator('.menu > button').allTextContents(), ['Files', 'Leave room'])
  assert.equal(await button(member, 'Manage gil').count(), 0)
  await member.locator('.bar-title').getByRole('img', { name: 'Private room' }).waitFor()

  await button(owner, 'Members and settings').click()
  await button(owner, 'Post an announcement').click()
  await dialog(owner).getByRole('textbox').fill('We meet on Friday')
  await button(owner, 'Post').click()
  await member.locator('.announcement-bar', { hasText: 'We meet on Friday' }).waitFor()
  await button(member, 'Dismiss announcement').click()
  await member.locator('.announcement-bar').waitFor({ state: 'detached' })
  await room.moderation.announce('No, on **Monday**')
  await member.locator('.announcement-bar').getByText('No, on Monday').click()
  await member.locator('.row-marked', { hasText: 'No, on Monday' }).waitFor()

  await button(owner, 'Room settings').click()
  await owner.getByLabel('Room name').fill('Chess club')
  await owner.getByLabel('Topic').fill('<b>Openings</b>')
  await button(owner, 'Save').click()
  await member.locator('.bar-title', { hasText: /Chess club.*<b>Openings<\/b>/ }).waitFor()
  await owner.getByLabel('History for new members').selectOption('Hidden')
  await owner.getByLabel('Default notifications').selectOption('Mentions only')
  await owner.getByLabel('Slow mode').selectOption('30 seconds')
  await shows(() => [room.history, room.notifyDefault, room.slowMode], ['joined', 'mentions', 30], room)
  await member.getByText('Wait 30 seconds between messages.').waitFor()
  const visibility = owner.getByLabel('Who can join')
  await visibility.selectOption('public')
  await button(owner, 'Cancel').click()
  await until(async () => await visibility.inputValue() === 'private')
  await visibility.selectOption('public')
  await button(owner, 'Make public').click()
  await member.locator('.bar-title').getByRole('img', { name: 'Public room' }).waitFor()

  await button(owner, 'Delete room').click()
  await button(dialog(owner), 'Delete room').click()
  await Promise.all([owner, member].map((page) => page.locator('.room-none').waitFor()))
})

test('an owner invites, mutes, bans and appoints members, and hands the room over', async (t) => {
  const [ida, jon] = await Promise.all(['ida', 'jon', 'kim'].map((name) => elsewhere(t, node.url, name)))
  const fans = Array.from({ length: 100 }, (_, i) => `fan${100 + i}`)
  const room = await ida.create('team', { kind: 'private', name: 'Team', members: fans })
  const page = await browser.enter('ida', { hash: '#team', ...wide })
  await button(page, 'Members and settings').click()
  await button(panel(page), 'Show more').click()
  await panel(page).locator('.member', { hasText: 'You · Owner' }).waitFor()

  await button(page, 'Invite people').click()
  await page.getByLabel('People to invite').fill('jonn')
  await page.getByText('No one found for “jonn”.').waitFor()
  await page.keyboard.press('Enter')
  assert.ok(await button(page, 'Invite').isDisabled())
  await button(page, 'Cancel').click()
  await invite(page, 'jon')
  await panel(page).getByRole('heading', { name: '102 members' }).waitFor()
  await page.getByLabel('Search members').fill('jo')
  await until(async () => await panel(page).locator('.member').count() === 1)

  const his = jon.room('team')
  await manage(page, 'jon', 'Make operator')
  await shows(() => his.role, 'operator', his)
  await manage(page, 'jon', 'Mute')
  await button(dialog(page), 'Mute').click()
  await panel(page).getByText('Operator · Muted').waitFor()
  await button(page, 'Muted users').click()
  await button(page, 'Unmute: jon').click()
  await page.getByText('No one is muted.').waitFor()
  await button(page, 'Back').click()

  await page.getByLabel('Search members').fill('jon')
  await manage(page, 'jon', 'Ban')
  await button(dialog(page), 'Ban').click()
  await page.getByText('No members found.').waitFor()
  await invite(page, 'jon')
  await page.getByText('jon is banned from this room.').waitFor()
  await button(page, 'Unban and invite').click()
  await shows(() => his.role, 'member', his)
  await room.moderation.ban('kim')
  await button(page, 'Banned users').click()
  await button(page, 'Unban: kim').click()
  await page.getByText('No one is banned.').waitFor()
  await button(page, 'Back').click()
  await manage(page, 'fan100', 'Remove from room')
  await button(dialog(page), 'Remove from room').click()
  await button(page, 'Manage fan100').waitFor({ state: 'detached' })

  await button(page, 'Leave room').click()
  await page.getByText('You’re the only owner.').waitFor()
  await dialog(page).getByLabel('Search members').fill('jon')
  await dialog(page).getByRole('radio', { name: 'jon' }).check()
  await button(page, 'Make owner and leave').click()
  await shows(() => [his.role, room.role], ['owner', undefined], his)
})

test('a narrow page shows the newest pin, and closes a panel for a link to a message', async (t) => {
  const ray = await elsewhere(t, node.url, 'ray')
  const room = await ray.create('pins', { kind: 'private', name: 'Pins' })
  const older = await room.post('older pin')
  const newer = await room.post('newer pin')
  for (const { seq } of [older, newer]) await room.moderation.pin(seq, true)
  const page = await browser.enter('ray', { hash: '#pins', viewport: { width: 768, height: 800 }, serviceWorkers: 'block' })
  await page.locator('.pins', { hasText: 'newer pin' }).click()
  await page.locator('.pins', { hasText: 'older pin' }).waitFor()
  await button(page, 'Threads').click()
  await page.getByText('No threads yet.').waitFor()
  await page.goto(`${node.url}/chat/#pins/${older.seq}`)
  await page.locator('.row-marked', { hasText: 'older pin' }).waitFor()
  await room.clear()
  await page.locator('.pins').waitFor({ state: 'detached' })

  await page.route('**/lib/hashed/panels-*.js', (request) => request.abort())
  await page.reload()
  await button(page, 'Threads').click()
  await page.getByText('Couldn’t load this panel.').waitFor()
})

test('an owner appoints a second one and leaves, and an invitation opens the room again', async (t) => {
  const [sam, tia] = await Promise.all([elsewhere(t, node.url, 'sam'), elsewhere(t, node.url, 'tia')])
  await sam.create('pair', { kind: 'private', name: 'Pair', members: ['tia'] })
  const page = await browser.enter('sam', { hash: '#pair', ...wide })
  await button(page, 'Members and settings').click()
  await manage(page, 'tia', 'Make owner')
  await button(dialog(page), 'Make owner').click()
  await button(page, 'Manage tia').waitFor({ state: 'detached' })
  await button(page, 'Leave room').click()
  await button(dialog(page), 'Leave room').click()
  await page.waitForURL(({ hash }) => !hash)
  await page.goto(`${node.url}/chat/#pair`)
  await button(page, 'Try again').click()
  await page.locator('.room-none').getByRole('alert').waitFor()
  await tia.room('pair').invite('sam')
  await say(page, 'back again')
})

test('axe-core finds nothing in the panels, on a screen, a tablet and a phone', async (t) => {
  const names = { min: '김민준', noa: 'Noa Levi' }
  const [lea, min, noa] = await Promise.all(['lea', 'min', 'noa'].map((id) => elsewhere(t, node.url, id)))
  for (const chat of [min, noa]) await chat.setProfile({ name: names[chat.me.id] })
  const room = await lea.create('trip', { kind: 'private', name: 'Jeju trip', members: ['min', 'noa'], attributes: { topic: 'Flights, rooms and food for May' } })
  const root = await min.room('trip').post('숙소는 서귀포 쪽이 어때요? 바다가 보이는 곳이 있어요.')
  await noa.room('trip').thread(root.seq).post('Looks great. How far is it from the airport?')
  await min.room('trip').thread(root.seq).post('차로 50분쯤 걸려요.')
  await room.post('I booked the flights for all of us.')
  await room.moderation.announce('Bring your passport. We meet at gate 12 at 7:30.')
  await room.moderation.mute('noa', { seconds: 3600 })
  for (const [size, options] of Object.entries({
    screen: wide,
    tablet: { viewport: { width: 768, height: 900 }, locale: 'ko' },
    phone: { viewport: { width: 360, height: 740 }, locale: 'ko', colorScheme: 'dark', hasTouch: true, isMobile: true },
  })) {
    const page = await browser.enter('lea', { hash: '#trip', ...options })
    const look = async (name, pressed, awaited) => {
      await page.locator(pressed).last().click()
      await page.locator(awaited).first().waitFor()
      if (size !== 'tablet' || name === 'thread') await checkAccess(page, `${size} ${name}`)
    }
    await look('menu', '.room > .bar .icon-more', '.popup .icon-archive')
    await look('threads', '.popup .icon-thread', '.thread-row')
    await look('thread', '.thread-row', '.details article')
    await shows(() => page.locator('.room').isVisible(), size === 'screen')
    await page.locator('.details > .bar .icon-close').click()
    await look('details', '.room > .bar .icon-people', '.member')
    await look('invite', '.details .icon-addPerson', '.people-picker')
    await page.keyboard.press('Escape')
    await look('leave', '.details .icon-logOut', 'dialog .person')
    await page.keyboard.press('Escape')
    await look('muted', '.details .icon-bellOff', '.member > .button')
    await page.locator('.details .icon-back').click()
    await look('settings', '.details .icon-sliders', '.room-settings')
    await page.context().close()
  }
})

test('the rules of the namespace decide who invites, and whom one can find', async (t) => {
  const { url } = await ownNode(t)
  const [admin, oli] = await Promise.all(['admin', 'oli', 'pam'].map((name) => elsewhere(t, url, name)))
  await admin.rules.set({ findUsers: 'none', acceptInvitations: true })
  await oli.create('closed', { kind: 'private', name: 'Closed' })
  await oli.direct('pam').post('hello')
  const page = await browser.enter('oli', { origin: url, hash: '#closed', ...wide })
  await button(page, 'Members and settings').click()
  await button(page, 'Invite people').click()
  await page.getByText('Searching for people is turned off here.').waitFor()
  await page.keyboard.press('Escape')
  await invite(page, 'pam')
  await page.getByText('Sent 1 invitation').waitFor()
  await button(page, 'Pending invitations').click()
  await button(page, 'Revoke: pam').click()
  await page.getByText('No pending invitations.').waitFor()
})

test('without a connection, a room that was just read shows its messages', async (t) => {
  const { url, kill } = await ownNode(t)
  const page = await browser.enter('quin', { origin: url })
  await say(page, 'read a minute ago')
  await page.goto(`${url}/chat/#`)
  await page.locator('.room-none').waitFor()
  await kill()
  await page.locator('.banner').waitFor()
  await page.goto(`${url}/chat/#lobby`)
  await bubble(page, 'read a minute ago').waitFor()
  await page.goto(`${url}/chat/#unseen`)
  await page.getByText('Messages will load when you reconnect.').waitFor()
})

test('a mention in a closed thread of the open room gets a toast that opens it', async (t) => {
  const [, wes] = await Promise.all([elsewhere(t, node.url, 'val'), elsewhere(t, node.url, 'wes')])
  const room = await wes.create('asides', { kind: 'private', members: ['val'] })
  const { seq } = await room.post('question')
  const page = await browser.enter('val', { hash: '#asides', ...wide })
  await bubble(page, 'question').waitFor()
  await room.thread(seq).post({ data: { text: 'your turn' }, mentions: ['val'] })
  await button(page, 'Open').click()
  await panel(page).locator('.row-marked', { hasText: 'your turn' }).waitFor()
})

test('a quote of a message that is not loaded follows its edit, its deletion and the clearing of the room', async (t) => {
  const xia = await elsewhere(t, node.url, 'xia')
  const room = await xia.create('quotes', { kind: 'private' })
  const first = await room.post('first words')
  await fillRoom(node, 'xia', 'quotes', numbered(120))
  await room.post({ data: { text: 'indeed' }, replyTo: first.seq })
  const page = await browser.enter('xia', { hash: '#quotes', ...wide })
  const quotes = (hasText) => page.locator('.quote', { hasText }).waitFor()
  await quotes('first words')
  assert.equal(await bubble(page, 'first words').count(), 0)
  room.edit(first, { text: 'other words' })
  await quotes('other words')
  room.delete(first)
  await quotes('deleted')
  await room.clear(first.seq)
  await quotes('Earlier message')
})

test('the tools of a message do not return when its thread closes', async (t) => {
  const room = await (await elsewhere(t, node.url, 'ted')).create('tools', { kind: 'private' })
  await room.thread((await room.post('question')).seq).post('answer')
  const page = await browser.enter('ted', { hash: '#tools', ...wide })
  await page.locator('.thread-summary').click()
  await bubble(panel(page), 'answer').waitFor()
  await button(panel(page), 'Close').click()
  await page.locator('.thread-summary:focus').waitFor()
  await shows(() => page.locator('.tools').count(), 0)
})

test('a muted admin keeps the text field and can write', async (t) => {
  const [, oz] = await Promise.all([elsewhere(t, node.url, 'admin'), elsewhere(t, node.url, 'oz')])
  const room = await oz.create('hush', { kind: 'private', members: ['admin'] })
  await room.moderation.mute('admin', { seconds: 600 })
  await say(await browser.enter('admin', { hash: '#hush' }), 'still here')
})

test('the search of a room finds by words, by writer and by file name, and shows the year of older messages', async (t) => {
  const { url } = await ownNode(t)
  const [ann, bob] = await Promise.all(['ann', 'bob'].map((name) => elsewhere(t, url, name)))
  for (const id of ['farm', 'town']) await ann.create(id, { kind: 'private', name: id, members: ['bob', 'cy'] })
  const send = async (chat, id, content) => {
    const room = chat.room(id)
    await room.open()
    room.send(content)
    await until(() => room.messages.every(({ status }) => status === 'sent'), room)
  }
  await send(ann, 'farm', 'red apples')
  await send(bob, 'farm', 'green apples')
  await send(bob, 'farm', 'plums')
  await send(bob, 'town', 'town apples')

  const page = await browser.enter('cy', { origin: url, hash: '#farm', ...wide })
  await button(page, 'Attach files').waitFor()
  await page.locator('input[type=file]').setInputFiles({ name: 'harvest.txt', mimeType: 'text/plain', buffer: Buffer.from('much') })
  await say(page, 'the list')
  const year = new Date().getFullYear()
  await page.clock.setFixedTime(new Date(year + 1, 5, 1))
  const found = (wanted) => shows(() => panel(page).locator('.excerpt').allTextContents(), wanted)
  await chooseInMenu(page, 'Search this room')
  await panel(page).locator('input:focus').fill('harvest')
  await found(['the list · harvest.txt'])
  await panel(page).getByRole('searchbox').fill('apples')
  await found(['green apples', 'red apples'])
  assert.match(await panel(page).locator('.result small').first().textContent(), new RegExp(`^\\w+ \\d+, ${year}$`))
  await checkAccess(page)

  await button(page, 'Filter by writer').click()
  await panel(page).locator('.person', { hasText: 'bob' }).click()
  await found(['green apples'])
  await page.keyboard.press('Escape') // it empties the field, and the panel stays
  await found(['plums', 'green apples'])
  await panel(page).getByRole('button', { name: 'green apples' }).click()
  await page.locator('.row-marked', { hasText: 'green apples' }).waitFor()
  await panel(page).getByRole('searchbox').fill('red')
  await panel(page).getByText('No messages found.').waitFor()
  await button(page, 'From bob').click()
  await found(['red apples'])

  await page.locator('.rooms').getByRole('searchbox').fill('town apples')
  await page.locator('.rooms .result .room-row-time', { hasText: `, ${year}` }).waitFor()
})

test('Back closes the thread, and then the room', async (t) => {
  const room = await (await elsewhere(t, node.url, 'ada')).create('steps', { kind: 'private', name: 'Steps', members: ['bea'] })
  room.send('a question')
  const page = await browser.enter('bea', { viewport: { width: 390, height: 760 } })
  const screen = (wanted) => shows(() => page.locator('.page > section:visible').evaluateAll((all) => all.map(({ ariaLabel }) => ariaLabel)), [wanted])
  const back = async (wanted) => {
    await page.evaluate(() => { window.history.back() })
    await screen(wanted)
  }
  const openRoom = async () => {
    await page.getByRole('link', { name: 'Steps' }).click()
    await screen('Steps')
  }
  const openThread = async () => {
    await bubble(page.locator('.room'), 'a question').hover()
    await button(page, 'Reply in thread').click()
    await screen('Thread')
  }
  await page.locator('.bar .only-phone').click()
  await openRoom()
  await openThread()
  await back('Steps')
  await openThread()
  await back('Steps')
  await back('Chats')

  // A thread that has ended in another way costs no press.
  for (const end of [() => button(panel(page), 'Close').click(), () => page.reload()]) {
    await openRoom()
    for (let round = 0; round < 2; round++) {
      await openThread()
      await end()
      await screen('Steps')
    }
    await back('Chats')
  }
})
