// The console says what is so: in reports, about users and deliveries, in both languages and on a phone.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, before, test } from 'node:test'
import { act, button, call, link, openConsoles, post } from './admin.mjs'
import { start, startCluster } from './madang.mjs'
import { look } from './support.mjs'
import { shows, until } from './until.mjs'

let node, browser
before(async () => { [node, browser] = await Promise.all([start(), openConsoles()]) })
after(() => Promise.all([node.stop(), browser.close()]))

const go = (page, hash) => page.evaluate((to) => { window.location.hash = to }, hash)

test('the console and the status page load only the language that they show', async (t) => {
  const loaded = (page) => page.evaluate(() => performance.getEntriesByType('resource').flatMap(({ name }) => /\/(en|ko)\.js$/.exec(name)?.[1] ?? []))
  for (const address of [`${node.url}/console/`, node.ops]) {
    for (const [locale, code, other, back] of [['ko-KR', 'ko', 'English', '한국어'], ['de', 'en', '한국어', 'English']]) {
      const page = await browser.visit(t, address, { locale })
      await button(page, other).waitFor()
      assert.deepEqual(await loaded(page), [code])
      await button(page, other).click()
      await button(page, back).waitFor()
      await page.close()
    }
  }
})

test('a report shows each version that was reported', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'market', kind: 'public' })
  const { seq } = await post(node, 'bob', 'market', 'Cheap watches')
  const path = `/rooms/market/messages/${seq}`
  const edit = async (text) => { assert.ok((await call(node, 'bob', 'POST', '/rooms/market/messages', { type: 'edit', target: seq, data: { text } })).seq) }
  await call(node, 'ann', 'POST', `${path}/report`, { reason: 'spam' })
  await edit('I know where you live')
  await call(node, 'cy', 'POST', `${path}/report`, { reason: 'violence' })
  await edit('Cheap watches')
  const page = await browser.enter(t, node, '#/reports')
  await shows(() => page.locator('article', { hasText: 'Cheap watches' }).locator('.text').allTextContents(), ['Cheap watches', 'I know where you live'])
  await look(page, 'console-versions')
})

test('the answer about a delivery names its room, and stays when the access to another is checked', async (t) => {
  await call(node, 'dan', 'POST', '/rooms', { room: 'porch', kind: 'public' })
  await call(node, 'ann', 'POST', '/rooms', { room: 'deal', kind: 'private' })
  const { seq } = await post(node, 'ann', 'porch', 'hello')
  const page = await browser.enter(t, node, '#/users/dan')
  const [delivery, access] = ['Did a message arrive?', 'Access right now'].map((name) => page.getByRole('region', { name }))
  await page.getByLabel('Room of the message').fill('porch')
  await page.getByLabel('Number of the message').fill(String(seq))
  await button(page, 'Explain').click()
  await link(delivery, 'porch').waitFor()
  const answer = await delivery.innerText()
  await page.getByLabel('Room id').fill('deal')
  await button(page, 'Check').click()
  await link(access, 'deal').waitFor()
  assert.equal(await delivery.innerText(), answer)
  await look(page, 'console-delivery')
})

test('the address of an unknown user has no actions', async (t) => {
  const page = await browser.enter(t, node, '#/users/nobdy2')
  await page.getByText('No such user').waitFor()
  assert.equal(await page.locator('.head button').count(), 0)
  await link(page, 'Use this id anyway').click()
  await button(page, 'Disable').waitFor()

  await call(node, 'script', 'POST', '/rooms', { room: 'reports', kind: 'public' })
  await go(page, '#/users/script')
  await page.locator('.head', { hasText: 'script' }).getByRole('button', { name: 'Disable' }).waitFor()
})

