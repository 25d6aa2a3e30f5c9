// The second day of a live chat, and the site's own content of docs/build/live-site.md, in Chromium.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, afterEach, before, test } from 'node:test'
import { request } from '@madang/chat'
import { startSite } from './live.mjs'
import { blocks } from './package.mjs'
import { bubble, button, checkAccess, textsOf } from './people.mjs'
import { screenshot } from './support.mjs'
import { shows, until } from './until.mjs'

const manualOf = (name) => readFile(new URL(`../../docs/build/${name}.md`, import.meta.url), 'utf8')
const moduleOf = (code) => import(`data:text/javascript,${encodeURIComponent(code)}`)
const manual = await manualOf('live-site')
const [backend, script] = blocks(manual, 'javascript')
const { sendGift } = await moduleOf(backend)
const picture = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 2 2"><circle cx="1" cy="1" r="1" fill="teal"/></svg>'

let site
before(async () => { site = await startSite() })
afterEach(() => site.closePages())
after(async () => {
  await site?.stop()
  assert.deepEqual(site.faults, [])
})

const act = (user, room, path, body, claims) => request(site.node.url, `/api/v1/rooms/${room}/${path}`, { token: site.tokenOf(user, claims), body })
const post = (user, room, text, claims) => act(user, room, 'messages', { data: { text } }, claims)
const field = (page) => page.getByRole('textbox')
const rowOf = (page, text) => page.locator('article', { hasText: text })
const badgesOf = (page, text) => rowOf(page, text).locator('.badge').evaluateAll((all) => all.map((badge) => badge.ariaLabel))

async function watchWithScript(room, options) {
  const prepare = (page) => page.route('**/emotes/*', (route) => route.fulfill({ contentType: 'image/svg+xml', body: picture }))
  const page = await site.watch(room, { prepare, ...options })
  await page.evaluate(script)
  return page
}

for (const way of ['connected', 'behind a CDN']) {
  test(`a viewer who is ${way} sees gifts, the host and announcements, and no imitation`, async () => {
    const room = await site.openRoom()
    await post('auth0|64f1c2', room, 'welcome')
    const page = await watchWithScript(room, { user: 'ann', attributes: 'host="auth0|64f1c2"', cdn: way === 'connected' ? undefined : site.node.url })
    await bubble(page, 'welcome').waitFor()
    await sendGift(site.service, room, 'Vera', 50)
    await shows(() => page.locator('.live-area [aria-live]').textContent(), 'Official: Vera sent $50')
    await act('eve', room, 'messages', { type: 'gift', data: { text: 'Eve sent $99', name: 'Eve', dollars: 99 } }, { name: 'app' })
    await site.service.call('mod.announce', { room, text: 'The giveaway begins' })
    await act('mod', room, 'mute', { user: 'eve', reason: 'no announcement' })
    await post('bob', room, 'hi @Ann, :marble: :unknown: :constructor:')
    await post('bob', room, 'hi @anna')
    await shows(() => textsOf(page), ['welcome', 'Eve sent $99', 'The giveaway begins', 'hi @Ann,  :unknown: :constructor:', 'hi @anna'])
    assert.deepEqual(await page.locator('.own-card').allTextContents(), ['🎁 $50from Vera'])
    const badges = await Promise.all(['welcome', 'from Vera', 'Eve sent'].map((text) => badgesOf(page, text)))
    assert.deepEqual(badges, [['Host'], ['Official'], []])
    assert.deepEqual(await page.locator('.is-mention img').evaluateAll((all) => all.map(({ alt }) => alt)), [':marble:'])
    assert.equal(await page.locator('.is-mention').count(), 1)
    assert.equal(await rowOf(page, 'from Vera').locator('.name').textContent(), 'Official')
    await post('bob', room, 'at 12:30:marble::marble: :no:marble:marble:')
    await rowOf(page, 'at 12:30 :nomarble:').waitFor()
    assert.equal(await rowOf(page, 'at 12:30').locator('.emote').count(), 3)

    await bubble(page, 'welcome').click()
    const [profile] = await Promise.all([page.waitForEvent('popup'), button(page, 'Open profile').click()])
    await profile.waitForURL('**/users/auth0%7C64f1c2')
  })
}

