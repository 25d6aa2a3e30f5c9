// What is removed leaves the screen and the storage, also in the engines that are not Chromium's.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { storedText } from '../browser-storage.mjs'
import { fileOf, png } from '../files.mjs'
import { elsewhere } from '../people.mjs'
import { shows, until } from '../until.mjs'
import { enter, expectNoFaults, hasTexts, startNode, visit } from './steps.mjs'
import { engines, keys } from './webdriver.mjs'

for (const [name, engine] of Object.entries(engines)) {
  test(`removals in ${name}`, async (t) => {
    const { url } = await startNode(t)
    const [admin, bob, cy] = await Promise.all(['admin', 'bob', 'cy'].map((user) => elsewhere(t, url, user)))
    const page = await enter(t, engine, url, 'ann')
    const createRoom = (id) => cy.create(id, { kind: 'private', name: id, members: ['ann'] })
    const onScreen = () => page.run(() => document.body.textContent)
    const stored = () => storedText({ evaluate: page.run })
    const leaves = (read, pattern) => shows(async () => (await read()).match(pattern)?.[0], undefined)

    await t.test('an erased user leaves the open room and the list, and the field closes', async () => {
      await bob.setProfile({ name: 'Bob Secret' })
      await bob.direct('ann').post('secret words')
      await visit(page, 'Bob Secret')
      await hasTexts(page, '.room', ['secret words'])
      await until(async () => (await stored()).includes('secret words'))
      await admin.call('user.delete', { user: 'bob', mode: 'erase' })
      await page.find('article', 'This message was deleted.')
      await page.find('.room-row-name', 'Deleted account')
      await shows(() => page.texts('textarea'), [])
      for (const read of [onScreen, stored]) await leaves(read, /secret words|Bob Secret/)
    })

    await t.test('an open search follows an edit and a deletion', async () => {
      const room = await createRoom('zoo')
      const message = await room.post('walrus one')
      const found = () => page.texts('.result .room-row-last')
      await page.click('input[type=search]')
      await page.type('walrus')
      await shows(found, ['cy: walrus one'])
      room.edit(message, { text: 'walrus two' })
      await shows(found, ['cy: walrus two'])
      room.delete(message)
      await shows(found, [])
      await page.type(keys.escape)
    })

    await t.test('a ban closes the open room at once, and says so', async () => {
      const room = await createRoom('strict')
      await room.post('the rules')
      await visit(page, 'strict')
      await hasTexts(page, '.room', ['the rules'])
      await until(async () => (await stored()).includes('the rules'))
      await room.moderation.ban('ann')
      await page.find('.toast', 'You were banned from strict')
      for (const read of [onScreen, stored]) await leaves(read, /the rules/)
    })

    await t.test('a logout leaves no message, draft or recent emoji', async () => {
      const room = await createRoom('diary')
      await room.post({ text: 'private words', files: [fileOf('private.png', png(40, 30), 'image/png')] })
      await visit(page, 'diary')
      await page.find('article img')
      await page.click('[aria-label="Emoji"]')
      await page.find('.picker input:focus')
      await page.type('fox')
      await page.click('.emoji-grid button', '🦊')
      await page.click('textarea')
      await page.type('my draft')
      await visit(page, 'zoo')
      const traces = ['private words', 'private.png', 'my draft', 'madang-chat:emoji', 'diary']
      const kept = async () => stored().then((text) => traces.filter((trace) => text.includes(trace)))
      await shows(kept, traces)
      await expectNoFaults(page)
      await page.click('button.me')
      await page.click('.popup button', 'Log out')
      await page.find('input[name=user]')
      await shows(kept, [])
      await page.reload()
      await page.find('input[name=user]')
      assert.deepEqual(await kept(), [])
    })
  })
}