test('each explanation of a delivery has one Korean translation', async (t) => {
  const read = (path) => readFile(new URL(path, import.meta.url), 'utf8')
  const source = (await read('../../node/inspect/delivery_states.go')).replace(/" \+\s+"/g, '')
  const sentences = [...source.matchAll(/verdict\{state\w+, (?:fmt\.Sprintf\()?"([^"]+)"/g)].map(([, sentence]) => sentence)
  const phrases = [.../details: \{\n(.+?)\n {4}\},/s.exec(await read('../console/texts/ko.ts'))[1].matchAll(/^ +'(.+?)':/gm)].map(([, phrase]) => phrase)
  assert.deepEqual(sentences.map((sentence) => phrases.filter((phrase) => sentence.includes(phrase))), phrases.map((phrase) => [phrase]))

  await call(node, 'ann', 'POST', '/rooms', { room: 'secret', kind: 'private' })
  await call(node, 'eve', 'GET', '/me')
  const { seq } = await post(node, 'ann', 'secret', 'hello')
  const page = await browser.enter(t, node, `#/users/eve?room=secret&seq=${seq}`, { locale: 'ko', colorScheme: 'dark' })
  await page.getByText('공개 채팅방이 아니며, 사용자가 멤버가 아닙니다.').waitFor()
  await look(page, 'console-korean')
})

test('a resolved report offers Delete only until its message is deleted', async (t) => {
  await call(node, 'ann', 'POST', '/rooms', { room: 'yard', kind: 'public' })
  const { seq } = await post(node, 'troll', 'yard', 'An insult')
  await call(node, 'ann', 'POST', `/rooms/yard/messages/${seq}/report`, { reason: 'abuse' })
  const page = await browser.enter(t, node, '#/reports')
  const report = page.locator('article', { hasText: 'An insult' })
  await act(page, 'Ban', report)
  await link(page, 'Resolved').click()
  await report.getByText('Writer banned').waitFor()
  await act(page, 'Delete', report)
  await report.getByText('Message deleted').waitFor()
  await page.reload()
  await report.getByText('Message deleted').waitFor()
  assert.equal(await button(report, 'Delete').count(), 0)
  await look(page, 'console-resolved')
})

test('on a phone, buttons, tabs and fields are 44 px high, and the bar fits', async (t) => {
  await call(node, 'fay', 'POST', '/rooms', { room: 'attic', kind: 'public' })
  await post(node, 'fay', 'attic', 'hello')
  for (const locale of ['en', 'ko']) {
    const page = await browser.enter(t, node, '', { viewport: { width: 360, height: 740 }, hasTouch: true, isMobile: true, locale })
    for (const [hash, ready] of [['#/rooms/attic', '.rows .button'], ['#/users/fay', '.head .button'], ['#/users', 'tbody']]) {
      await go(page, hash)
      await page.locator(ready).first().waitFor()
      const controls = page.locator('.bar button, .button, .tabs a, input')
      const misfits = () => controls.evaluateAll((all) => all.flatMap((each) => {
        const { height, right } = each.getBoundingClientRect()
        return height < 44 || right > 360 ? [each.outerHTML] : []
      }))
      await shows(misfits, [])
    }
    await look(page, `console-phone-${locale}`)
  }
})

test('Invite accepts each character that its hint names', async (t) => {
  const page = await browser.enter(t, node, '#/users?invite=1')
  const [, characters] = /characters (.+)$/.exec(await page.locator('dialog .hint').textContent())
  assert.ok(characters.includes('@'))
  await page.getByLabel('User name').fill(`a${characters.replaceAll(' ', 'a')}a`)
  await button(page, 'Create link').click()
  await page.getByText('Send this link privately.').waitFor()
})

test('on three nodes, a console shows and moderates what happens on the others, also after one has died', async (t) => {
  const nodes = await startCluster(3)
  t.after(() => Promise.all(nodes.map((each) => each.stop())))
  const { leader } = await call(nodes[0], 'admin', 'GET', '/cluster')
  const first = nodes[Number(leader.slice(1)) - 1]
  const [second, third] = nodes.filter((each) => each !== first)
  await call(first, 'ann', 'POST', '/rooms', { room: 'hall', kind: 'public' })
  const { seq } = await post(first, 'troll', 'hall', 'An insult')
  await call(first, 'ann', 'POST', `/rooms/hall/messages/${seq}/report`, { reason: 'abuse' })

  const page = await browser.enter(t, second, '#/reports')
  await act(page, 'Mute', page.locator('article', { hasText: 'An insult' }))
  await until(async () => (await post(third, 'troll', 'hall', 'Another')).code === 'muted')
  await go(page, '#/users/troll')
  await page.getByRole('region', { name: 'Events' }).getByText('The user is muted in this room.').first().waitFor()

  await first.kill()
  await go(page, '#/status')
  await page.getByText('1 of 3 nodes down').waitFor()
  await until(async () => !['', leader].includes((await call(second, 'admin', 'GET', '/cluster')).leader))
  await go(page, '#/rooms/hall?tab=muted')
  await act(page, 'Unmute')
  await until(async () => (await post(third, 'troll', 'hall', 'Sorry')).seq > seq)
})
