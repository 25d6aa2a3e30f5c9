// <madang-chat layout="live"> in Chromium, on a node without --dev.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { connect } from '@madang/chat'
import mqttPacket from 'mqtt-packet'
import { untilDeleted } from './browser-storage.mjs'
import { startCrowd } from './crowd.mjs'
import { startSite } from './live.mjs'
import { bubble, button, checkAccess, textsOf } from './people.mjs'
import { shows, until } from './until.mjs'

let site
before(async () => { site = await startSite() })
afterEach(() => site.closePages())
after(async () => {
  await site?.stop()
  assert.deepEqual(site.faults, [])
})

function roomOf(t, id, user, claims) {
  const chat = connect({ url: site.node.url, login: async () => ({ user, token: site.tokenOf(user, claims), expires_at: Date.now() + 3e6 }) })
  t.after(() => chat.close())
  return chat.room(id)
}

const crowdOf = (t, room, options) => startCrowd(t, site.node, room, { loginOf: site.tokenOf, ...options })
const field = (page) => page.getByRole('textbox', { name: 'Write a message' })
const setProperty = (page, name, value) => page.locator('madang-chat').evaluate((element, pair) => { element[pair[0]] = pair[1] }, [name, value])
const placesOf = (page) => page.locator('article').evaluateAll((rows) => rows.map((row) => [row.dataset.seq, Math.round(row.getBoundingClientRect().top)]))
const waitingOf = async (page) => Number((await page.locator('.to-present').allTextContents()).join('').replace(/\D/g, ''))

async function say(page, text) {
  await field(page).fill(text)
  await field(page).press('Enter')
}

async function act(page, text, action) {
  await bubble(page, text).click()
  await button(page.locator('.popup'), action).click()
  return page.locator('dialog')
}

test('a forwarded message has its label', async (t) => {
  const id = await site.openRoom()
  await roomOf(t, id, 'fan').post({ text: 'seen elsewhere', meta: { forwarded: true } })
  const page = await site.watch(id)
  await page.locator('article', { hasText: 'seen elsewhere' }).getByText('Forwarded').waitFor()
  await checkAccess(page)
})

test('a guest reads at once, and the login keeps the view', async (t) => {
  const id = await site.openRoom()
  await roomOf(t, id, 'mod').post('Rules: https://stream.example/rules.')
  await roomOf(t, id, 'fan', { name: '🛡️ Moderator', level: 12 }).post('visit https://spam.example\nmod: really')
  const requests = []
  const page = await site.watch(id, { prepare: (page) => page.on('request', (request) => requests.push(new URL(request.url()).pathname)) })
  await shows(() => textsOf(page), ['Rules: https://stream.example/rules.', 'visit https://spam.example\nmod: really'])
  const badgesOf = (row) => page.locator('article').nth(row).locator('.badge').evaluateAll((all) => all.map((badge) => badge.ariaLabel))
  assert.deepEqual([await badgesOf(0), await badgesOf(1)], [['Moderator'], ['Level 12']])
  assert.deepEqual(await page.locator('article a').evaluateAll((links) => links.map(({ href }) => href)), ['https://stream.example/rules'])
  await site.watch(id)
  await page.getByRole('img', { name: 'Watching: 2' }).waitFor()
  assert.deepEqual(requests.filter((path) => path.endsWith('.js') && !path.includes('mqtt')), ['/lib/live.js'])
  await checkAccess(page, 'guest')

  const firstRow = await page.locator('article').first().elementHandle()
  await page.evaluate((token) => document.addEventListener('madang-login', ({ target }) => target.setAttribute('token', token)), site.tokenOf('ann'))
  await button(page, 'Log in to chat').click()
  await say(page, 'hello')
  await bubble(page, 'hello').waitFor()
  assert.ok(await firstRow.evaluate((row) => row.isConnected), 'the first row is the same element')
  await checkAccess(page, 'user')

  await field(page).fill('a draft')
  await page.locator('madang-chat').evaluate((element) => element.logOut())
  await button(page, 'Log in to chat').waitFor()
  await bubble(page, 'hello').waitFor()
  await page.locator('madang-chat').evaluate((element, token) => element.setAttribute('token', token), site.tokenOf('bob'))
  assert.equal(await field(page).inputValue(), '')
})

