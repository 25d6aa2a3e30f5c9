// The inbox's screen Figures on a real node.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { after, before, test } from 'node:test'
import axe from 'axe-core'
import { answered, startWithPast } from './support-past.mjs'
import { addOperator, changeTicket, deskAdmin, openPages, screenshot, visitor } from './support.mjs'
import { shows, until } from './until.mjs'

const dayLength = 86_400_000
const seoulDay = (daysAgo) => new Date(Date.now() + 9 * 3_600_000 - daysAgo * dayLength).toISOString().slice(0, 10)
const idOf = (name) => String(name).padStart(16, 'a')

let pages
before(async () => { pages = await openPages() })
after(() => pages?.close())

// startDesk returns a node whose desk has these rounds behind it, and the chat of the operator mina.
async function startDesk(t, rounds) {
  const node = await startWithPast(t, rounds)
  const admin = await deskAdmin(t, node.url)
  await addOperator(t, node.url, admin, 'joon', '=SUM(1), "준"')
  return { node, mina: await addOperator(t, node.url, admin, 'mina', '김민아') }
}

async function enter(t, node, options) {
  const page = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`, { timezoneId: 'Asia/Seoul', reducedMotion: 'reduce', ...options })
  await page.locator('[name=user]').fill('mina')
  await page.keyboard.press('Enter')
  await page.getByRole('link', { name: /^(Figures|통계)$/ }).click()
  return page
}

const tile = (page, name) => page.locator('.fig-tile').filter({ has: page.getByText(name, { exact: true }) }).locator('dd').allTextContents()
const words = (page) => page.locator('.fig-words button').allTextContents()

async function download(page, title) {
  const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: `Download CSV: ${title}` }).click()])
  const text = await readFile(await file.path(), 'utf8')
  assert.equal(text[0], '\ufeff')
  return text.split('\r\n').slice(1, -1)
}

test('the figures of a scripted day', async (t) => {
  const [day, nextDay] = [seoulDay(3), seoulDay(2)]
  const round = (name, time, text, recordAt, score) => {
    const at = Date.parse(time.includes('T') ? `${time}+09:00` : `${day}T${time}+09:00`)
    return { id: idOf(name), at, texts: [text], record: recordAt(at), score }
  }
  const { node, mina } = await startDesk(t, [
    round('z', `${seoulDay(20)}T12:00`, 'coupon', (at) => answered(at, 'mina', 900, 900), 1),
    round('a', '09:05', '배송이 늦어요. 배송, 배송!', (at) => answered(at, 'mina', 10, 30), 5),
    round('b', '09:40', '배송은 언제 되나요? 010-1234-5678', (at) => answered(at, 'mina', 20, 60), 4),
    round('c', '10:15', '환불하고 싶어요 kim@refund.example 010-1234-5678', (at) => answered(at, 'joon', 60, 120)),
    round('d', '10:30', 'Where is my refund? https://shop.example/delivery', (at) => answered(at, 'joon', 120, 300), 2),
    round('e', '10:45', 'Refund please, 환불을 원합니다', (at) => answered(at, 'joon', 300)),
    round('f', '14:00', '배송되나요', () => ({ bot: 'robot' })),
    round('g', '14:10', 'refund casino', (at) => ({ ...answered(at, 'mina', 1), status: 'spam' })),
    round('a', '23:59', 'delivery coupon', (at) => ({ ...answered(at, 'mina', 0, 0), answered: at + 300_000 }), 3), // outside office hours
    round('h', `${nextDay}T00:00`, 'Coupon?', (at) => ({ queued: at })),
  ])
  const page = await enter(t, node)

  // Waits in s: 0 10 20 60 120 300. The median is (20 + 60) / 2, and the 90th percentile lies half way from 120 to 300.
  // Responses: 0 30 60 120 300. The 90th percentile is 120 + 0.6 × 180.
  await t.test('totals and top words', async () => {
    await shows(() => tile(page, 'Conversations'), ['8', '1 by the bot alone · 1 spam not counted'])
    await shows(() => tile(page, 'Waiting time'), ['40 s', '90th percentile: 3 min 30 s'])
    await shows(() => tile(page, 'First response'), ['1 min', '90th percentile: 3 min 48 s'])
    await shows(async () => (await tile(page, 'Without an answer'))[0], '2')
    await shows(() => page.locator('.fig-mean, .fig-scores li').allTextContents(), ['3.5 Ratings: 4', '5 of 5 1', '4 of 5 1', '3 of 5 1', '2 of 5 1', '1 of 5 0'])
    await shows(() => words(page), ['배송 3', 'coupon 2', 'refund 2', '환불 2'])
    await page.getByRole('img', { name: 'Conversations. Highest: 3, 10:00.' }).waitFor()
  })

  await t.test('CSV by day, hour and operator', async () => {
    const used = (rows) => rows.filter((row) => !row.endsWith(',0,0,0,,,,,0,'))
    assert.deepEqual(used(await download(page, 'By day')), [`${day},7,1,1,40,210,60,228,4,3.5`, `${nextDay},1,1,0,,,,,0,`])
    assert.deepEqual(used(await download(page, 'By hour')), [
      '0,1,1,0,,,,,0,', '9,2,0,0,15,19,45,57,2,4.5', '10,3,1,0,120,264,210,282,1,2', '14,1,0,1,,,,,0,', '23,1,0,0,0,0,0,0,1,3',
    ])
    await shows(() => page.locator('.fig-table tbody th').allTextContents(), ['=SUM(1), "준"', '김민아'])
    assert.deepEqual(await download(page, 'By operator'), [`"joon","'=SUM(1), ""준""",3,1,0,120,264,210,282,1,2`, '"mina","김민아",3,0,0,10,18,30,54,3,4'])
    assert.deepEqual(await download(page, 'Top words'), ['"배송",3', '"coupon",2', '"refund",2', '"환불",2'])
    assert.equal((await download(page, 'Conversations')).at(-1), `"${idOf('a')}",${day},9,"answered","mina",10,30,5`)
  })

  await t.test('they follow a visitor from the queue to the rating', async (t) => {
    await mina.room('desk').setState('duty', { mina: true })
    const { room, conversation } = await visitor(t, node.url)
    await room.post('쿠폰 coupon')
    await shows(async () => [await tile(page, 'Waiting visitors'), await tile(page, 'Operators on duty'), (await tile(page, 'Conversations'))[0]], [['1'], ['1'], '9'])
    await shows(() => words(page), ['coupon 3', '배송 3', 'refund 2', '환불 2'])
    await changeTicket(mina, conversation, { status: 'closed' })
    await shows(async () => [await tile(page, 'Waiting visitors'), (await tile(page, 'Without an answer'))[0], (await tile(page, 'Conversations'))[0]], [['0'], '3', '9'])
    await room.post({ type: 'rating', data: { score: 1 } })
    await shows(() => page.locator('.fig-mean').textContent(), '3 Ratings: 5')
  })

  await t.test('axe finds nothing, and nothing is wider than a phone', async (t) => {
    const phone = await enter(t, node, { viewport: { width: 360, height: 1900 }, locale: 'ko', colorScheme: 'dark' })
    for (const [name, shown] of Object.entries({ wide: page, phone })) {
      await shown.locator('.fig-words').waitFor()
      await screenshot(shown, `figures-${name}`)
      await shown.locator('.figures summary').first().click()
      await shown.locator('.figures details table').waitFor()
      await shown.evaluate(axe.source)
      assert.deepEqual(await shown.evaluate(async () => (await window.axe.run()).violations.map(({ id, nodes }) => `${id}: ${nodes[0].html}`)), [])
      assert.ok(await shown.locator('.figures').evaluate((screen) => screen.scrollWidth <= Math.min(screen.clientWidth, window.innerWidth)))
    }
  })

  await t.test('a longer period has older conversations, and a word opens its search', async () => {
    await page.getByRole('button', { name: '30 days' }).click()
    await shows(async () => (await tile(page, 'Conversations'))[0], '10')
    await page.getByRole('button', { name: '배송 3' }).click()
    await shows(() => page.getByRole('searchbox').inputValue(), '배송')
    await page.getByText('언제 되나요?').waitFor()
  })

  await t.test('an erased operator still counts, without a name', async (t) => {
    const admin = await deskAdmin(t, node.url)
    await admin.call('user.delete', { user: 'joon', mode: 'erase' })
    await until(async () => (await admin.call('user.get', { user: 'joon' })).removed?.done_at)
    const again = await enter(t, node)
    await shows(() => again.locator('.fig-table tbody th').allTextContents(), ['Deleted account', '김민아'])
  })
})