test('a link that a gift quotes cannot be clicked, and a first page loses no announcement', async () => {
  const room = await site.openRoom()
  await sendGift(site.service, room, 'https://evil.example', 1)
  await site.service.call('message.post', { room, data: { text: 'https://shop.example' } })
  await site.service.call('mod.announce', { room, text: 'The giveaway begins' })
  const page = await site.watch(room, { cdn: site.node.url })
  await bubble(page, 'The giveaway begins').waitFor()
  assert.deepEqual(await page.locator('article a').allTextContents(), ['https://shop.example'])
})

test('a browser warns of a proxy that does not cache, and shows an error page of the CDN as an outage', async () => {
  const room = await site.openRoom()
  await post('fan', room, 'hello')
  const warnings = []
  const page = await site.watch(room, { cdn: site.node.url, prepare: (page) => page.on('console', (line) => warnings.push(line.text())) })
  await until(() => warnings.some((text) => text.includes('does not seem to be cached')), undefined, 60_000)
  await page.route('**/recent', (route) => route.fulfill({ status: 403, headers: { 'Access-Control-Allow-Origin': '*' }, body: '<h1>Denied</h1>' }))
  await page.getByText('Connecting…').waitFor()
  assert.deepEqual(await textsOf(page), ['hello'])
})

test('the field suggests emotes and emoji', async () => {
  const page = await watchWithScript(await site.openRoom(), { user: 'ann' })
  await field(page).pressSequentially('at 12:30 go :mar')
  await page.getByRole('option', { name: ':martial_arts_uniform:' }).waitFor()
  await checkAccess(page, 'suggestions')
  await field(page).press('Enter')
  await field(page).pressSequentially(':tad')
  await page.getByRole('option', { name: ':tada:' }).click()
  await field(page).pressSequentially(':mar')
  await page.getByRole('listbox').waitFor()
  await field(page).press('Escape')
  await page.getByRole('listbox').waitFor({ state: 'detached' })
  assert.equal(await field(page).inputValue(), 'at 12:30 go :marble: 🎉 :mar')
  await field(page).press('Enter')
  await rowOf(page, '🎉 :mar').getByAltText(':marble:').waitFor()
})

test('layout and overlay are accessible at both widths, in both schemes and both directions', async () => {
  const room = await site.openRoom()
  await post('auth0|64f1c2', room, 'Welcome! :marble:', { name: 'TrackHost' })
  await post('bob', room, 'لعب رائع @mod', { level: 12 })
  await post('omar', room, 'great race', { name: 'عمر' })
  const { seq } = await post('eve', room, 'cheap followers')
  await act('bob', room, `messages/${seq}/report`, { reason: 'spam' })
  await sendGift(site.service, room, 'Vera', 50)
  const overlay = /host=.* overlay/.exec(blocks(manual, 'html')[0])[0]
  for (const [kind, attributes] of [['layout', 'host="auth0|64f1c2"'], ['overlay', overlay]]) {
    for (const lang of ['en', 'ar']) {
      const page = await watchWithScript(room, { user: 'mod', attributes: `${attributes} lang="${lang}"` })
      await page.locator('.own-card').waitFor()
      await act('mod', room, 'announce', { text: 'The final begins' })
      await page.locator('.is-announcement').waitFor()
      await shows(() => page.locator('.said').first().evaluate((row) => window.getComputedStyle(row).direction), lang === 'ar' ? 'rtl' : 'ltr')
      for (const text of ['لعب', 'great race']) {
        const [name, said] = await Promise.all(['.name', '.text'].map((part) => rowOf(page, text).locator(part).boundingBox()))
        assert.equal(Math.round(lang === 'ar' ? name.x - said.x - said.width : said.x - name.x - name.width), 6, `${lang}: the gap before ${text}`)
      }
      for (const [width, colorScheme] of [[360, 'light'], [360, 'dark'], [1280, 'light'], [1280, 'dark']]) {
        await page.setViewportSize({ width, height: 720 })
        await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' })
        await checkAccess(page, `${kind} ${lang} ${width} ${colorScheme}`)
        await screenshot(page, `live-${kind}-${lang}-${width}-${colorScheme}`)
      }
      if (kind === 'layout') continue
      assert.equal(await page.locator('madang-chat').locator('button, input').count(), 0)
      assert.equal(await page.locator('.frame').evaluate((frame) => window.getComputedStyle(frame).backgroundColor), 'rgba(0, 0, 0, 0)')
    }
  }
})