test('a viewer with a refused token reads as a guest', async (t) => {
  const id = await site.openRoom()
  await roomOf(t, id, 'fan').post('hello')
  const page = await site.watch(id, { script: 'element' })
  await bubble(page, 'hello').waitFor()
  await page.locator('madang-chat').evaluate((element, token) => element.setAttribute('token', token), `${site.tokenOf('ann')}x`)
  await roomOf(t, id, 'fan').post('again')
  await bubble(page, 'again').waitFor()
  await button(page, 'Log in to chat').waitFor()
})

for (const way of ['connected', 'behind a CDN']) {
  test(`while the token endpoint fails, a viewer who is ${way} reads as a guest with a note`, async (t) => {
    const id = await site.openRoom()
    const fan = roomOf(t, id, 'fan')
    await fan.post('before')
    let response = { status: 500 }
    const prepare = (page) => page.route('**/chat-token', (route) => route.fulfill(response))
    const page = await site.watch(id, { prepare, cdn: way === 'connected' ? undefined : site.node.url, viewport: { width: 360, height: 720 } })
    await page.locator('madang-chat').evaluate((element) => {
      element.login = async () => {
        const answer = await fetch('/chat-token')
        if (!answer.ok) throw new Error(`The site responded with ${answer.status}.`)
        return answer.json()
      }
    })
    const note = page.getByRole('status').getByText('Couldn’t log you in, so you’re reading as a guest.')
    await note.waitFor()
    await fan.post('meanwhile')
    await shows(() => textsOf(page), ['before', 'meanwhile'])
    assert.equal(await button(page, 'Log in to chat').count(), 0)
    await checkAccess(page)

    response = { json: { user: 'ann', token: site.tokenOf('ann'), expires_at: Date.now() + 3e6 } }
    await say(page, 'back')
    await shows(() => textsOf(page), ['before', 'meanwhile', 'back'])
    assert.equal(await note.count(), 0)
  })
}

test('at 50 messages a second, a moderator bans the intended writer in 20 of 20 tries', async (t) => {
  const id = await site.openRoom()
  const [page, guest] = [await site.watch(id, { user: 'mod' }), await site.watch(id)]
  await crowdOf(t, id, { rate: 50, writers: 45 })
  const banned = []
  while (banned.length < 20) {
    await page.mouse.move(200, 20)
    await until(async () => await page.locator('article:not(.is-deleted)').count() > 15 && await waitingOf(page) === 0)
    // The moderator points at a row, reads it, and clicks after at least ten more messages.
    const [x, y] = [150, 400 + 7 * banned.length]
    await page.mouse.move(x, y)
    const aimed = await page.locator('madang-chat').evaluate(({ shadowRoot }, at) => shadowRoot.elementFromPoint(...at).closest('article').querySelector('.text').textContent, [x, y])
    if (!aimed.startsWith('fan') || banned.some((user) => aimed.startsWith(`${user} `))) continue // The last ban is still deleting this row.
    await until(async () => await waitingOf(page) >= 10)
    await page.mouse.click(x, y)
    await button(page.locator('.popup'), 'Ban').click()
    assert.equal(await page.locator('dialog blockquote').textContent(), aimed)
    await button(page.locator('dialog'), 'Ban').click()
    await page.locator('dialog').waitFor({ state: 'detached' })
    banned.push(aimed.split(' ')[0])
    assert.deepEqual((await site.service.call('mod.bans', { room: id })).users.map(({ user }) => user).sort(), banned.toSorted())
  }

  const bannedIn = async (view) => (await textsOf(view)).filter((text) => banned.includes(text.split(' ')[0]))
  await shows(() => bannedIn(guest), [])
  const { messages } = await site.service.call('history', { room: id, after: 0, limit: 40 })
  await setProperty(guest, 'at', messages.at(-1).ts)
  const kept = messages.filter(({ from }) => !banned.includes(from.user)).map(({ data }) => data.text)
  assert.ok(kept.length < messages.length, 'the replay covers messages of banned writers')
  await shows(async () => (await textsOf(guest)).slice(0, kept.length), kept)
  await shows(() => bannedIn(guest), [])
})

