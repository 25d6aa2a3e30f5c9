// A raid on a live chat, and the moderator who stops it, in Chromium.
import assert from 'node:assert/strict'
import { after, afterEach, before, test } from 'node:test'
import { request } from '@madang/chat'
import { startCrowd } from './crowd.mjs'
import { startSite } from './live.mjs'
import { bubble, button, checkAccess, textsOf } from './people.mjs'
import { screenshot } from './support.mjs'
import { shows, until } from './until.mjs'

let site
before(async () => { site = await startSite(['limits.address_messages_per_second=0']) })
afterEach(() => site.closePages())
after(async () => {
  await site?.stop()
  assert.deepEqual(site.faults, [])
})

const act = (user, room, path, body, claims) => request(site.node.url, `/api/v1/rooms/${room}/${path}`, { token: site.tokenOf(user, claims), body })
const post = (user, room, text, claims) => act(user, room, 'messages', { data: { text } }, claims)
const stateOf = (page) => page.locator('.live-state').textContent()
const countOf = async (page, pattern) => (await textsOf(page)).filter((text) => pattern.test(text)).length
const bothWays = (room, options) => Promise.all([undefined, site.node.url].map((cdn) => site.watch(room, { ...options, cdn })))

async function say(page, text) {
  await page.getByRole('textbox').fill(text)
  await page.getByRole('textbox').press('Enter')
}

test('a moderator stops 200 new accounts and clears their messages in five clicks, and undoes each setting', async (t) => {
  const room = await site.openRoom()
  await post('mod', room, 'welcome')
  const moderator = await site.watch(room, { user: 'mod' })
  const newcomers = await bothWays(room, { user: 'newcomer' })
  const pages = [moderator, ...newcomers]
  const raid = await startCrowd(t, site.node, room, { rate: 100, writers: 200, prefix: 'bot', loginOf: site.tokenOf })
  await until(() => raid.sent > 200)
  for (const page of pages) await until(async () => await countOf(page, /^bot/) > 20)

  await button(moderator, 'Moderator tools').click()
  await moderator.getByLabel('Who can write').selectOption('1') // two clicks
  await button(moderator, 'Clear chat').click()
  await button(moderator.getByRole('dialog'), 'Clear chat').click()
  await moderator.getByRole('dialog').waitFor({ state: 'detached' })
  await moderator.mouse.move(0, 0)
  await post('regular', room, 'still here', { level: 4 })
  for (const page of [...pages, ...await bothWays(room)]) await shows(() => textsOf(page), ['welcome', 'still here'])
  await raid.stop()

  for (const page of newcomers) {
    await shows(() => stateOf(page), 'Level 1 and up')
    await say(page, 'let me in')
    await page.getByText('Only users with a higher level can write here right now.').waitFor()
    assert.equal(await page.getByRole('textbox').inputValue(), 'let me in')
  }
  await button(moderator, 'Moderator tools').click()
  await moderator.getByLabel('Who can write').selectOption('Everyone')
  await button(moderator, 'Block repeated messages').click()
  for (const [i, page] of newcomers.entries()) {
    await shows(() => stateOf(page), 'No repeats')
    await say(page, `hello ${i}`)
    await bubble(page, `hello ${i}`).waitFor()
    await say(page, `HELLO ${i}`)
    await page.getByText('You just sent this message.').waitFor()
  }
  await button(moderator, 'Moderator tools').click()
  await button(moderator, 'Allow repeated messages').click()
  for (const [i, page] of newcomers.entries()) {
    await shows(() => stateOf(page), '')
    await say(page, `hello ${i}`)
    await shows(() => bubble(moderator, `hello ${i}`).count(), 2)
  }
})

test('after a large deletion the screens show older messages', async () => {
  const room = await site.openRoom()
  for (const text of ['one', 'two']) await post('fan', room, text)
  const pages = await bothWays(room)
  for (const page of pages) await bubble(page, 'two').waitFor()
  for (let i = 1; i <= 120; i++) await post('troll', room, `spam ${i}`)
  for (const page of pages) await bubble(page, 'spam 120').waitFor()
  await act('mod', room, 'ban', { user: 'troll', delete_messages: 600 })
  for (const page of [...pages, ...await bothWays(room)]) await shows(() => textsOf(page), ['one', 'two'])
})

test('a muted viewer reads the reason, also after a reload', async () => {
  const room = await site.openRoom()
  const [connected, polling] = await bothWays(room, { user: 'ann@example.com' })
  await connected.getByRole('textbox').waitFor()
  await act('mod', room, 'mute', { user: 'ann@example.com', seconds: 600, reason: 'no spoilers' })
  await say(polling, 'he wins')
  for (const page of [connected, polling]) await page.getByText('You’re muted: no spoilers').waitFor()
  await connected.reload()
  await connected.getByText('You’re muted: no spoilers').waitFor()
})

test('a type of a viewer reaches only a renderer that the site has allowed, and its name is never shown', async () => {
  const room = await site.openRoom()
  const page = await site.watch(room)
  await page.locator('madang-chat').evaluate((chat) => {
    const card = ({ type }) => ({ title: type })
    Object.assign(chat, { renderers: { gift: card, sticker: card }, viewerTypes: ['sticker'] })
  })
  for (const type of ['gift', 'sticker', 'scam.example']) await act('eve', room, 'messages', { type, data: {} })
  await act('mod', room, 'messages', { type: 'other', data: {} })
  await shows(() => page.locator('article').allTextContents(), ['evesticker', 'modUnsupported message'])
})

test('the tools against raids are accessible at both widths, in both schemes and both directions', async () => {
  const room = await site.openRoom({ min_level: 7, no_repeats: true, slow_mode: 2 })
  await post('regular', room, 'great race', { level: 12 })
  for (const [lang, width, colorScheme] of [['en', 360, 'light'], ['en', 1280, 'dark'], ['ar', 360, 'dark'], ['ar', 1280, 'light']]) {
    const page = await site.watch(room, { user: 'mod', attributes: `lang="${lang}"`, viewport: { width, height: 720 }, colorScheme, reducedMotion: 'reduce' })
    await button(page, lang === 'en' ? 'Moderator tools' : 'أدوات الإشراف').click()
    await shows(() => page.locator('.live-menu select').last().inputValue(), '7')
    await checkAccess(page, `tools ${lang} ${width}`)
    await screenshot(page, `raid-tools-${lang}-${width}`)
    await page.locator('.live-menu .is-danger').click()
    await page.locator('.dialog-form').waitFor()
    await checkAccess(page, `clear ${lang} ${width}`)
    await screenshot(page, `raid-clear-${lang}-${width}`)
  }
})
