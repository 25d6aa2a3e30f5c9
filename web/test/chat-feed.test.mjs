// What the feed and the composer show beside plain messages: events, mentions, mutes, reactions, receipts and days.
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { after, afterEach, before, test } from 'node:test'
import axe from 'axe-core'
import { fillRoom, numbered } from './chats.mjs'
import { start } from './madang.mjs'
import { bubble, elsewhere, openBrowser, say, write } from './people.mjs'
import { shows, until } from './until.mjs'

const phone = { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true }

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

// group makes a private room of Ann, and opens it in the page of its first member.
async function group(t, id, members, options = {}) {
  const ann = await elsewhere(t, node.url, 'ann')
  const room = await ann.create(id, { kind: 'private', name: id, members })
  await room.timeline.open()
  const page = await browser.enter(members[0], { hash: `#${id}`, reducedMotion: 'reduce', ...options })
  await page.locator('.event').first().waitFor()
  return { ann, room, page }
}

const button = (page, name) => page.getByRole('button', { name, exact: true })
const rowOf = (page, text) => page.locator('article', { has: page.locator('.text').getByText(text, { exact: true }) })

const has = (locator, wanted) => shows(() => locator.allTextContents(), wanted)

async function checkAccess(page) {
  await page.evaluate(axe.source)
  const { violations } = await page.evaluate(() => window.axe.run())
  assert.deepEqual(violations.map(({ id, nodes }) => `${id} ${nodes.map(({ html }) => html).join(' ')}`), [])
}

test('events are quiet lines, an announcement stands out, and an expired message vanishes', async (t) => {
  const { room, page } = await group(t, 'events', ['eli', 'fox'])
  const { moderation } = room
  const { seq } = await room.post('first')
  await moderation.setRole('fox', 'operator')
  await moderation.mute('fox', { reason: '<b>loud</b>' })
  await moderation.unmute('fox')
  await moderation.kick('fox')
  await moderation.ban('fox')
  await moderation.unban('fox')
  await moderation.freeze(true)
  await moderation.freeze(false)
  await moderation.setSlowMode(120)
  await moderation.setSlowMode(0)
  await moderation.pin(seq, true)
  await moderation.announce('Lunch is **free**')
  await has(page.locator('.event'), [
    'ann invited you and fox', 'ann made fox an operator', 'ann muted fox (reason: <b>loud</b>)', 'ann unmuted fox', 'ann removed fox',
    'ann banned fox', 'ann unbanned fox', 'ann froze the room. Only owners and operators can send messages', 'ann unfroze the room',
    'ann set slow mode to 2 minutes', 'ann turned off slow mode', 'ann pinned a message',
  ])
  await has(page.locator('.announced strong'), ['free'])
  await button(page, 'ann pinned a message').click()
  await page.locator('.row-marked', { hasText: 'first' }).waitFor()
  await checkAccess(page)

  const brief = await room.post({ data: { text: 'brief' }, ttl: 3 })
  await room.post({ data: { text: 'seen it' }, replyTo: brief.seq })
  await bubble(page, 'seen it').waitFor()
  await has(page.locator('article', { hasText: 'brief' }), [])
})

test('joins fold into one line, and older messages load when these leave the screen empty', async (t) => {
  const ann = await elsewhere(t, node.url, 'ann')
  const room = await ann.create('crowd', { kind: 'public' })
  await room.post('before the crowd')
  for (let i = 0; i < 55; i++) await room.invite(`guest${i}`)
  for (const name of ['j1', 'j2', 'j3', 'j4']) await (await elsewhere(t, node.url, name)).room('crowd').join()
  const page = await browser.enter('Kim', { hash: '#crowd', locale: 'ko' })
  await bubble(page, 'before the crowd').waitFor()
  await has(page.locator('.event'), [
    'ann님이 guest0님, guest1님 외 18명을 초대했습니다.', 'ann님이 guest20님, guest21님 외 18명을 초대했습니다.',
    'ann님이 guest40님, guest41님 외 13명을 초대했습니다.', 'j1님, j2님 외 2명이 들어왔습니다.',
  ])
})