const aims = {
  'the pointer': (page) => page.mouse.move(150, 400),
  'the focus': async (page) => {
    await page.keyboard.press('Tab')
    await page.keyboard.press('ArrowUp')
    await page.keyboard.press('Enter')
    await page.locator('.popup').waitFor()
    await page.keyboard.press('Escape')
    await page.locator('.name:focus').waitFor()
  },
  'a menu': async (page) => {
    await page.touchscreen.tap(150, 400)
    await page.locator('.popup').waitFor()
  },
  'a finger': async (page) => (await page.context().newCDPSession(page)).send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: 150, y: 400 }] }),
  'scrolling up': (page) => page.locator('.live-list').evaluate((list) => { list.scrollTop = -200 }),
}

for (const [name, aim] of Object.entries(aims)) {
  test(`${name} holds each row in place, also through a deletion, a pin and slow mode`, async (t) => {
    const id = await site.openRoom()
    const page = await site.watch(id, { hasTouch: true })
    const crowd = await crowdOf(t, id, { rate: 50 })
    await until(async () => await page.locator('article').count() > 45)
    await crowd.stop()
    const tall = await roomOf(t, id, 'tall').post('word '.repeat(40).trim())
    await bubble(page, tall.data.text).waitFor()
    await aim(page)
    const more = await crowdOf(t, id, { rate: 50, prefix: 'late' })
    await until(async () => await waitingOf(page) > 0)
    const places = await placesOf(page)
    await until(async () => {
      if (name === 'the pointer') await aim(page) // A pointer that rests lets go.
      return await waitingOf(page) > 110
    })
    await more.stop()

    const { moderation } = roomOf(t, id, 'mod')
    await moderation.deleteMessage(tall.seq)
    await moderation.pin(Number(places[0][0]), true)
    await moderation.setSlowMode(5)
    for (const shown of [bubble(page, 'This message was deleted.'), button(page, 'Pinned message'), page.getByText('Slow mode: 5 seconds')]) await shown.waitFor()
    assert.deepEqual(await placesOf(page), places)

    if (name === 'a menu') await page.mouse.click(200, 20)
    else await page.locator('.to-present').dispatchEvent('click')
    await shows(async () => (await textsOf(page)).at(-1).split(' ')[0].replace(/\d+/, ''), 'late')
  })
}

test('a viewer sees a countdown for slow mode and a mute, a closed chat, a refusal and cheers', async (t) => {
  const id = await site.openRoom({ max_length: 20 })
  const { moderation } = roomOf(t, id, 'mod')
  const [page, guest] = [await site.watch(id, { user: 'ann' }), await site.watch(id)]
  await say(page, 'first')
  await bubble(guest, 'first').waitFor()
  await button(page, 'Send a heart').click()
  await guest.locator('.cheers span').first().waitFor({ state: 'attached' })

  await site.service.call('namespace.set', { forbidden_words: ['rude'] })
  await say(page, 'so rude')
  await page.getByText('isn’t allowed here').waitFor()
  assert.equal(await field(page).inputValue(), 'so rude')

  await moderation.setSlowMode(120)
  await say(page, 'second')
  await page.getByText(/^You can send again in [12]:\d\d$/).waitFor()
  await say(page, 'too soon')
  assert.equal(await field(page).inputValue(), 'too soon')
  await moderation.setSlowMode(0)

  await moderation.mute('ann', { seconds: 7200 })
  await page.getByText('You’re muted.').waitFor()
  await page.getByText(/^You can send again in [12]:\d\d:\d\d$/).waitFor()
  await moderation.unmute('ann')
  await moderation.freeze(true)
  for (const view of [page, guest]) await view.getByText('The chat is closed.').waitFor()
  await moderation.freeze(false)
  await field(page).press('Enter')
  await bubble(guest, 'too soon').waitFor()

  await moderation.ban('ann')
  await page.locator('.live-entry').getByText('You’re banned from this room.').waitFor()
})