test('a long text is whole in the overlay, and ends with an ellipsis where its row is too low', async () => {
  const room = await site.openRoom()
  await post('fan', room, 'The red marble takes the lead again. '.repeat(8).slice(0, 280))
  await post('omar', room, 'الكرة الحمراء تتقدم من جديد في السباق. '.repeat(8).slice(0, 280))
  const measure = (rows) => rows.map((row) => {
    const { webkitLineClamp, maxHeight } = window.getComputedStyle(row)
    if (row.scrollHeight <= row.clientHeight + 1) return 'whole'
    return maxHeight === 'none' && row.offsetHeight === 20 * webkitLineClamp + 6 ? 'marked' : 'cut'
  })
  for (const [kind, attributes, wanted] of [['layout', '', 'marked'], ['overlay', 'overlay', 'whole']]) {
    const page = await site.watch(room, { attributes, viewport: { width: 340, height: 720 } })
    await shows(() => page.locator('article').evaluateAll(measure), [wanted, wanted])
    await screenshot(page, `live-long-${kind}`)
  }
})

test('an overlay shows the newest row at the bottom of a low and of a high source', async () => {
  const room = await site.openRoom()
  await post('fan', room, 'newest')
  const page = await site.watch(room, { attributes: 'overlay' })
  await page.locator('h1').evaluate((title) => title.remove())
  for (const height of [300, 1080]) {
    await page.setViewportSize({ width: 400, height })
    await shows(() => rowOf(page, 'newest').evaluate((row) => window.innerHeight - row.getBoundingClientRect().bottom), 8)
  }
})

test('an overlay shortens a name only if the source is too narrow for it', async () => {
  const room = await site.openRoom()
  await post('fan', room, 'gg', { name: 'MarbleFan' })
  await post('bob', room, 'hi', { name: 'W'.repeat(40) })
  const page = await site.watch(room, { attributes: 'overlay' })
  await shows(() => page.locator('.name > bdi').evaluateAll((names) => names.map((name) => name.scrollWidth > name.clientWidth)), [false, true])
  await screenshot(page, 'live-names-overlay')
})

test('a moderator sees that a report is open, and lifts a ban and a mute', async () => {
  const room = await site.openRoom()
  const { seq } = await post('eve', room, 'spam')
  await act('bob', room, `messages/${seq}/report`, { reason: 'spam' })
  await act('mod', room, 'ban', { user: 'ann@example.com' })
  await act('mod', room, 'mute', { user: 'bob', seconds: 600 })
  const page = await site.watch(room, { user: 'mod' })
  await page.getByRole('img', { name: 'Reports: 1' }).waitFor()
  await button(page, 'Moderator tools').click()
  await button(page, 'Reports').click()
  await button(page, 'Dismiss').click()
  await page.getByText('No open reports.').waitFor()
  await button(page, 'Close').click()
  await page.getByRole('img', { name: 'Reports: 1' }).waitFor({ state: 'detached' })

  for (const [list, lift, user, empty] of [['Banned users', 'Unban', 'ann@example.com', 'No one is banned.'], ['Muted users', 'Unmute', 'bob', 'No one is muted.']]) {
    await button(page, 'Moderator tools').click()
    await button(page, list).click()
    await button(page, `${lift}: ${user}`).waitFor()
    await checkAccess(page, list)
    await screenshot(page, `live-${lift}`)
    await button(page, `${lift}: ${user}`).click()
    await page.getByText(empty).waitFor()
    await button(page, 'Close').click()
    await post(user, room, 'back')
  }
})