test('a first message sums up its thread, and a reply can also go to the room', async (t) => {
  const { ann, room, page } = await group(t, 'threads', ['tom'])
  const timeline = page.locator('.rows:not(.rows-thread)')
  const replies = page.locator('.rows-thread .text')
  const { seq } = await room.post('the plan')
  await room.thread(seq).post('one')
  await room.thread(seq).post('two')
  await page.locator('.thread-summary', { hasText: /2 replies2 newann.*\d:\d\d/ }).waitFor()
  await has(timeline.locator('.text'), ['the plan'])
  await has(page.locator('.room-row .badge'), []) // the replies do not keep the room unread

  await bubble(page, 'the plan').hover()
  await button(page, 'Reply in thread').click()
  await has(replies, ['the plan', 'one', 'two'])
  await has(page.locator('.thread-new'), [])
  const field = page.getByRole('textbox', { name: 'Reply in thread' })
  await page.getByLabel('Also send to the room').check()
  for (const text of ['for all', 'only here']) {
    await field.fill(text)
    await field.press('Enter')
  }
  await has(replies, ['the plan', 'one', 'two', 'for all', 'only here'])
  await has(page.locator('.thread-summary b'), ['4 replies'])
  await has(timeline.locator('.text'), ['the plan', 'for all'])
  await page.getByText('Also sent to the room').waitFor()
  await checkAccess(page)
  assert.equal((await ann.room('threads').message(seq)).answers.count, 4)

  await page.reload()
  await button(page, 'Replied to a thread: the plan').click()
  await has(replies, ['the plan', 'one', 'two', 'for all', 'only here'])
})

test('a reader who waits at the top for older messages sees no row move, also when the page has its most rows', async (t) => {
  await (await elsewhere(t, node.url, 'tia')).create('tall', { kind: 'private' })
  await fillRoom(node, 'tia', 'tall', numbered(500))
  const page = await browser.enter('tia', { hash: '#tall' })
  await bubble(page, 'number 500').waitFor()
  const toTop = (feed) => {
    feed.scrollTop = 0
    const text = feed.querySelector('.text')
    return [text.textContent, text.getBoundingClientRect().top]
  }
  for (;;) {
    const [text, top] = await page.locator('.feed').evaluate(toTop)
    if (Number(text.replace('number ', '')) < 50) break
    await until(async () => await page.locator('.feed .text').first().textContent() !== text)
    const moved = (await rowOf(page, text).locator('.text').boundingBox()).y - top
    assert.ok(Math.abs(moved) <= 1, `${text} has moved by ${moved} px`)
  }
})

test('the menu copies a text and a link, and marks the room as unread', async (t) => {
  const { room, page } = await group(t, 'menus', ['meg'], { permissions: ['clipboard-read', 'clipboard-write'] })
  await room.post('keep *this*')
  const choose = async (name) => {
    await page.locator('.bubble').hover()
    await page.locator('.tools .icon-more').click()
    await button(page, name).click()
  }
  const copied = () => page.evaluate(() => window.navigator.clipboard.readText())
  await choose('Copy text')
  await page.getByText('Text copied').waitFor()
  await shows(copied, 'keep *this*')
  await choose('Copy link')
  await page.getByText('Link copied').waitFor()
  const link = await copied()

  await page.evaluate(() => { Object.defineProperty(window.navigator, 'clipboard', { value: undefined }) }) // as without https
  await choose('Copy link')
  await shows(() => page.getByRole('textbox', { name: 'Select and copy' }).inputValue(), link)
  await page.keyboard.press('Escape')

  await choose('Mark as unread')
  const same = (await elsewhere(t, node.url, 'meg')).room('menus')
  await shows(() => same.markedUnread, true, same)
  await page.goto(link)
  await page.locator('.row-marked', { hasText: 'keep this' }).waitFor()
  await shows(() => same.markedUnread, false, same)
})

test('a mention reaches a member who has not written, and an edit changes it', async (t) => {
  const zoe = await elsewhere(t, node.url, 'zoe')
  await zoe.setProfile({ name: '박 조이' })
  const { room, page } = await group(t, 'mentions', ['max', 'zoe', 'yan'])
  const field = page.locator('textarea')
  const mentions = () => room.timeline.messages.at(-1).mentions
  await field.fill('@조이')
  await page.getByRole('option', { name: '박 조이' }).click()
  await field.fill('@zo')
  await page.getByRole('option', { name: '박 조이' }).waitFor()
  await checkAccess(page)
  await field.press('Enter')
  await field.pressSequentially('hi')
  await field.press('Enter')
  await shows(mentions, ['zoe'], room.timeline)
  await shows(() => zoe.room('mentions').mentions, 1, zoe)

  await page.reload() // the page must look up whom the stored text means
  await page.locator('article .mention').waitFor()
  const edit = async (text) => {
    await field.press('ArrowUp')
    await page.getByText('Edit message').waitFor()
    await field.fill(text)
    await field.press('Enter')
  }
  await edit('@박\u00a0조이 and @yan, hi')
  await shows(mentions, ['zoe', 'yan'], room.timeline)
  await edit('hi all')
  await shows(mentions, [], room.timeline)
  await shows(() => zoe.room('mentions').mentions, 0, zoe)

  await field.fill('@zoe님, mail press@ann.example or read `@yan` at example.com/@ann today')
  await field.press('Enter')
  await shows(mentions, ['zoe'], room.timeline)

  for (const [text, user] of [['@yan에게 전달', 'yan'], ['@zoeさん 確認', 'zoe'], ['请@yan 确认', 'yan']]) {
    await field.fill(text)
    await field.press('Enter')
    await shows(mentions, [user], room.timeline)
  }
})