test('a banned viewer reads the reason and the end at once, keeps no message, and returns when the ban is lifted', async (t) => {
  const id = await site.openRoom()
  const { moderation } = roomOf(t, id, 'mod')
  await roomOf(t, id, 'fan').post('stays')
  const user = 'auth0|7a9'
  const [page, polling] = [await site.watch(id, { user }), await site.watch(id, { user, cdn: site.node.url })]
  await say(page, 'spam')
  await moderation.pin(Number(await page.locator('article', { hasText: 'spam' }).getAttribute('data-seq')), true)
  await page.locator('.pinned').waitFor()
  await moderation.ban(user, { seconds: 600, reason: 'No ads', deleteMessages: 600 })
  const showsBan = async (view) => {
    await view.locator('.live-entry').getByText('You’re banned: No ads').waitFor()
    await view.getByText(/^You can send again in (10|[89]):\d\d$/).waitFor()
  }
  await showsBan(page)
  assert.equal(await page.locator('article, .pinned').count(), 0)
  await page.reload()
  await showsBan(page)
  await say(polling, 'hello?')
  await showsBan(polling)
  await polling.locator('.live-unsent').getByText('hello?').waitFor()
  const [toast, unsent] = await Promise.all(['.toast', '.live-unsent'].map((part) => polling.locator(part).boundingBox()))
  assert.ok(toast.y + toast.height <= unsent.y, 'the toast covers the unsent text')
  await checkAccess(polling)
  await button(polling, 'Discard').click()

  await moderation.unban(user)
  for (const view of [page, polling]) await field(view).waitFor()
  assert.equal(await field(polling).inputValue(), '')
  await shows(() => textsOf(page), ['stays'])
  await moderation.ban(user)
  await page.locator('.live-entry').getByText('You’re banned from this room.').waitFor()
  assert.equal(await page.getByText('You can send again').count(), 0)
})

test('a ban stays through a replay and after it, and its viewer sees no outdated slow mode', async (t) => {
  const id = await site.openRoom({ slow_mode: 5 })
  const { moderation } = roomOf(t, id, 'mod')
  await roomOf(t, id, 'fan').post('stays')
  const views = [await site.watch(id, { user: 'eve' }), await site.watch(id, { user: 'eve', cdn: site.node.url })]
  const stateOf = (view) => () => view.locator('.live-state').textContent()
  const reason = (view, title) => view.getByRole('region', { name: title }).getByText('You’re banned: No ads')
  for (const view of views) await view.getByText('Slow mode: 5').waitFor()
  await moderation.ban('eve', { reason: 'No ads' })
  await site.service.call('room.put', { room: id, slow_mode: 30 })
  for (const view of views) {
    await setProperty(view, 'at', Date.now())
    await reason(view, 'Chat replay').waitFor()
    await checkAccess(view)
    await setProperty(view, 'at', undefined)
    assert.equal(await field(view).count(), 0)
    await reason(view, 'Live chat').waitFor()
    await shows(stateOf(view), '')
  }
  await moderation.unban('eve')
  for (const view of views) {
    await field(view).waitFor()
    await view.getByText('Slow mode: 30').waitFor()
  }

  const [, polling] = views
  await moderation.mute('eve', { reason: 'Calm down' })
  await setProperty(polling, 'at', Date.now())
  await polling.getByRole('region', { name: 'Chat replay' }).getByText('stays').waitFor()
  await setProperty(polling, 'at', undefined)
  await polling.getByText('You’re muted: Calm down').waitFor()
})

test('a reload keeps the countdown of slow mode, and a logout leaves nothing of it', async () => {
  const page = await site.watch(await site.openRoom({ slow_mode: 120 }), { user: 'ann' })
  await say(page, 'first')
  await bubble(page, 'first').waitFor()
  await page.reload()
  await page.getByText(/^You can send again in [12]:\d\d$/).waitFor()
  await page.locator('madang-chat').evaluate((element) => element.logOut())
  await page.getByText('Slow mode: 2 minutes').waitFor()
  assert.deepEqual(await page.evaluate(() => Object.keys(window.sessionStorage).filter((key) => key.includes('live:'))), [])
})