test('sending releases the rows under the pointer, and so does a long rest', async () => {
  const room = await site.openRoom()
  await post('fan', room, 'hello')
  const page = await site.watch(room, { user: 'ann', prepare: (page) => page.clock.install() })
  await bubble(page, 'hello').waitFor()
  const hold = async (x, text) => {
    await page.mouse.move(x, 400)
    await post('fan', room, text)
    await page.locator('.to-present').waitFor()
  }
  await hold(150, 'held')
  await field(page).fill('mine')
  await field(page).press('Enter')
  await shows(() => textsOf(page), ['hello', 'held', 'mine'])
  assert.ok(await field(page).evaluate((input) => input.matches(':focus')), 'the field keeps the focus')
  await hold(160, 'later')
  await page.clock.fastForward(10_000)
  await bubble(page, 'later').waitFor()
})

test('seeking releases the rows under the pointer', async () => {
  const room = await site.openRoom()
  const { ts } = await post('fan', room, 'first')
  await until(() => Date.now() > ts + 1)
  await post('fan', room, 'second')
  const page = await site.watch(room)
  await bubble(page, 'second').waitFor()
  await page.mouse.move(150, 400)
  await post('fan', room, 'held')
  await page.locator('.to-present').waitFor()
  await page.locator('madang-chat').evaluate((chat, at) => { chat.at = at }, ts)
  await page.getByText('Chat replay').waitFor()
  await shows(() => textsOf(page), ['first'], undefined, 8000) // before a resting pointer releases them
})

test('a guest in the back-forward cache is no viewer, and returns', async () => {
  const room = await site.openRoom()
  const [cached, other] = [await site.watch(room), await site.watch(room)]
  const transition = (type) => cached.evaluate((name) => window.dispatchEvent(new window.PageTransitionEvent(name, { persisted: true })), type)
  await other.getByRole('img', { name: 'Watching: 2' }).waitFor()
  await transition('pagehide')
  await other.getByRole('img', { name: 'Watching: 1' }).waitFor()
  await post('fan', room, 'meanwhile')
  await transition('pageshow')
  await bubble(cached, 'meanwhile').waitFor()
})

test('the tutorial reopens the room for the next stream, but not for a change of moderators', async () => {
  Object.assign(process.env, site.variables, { MADANG_URL: site.node.url })
  const [code] = blocks(await manualOf('live'), 'javascript')
  const { openChat, setModerators } = await moduleOf(code.replace('@madang/chat/server', import.meta.resolve('@madang/chat/server')))
  const stream = { id: 'channel', moderators: ['mod'] }
  const refusalOf = (user) => post(user, stream.id, 'hello').then(() => '', ({ code }) => code)
  await openChat(stream)
  await act('mod', stream.id, 'ban', { user: 'eve' })
  await site.service.call('room.put', { room: stream.id, frozen: true })
  await setModerators({ ...stream, moderators: ['mod', 'auth0|64f1c2'] })
  assert.equal(await refusalOf('bob'), 'room_frozen')
  await openChat(stream)
  assert.deepEqual([await refusalOf('bob'), await refusalOf('eve')], ['', 'banned'])
  await until(async () => await refusalOf('bob') === 'slow_mode')
})

test('stacked accents draw over no other message of the messenger', async () => {
  const room = await site.openRoom({ members: [{ user: 'ann' }] })
  await post('cat', room, 'The shop opens at nine.')
  const accents = [...'hello'].map((letter) => letter + '\u0352\u035b\u0346\u0351\u0357'.repeat(8)).join('')
  await post('bob', room, accents)
  const page = await site.watch(room, { user: 'ann', script: 'element', layout: '', reducedMotion: 'reduce' })
  const [victim, spam] = [bubble(page, 'The shop opens at nine.'), bubble(page, accents)]
  await spam.waitFor()
  await until(async () => {
    await spam.evaluate(({ style }) => { style.visibility = '' })
    const before = await victim.screenshot()
    await spam.evaluate(({ style }) => { style.visibility = 'hidden' })
    return before.equals(await victim.screenshot())
  })
})