test('a muted user sees until when, and gets the field back with its draft', async (t) => {
  const { room, page } = await group(t, 'mutes', ['mia'])
  await page.locator('textarea').fill('my draft')
  await room.moderation.mute('mia')
  await has(page.locator('.compose-muted'), ['You can’t send messages because you’re muted in this room.'])
  assert.equal(await page.locator('textarea').count(), 0)
  await room.moderation.unmute('mia') // a shorter mute does not replace a longer one
  await room.moderation.mute('mia', { seconds: 3 })
  await page.locator('.compose-muted', { hasText: /until .*\d:\d\d/ }).waitFor()
  await shows(() => page.locator('textarea').inputValue(), 'my draft')
})

test('a filtered message explains itself and can be corrected', async (t) => {
  const admin = await elsewhere(t, node.url, 'admin')
  await admin.call('namespace.set', { forbidden_words: ['darn'] })
  const { room, page } = await group(t, 'filters', ['fay'])
  const field = page.locator('textarea')
  await write(page, 'darn it')
  await page.getByText('This message has a word or link that isn’t allowed here.').waitFor()
  await checkAccess(page)
  await page.locator('.refusal').getByRole('button', { name: 'Edit' }).click()
  await until(async () => await field.inputValue() === 'darn it')
  await say(page, 'oh well')
  await has(page.locator('article .text, .refusal'), ['oh well'])

  await admin.call('namespace.set', { on_forbidden: 'mask' })
  await field.fill('darn again')
  await field.press('Enter')
  await page.getByText('so they were replaced with *').waitFor()
  await has(page.locator('article .text'), ['oh well', '**** again'])
  await shows(() => room.timeline.messages.flatMap(({ data }) => data.text ?? []), ['oh well', '**** again'], room.timeline)
})

test('the picker loads on demand and searches in both languages, and reactions say who gave them', async (t) => {
  const { room, page } = await group(t, 'reactions', ['rae'])
  const loads = () => page.evaluate(() => window.performance.getEntriesByType('resource').filter(({ name }) => name.includes('emoji')).length)
  const message = await room.post('shipped')
  room.react(message, '🦊', true)
  await bubble(page, 'shipped').hover()
  assert.equal(await loads(), 0)
  await button(page, 'React').click()
  const search = page.getByRole('searchbox', { name: 'Search emoji' })
  const first = page.locator('.emoji-grid button').first()
  await search.fill('qqqq')
  await page.getByText('No emoji found').waitFor()
  await search.fill('여우')
  await has(first, ['🦊'])
  await button(page, 'Food & drink').click()
  await has(first, ['🍇'])
  await checkAccess(page)
  await search.fill('fox')
  await search.press('Enter')
  await button(page, '🦊 2 reactions').hover()
  await page.locator('.reaction[title="ann, rae"]').waitFor()
  await button(page, 'See who reacted').click()
  await has(page.locator('.name-list-name'), ['ann', 'rae'])
  await checkAccess(page)
  await page.keyboard.press('Escape')

  await button(page, 'Emoji').click()
  await has(first, ['🦊']) // the last one used
  await button(page, 'Change skin tone').click()
  await button(page, '👍🏻').click()
  await shows(() => page.locator('textarea').inputValue(), '👍🏻')
})

test('a picker that cannot load says so and offers the common emoji', async (t) => {
  const { page } = await group(t, 'unloaded', ['una'], { serviceWorkers: 'block' })
  await page.route('**/emoji-picker-*.js', (route) => route.abort())
  await button(page, 'Emoji').click()
  await page.getByText('Couldn’t load all emoji').waitFor()
  await button(page, '🎉').click()
  await shows(() => page.locator('textarea').inputValue(), '🎉')
})

test('the ticks of a group show who has not read, and a direct room has ticks too', async (t) => {
  const { ann, room, page } = await group(t, 'receipts', ['rob', 'sue'])
  await say(page, 'who reads?')
  await button(page, 'Not read by 2 members').locator('.icon-check').click()
  const names = (title) => page.getByRole('list', { name: title, exact: true }).locator('.name-list-name')
  await has(names('Not read yet'), ['ann', 'sue'])
  await until(() => room.timeline.messages.at(-1).data.text === 'who reads?', room.timeline)
  room.markRead()
  await has(names('Read'), ['ann'])
  await has(names('Not read yet'), ['sue'])
  await button(page, 'Not read by 1 member').locator('.icon-checks').waitFor()
  await has(page.locator('.unread-count, .is-read'), [])
  await checkAccess(page)
  await page.keyboard.press('Escape')
  const sue = (await elsewhere(t, node.url, 'sue')).room('receipts')
  sue.markRead(room.timeline.messages.at(-1).seq)
  await has(page.locator('.unread-count, .delivery.is-read'), ['Read'])
  await bubble(page, 'who reads?').hover()
  await page.locator('.tools .icon-more').click()
  await button(page, 'Read receipts').click()
  await has(names('Read'), ['ann', 'sue'])

  await page.goto(`${node.url}/chat/#dm~ann~rob`)
  await page.getByRole('textbox', { name: 'Message ann' }).waitFor()
  await say(page, 'only you')
  await until(() => ann.direct('rob').unread === 1, ann)
  ann.direct('rob').markRead()
  await page.locator('.delivery.is-read').waitFor()
})