for (const reloads of [false, true]) {
  test(`three messages of an outage all return when the room refuses them${reloads ? ' after a reload' : ''}`, async (t) => {
    const id = await site.openRoom()
    const sockets = []
    let isDown = false
    const prepare = async (page) => {
      await page.routeWebSocket(/./, (socket) => isDown ? socket.close() : sockets.push(socket, socket.connectToServer()))
      await page.route(/\/(api|mqtt)\b/, (route) => isDown && !route.request().isNavigationRequest() ? route.abort() : route.continue())
    }
    const page = await site.watch(id, { user: 'ann', prepare })
    await say(page, 'before')
    await bubble(page, 'before').waitFor()
    isDown = true
    await Promise.all(sockets.map((socket) => socket.close()))
    await page.getByText('Connecting…').waitFor()
    for (const text of ['one', 'two', 'three']) await say(page, text)
    if (reloads) await page.reload()
    else await field(page).fill('typed')
    await roomOf(t, id, 'mod').moderation.freeze(true)
    isDown = false
    await shows(() => page.locator('.live-field input').inputValue(), `${reloads ? '' : 'typed '}one two three`, undefined, 60_000)
    await untilDeleted(page, 'three')
  })
}

for (const way of ['connected', 'behind a CDN']) {
  test(`a viewer who is ${way} keeps the draft through a replay`, async () => {
    const page = await site.watch(await site.openRoom(), { user: 'ann', cdn: way === 'connected' ? undefined : site.node.url })
    await field(page).fill('a draft')
    await setProperty(page, 'at', Date.now())
    await page.getByText('Chat replay').waitFor()
    await page.getByText('No messages yet.').waitFor()
    await setProperty(page, 'at', undefined)
    await shows(() => field(page).inputValue(), 'a draft')
  })
}

test('the field counts an emoji once, and keeps a text that is too long', async () => {
  const page = await site.watch(await site.openRoom({ max_length: 5 }), { user: 'ann' })
  await field(page).fill('🎉'.repeat(7))
  await page.getByRole('status').getByText('Too long by 2 characters').waitFor()
  await field(page).press('Enter')
  assert.equal(await field(page).inputValue(), '🎉'.repeat(7))
  await say(page, '🎉'.repeat(5))
  await shows(() => textsOf(page), ['🎉'.repeat(5)])
  assert.equal(await page.getByText('Too long').count(), 0)
})

test('a moderator pins, deletes, handles a report, and sets slow mode and a freeze', async (t) => {
  const id = await site.openRoom()
  const fan = roomOf(t, id, 'fan')
  for (const text of ['good point', 'oops', 'cheap followers', 'a\n'.repeat(1400)]) await fan.post(text)
  const [page, viewer] = [await site.watch(id, { user: 'mod', colorScheme: 'dark' }), await site.watch(id, { user: 'ann' })]
  await field(page).waitFor()
  const { height } = await page.locator('article').nth(3).boundingBox()
  assert.ok(height < 120, `the long message is ${height} pixels high`)

  await act(page, 'good point', 'Pin')
  await viewer.locator('.pinned').getByText('good point').waitFor()
  const question = await act(page, 'oops', 'Delete')
  await question.getByText('fan: oops').waitFor()
  await checkAccess(page, 'question')
  await button(question, 'Delete').click()
  await bubble(viewer, 'oops').waitFor({ state: 'detached' })

  const form = await act(viewer, 'cheap followers', 'Report')
  await form.getByLabel('Spam or scam').check()
  await button(form, 'Report').click()
  await viewer.getByText('Your report was sent.').waitFor()
  await viewer.mouse.move(200, 20)
  assert.equal(await button(viewer, 'Moderator tools').count(), 0)

  await button(page, 'Moderator tools').click()
  await page.getByLabel('Slow mode').selectOption('10')
  await viewer.getByText('Slow mode: 10 seconds').waitFor()
  await checkAccess(page, 'tools')
  await button(page, 'Reports').click()
  await button(page.getByRole('group', { name: 'fan: cheap followers' }), 'Ban').click()
  await button(page.getByRole('dialog', { name: 'Ban fan?' }), 'Ban').click()
  await page.getByText('No open reports.').waitFor()
  await viewer.getByText('No messages yet.').waitFor()
  await viewer.locator('.pinned').waitFor({ state: 'detached' })
  await button(page.locator('dialog'), 'Close').click()

  await button(page, 'Moderator tools').click()
  await button(page, 'Freeze room').click()
  await viewer.getByText('The chat is closed.').waitFor()
})

test('a new pin replaces all older ones, and the link of a long pin can be reached', async (t) => {
  const id = await site.openRoom()
  for (let i = 0; i < 50; i++) {
    const { seq } = await site.service.call('message.post', { room: id, data: { text: `old ${i}` } })
    await site.service.call('mod.pin', { room: id, seq, on: true })
  }
  await roomOf(t, id, 'mod').post(`Rules: ${'be kind, '.repeat(70)}https://stream.example/rules`)
  const page = await site.watch(id, { user: 'mod' })
  await field(page).waitFor()
  await page.locator('.pinned').getByText('old 49').waitFor()
  const pins = async () => (await site.service.call('room.get', { room: id })).pinned?.length ?? 0
  await page.locator('article', { hasText: 'Rules' }).click()
  await button(page.locator('.popup'), 'Pin').click()
  await page.locator('.pinned').getByText('Rules').hover({ position: { x: 5, y: 5 } })
  await shows(pins, 1)
  await page.mouse.wheel(0, 2000)
  await until(() => page.locator('.pinned a').evaluate((link) => link.getBoundingClientRect().bottom <= link.closest('.pinned').getBoundingClientRect().bottom))
  await checkAccess(page, 'long pin')
  await button(page, 'Pinned message').click()
  await button(page.locator('.popup'), 'Unpin').click()
  await page.locator('.pinned').waitFor({ state: 'detached' })
  assert.equal(await pins(), 0)
})

test('the attribute layout changes the screens of one element', async (t) => {
  const id = await site.openRoom()
  await roomOf(t, id, 'fan').post('hello')
  const page = await site.watch(id, { user: 'mod' })
  await page.locator('.said').getByText('hello').waitFor()
  await page.addScriptTag({ type: 'module', url: `${site.node.url}/lib/element.js` })
  const setLayout = (layout) => page.locator('madang-chat').evaluate((element, value) => element.setAttribute('layout', value), layout)
  await setLayout('')
  await page.locator('.bubble').getByText('hello').waitFor()

  // The messenger offers the same question in the menu of a message.
  await page.locator('.bubble').getByText('hello').click({ button: 'right' })
  await button(page, 'Ban').click()
  await page.locator('dialog blockquote').getByText('hello').waitFor()
  await page.getByLabel('Delete their recent messages').selectOption('600')
  await button(page.locator('dialog'), 'Ban').click()
  await page.getByText('This message was deleted.').waitFor()
  await setLayout('live')
  await page.getByText('No messages yet.').waitFor()
})

test('a viewer starts with one flight of packets, and acknowledges nothing', async (t) => {
  const id = await site.openRoom()
  const fan = roomOf(t, id, 'fan')
  await fan.post('first')
  const packets = [] // The type of each, with > for sent and < for received.
  const prepare = (page) => page.on('websocket', (socket) => {
    const record = (way) => {
      const parser = mqttPacket.parser({ protocolVersion: 5 }).on('packet', ({ cmd, topic }) => packets.push(`${way}${topic?.replace(/^chat\/(me\/rpc\/)?/, '') ?? cmd}`))
      return ({ payload }) => parser.parse(payload)
    }
    socket.on('framesent', record('>')).on('framereceived', record('<'))
  })
  const page = await site.watch(id, { prepare })
  await bubble(page, 'first').waitFor()
  await fan.post('second')
  await bubble(page, 'second').waitFor()
  const sent = packets.filter((packet) => packet.startsWith('>') && packet !== '>pingreq')
  assert.deepEqual(sent, ['>connect', '>subscribe', '>subscribe', '>whoami', '>history'])
})

test('a viewer gets and loses the tools of a moderator without a reload', async () => {
  const id = await site.openRoom()
  const page = await site.watch(id, { user: 'ann' })
  await field(page).waitFor()
  for (const members of [[{ user: 'ann', role: 'operator' }], []]) {
    await site.service.call('room.put', { room: id, kind: 'public', members })
    await shows(() => button(page, 'Moderator tools').count(), members.length)
  }
})