test('"Today" becomes "Yesterday" at midnight', async (t) => {
  const { page } = await group(t, 'days', ['dot'])
  await page.clock.install()
  await page.reload()
  await has(page.locator('.day'), ['Today'])
  await page.clock.fastForward(await page.evaluate(() => new Date().setHours(24, 0, 1, 0) - Date.now()))
  await has(page.locator('.day'), ['Yesterday'])
})

test('on a phone the tools cover no name, and a long press opens the menu', async (t) => {
  const { page } = await group(t, 'phones', ['pat', 'lou'], phone)
  const lou = await elsewhere(t, node.url, 'lou')
  await lou.setProfile({ name: 'Lou with a name that is longer than a phone is wide' })
  await lou.room('phones').post('hold me')
  await bubble(page, 'hold me').tap()
  const [tools, name] = [await page.locator('.tools').boundingBox(), await page.locator('.writer').boundingBox()]
  assert.ok(name.x + name.width <= tools.x && tools.x + tools.width <= phone.viewport.width)

  const touch = await page.context().newCDPSession(page)
  const hold = async () => {
    const { x, y } = await bubble(page, 'hold me').boundingBox()
    await touch.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + 5, y: y + 5 }] })
    await page.locator('.quick-reactions').waitFor()
    await touch.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] })
  }
  await hold()
  await checkAccess(page)
  await button(page, '🙏').tap()
  await rowOf(page, 'hold me').getByRole('button', { name: '🙏 1 reaction' }).waitFor()
  await hold()
  await page.locator('.popup').getByRole('button', { name: 'Reply', exact: true }).tap()
  await page.getByText('Replying to').waitFor()
  await hold()
  await page.locator('textarea').tap()
  await page.locator('.popup').waitFor({ state: 'detached' })
})

test('every error code of the broker and of the library has a text', async () => {
  const read = (path) => readFile(new URL(path, import.meta.url), 'utf8')
  const codesIn = (text, pattern) => [...text.matchAll(pattern)].map(([, code]) => code)
  const files = (await readdir(new URL('../client/src', import.meta.url), { recursive: true })).filter((name) => name.endsWith('.ts'))
  const library = (await Promise.all(files.map((name) => read(`../client/src/${name}`)))).join('\n')
  const codes = [
    ...codesIn(await read('../../docs/reference/errors.md'), /^\| `(\w+)` \| \d{3} \| 0x/gm),
    ...codesIn(library, /(?:ChatError\(|\{ code: )'(\w+)'/g),
  ]
  assert.ok(codes.includes('muted') && codes.includes('too_old'))
  const texts = await read('../ui/texts/en.ts') // texts.test.mjs checks that each language has the same keys
  const explained = codesIn(texts.slice(texts.indexOf('  problem: {')), /^ {4}(\w+):/gm)
  assert.deepEqual(codes.filter((code) => !explained.includes(code)), [])
})

test('a reader who has scrolled up keeps the place in a flood, and sees a deletion there', async (t) => {
  const ann = await elsewhere(t, node.url, 'ann')
  const room = await ann.create('flood', { kind: 'public' })
  await fillRoom(node, 'ann', 'flood', numbered(45))
  const page = await browser.enter('ivy', { hash: '#flood' })
  await rowOf(page, 'number 45').waitFor()
  await page.locator('.feed').evaluate((feed) => { feed.scrollTop -= 300 })
  await button(page, 'Jump to latest').waitFor()
  const read = rowOf(page, 'number 30')
  const { y } = await read.boundingBox()

  await fillRoom(node, 'ann', 'flood', [...Array(1100).fill('more'), 'the end'])
  await room.moderation.deleteMessage(Number(await rowOf(page, 'number 45').getAttribute('data-seq')))
  await page.locator('.bubble-deleted').waitFor()
  assert.ok(Math.abs((await read.boundingBox()).y - y) <= 1)
  await button(page, 'Jump to latest').click()
  await rowOf(page, 'the end').waitFor()
})
