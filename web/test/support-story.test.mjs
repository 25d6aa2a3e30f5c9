// One conversation from the shop's page to the inbox and back, in Chromium. Shop and node have different addresses.
import assert from 'node:assert/strict'
import { Buffer } from 'node:buffer'
import { after, before, test } from 'node:test'
import { call } from './admin.mjs'
import { png } from './files.mjs'
import { start, startCluster } from './madang.mjs'
import { bubble, button, checkAccess, textsOf } from './people.mjs'
import { addOperator, answer, deskAdmin, field, launcher, openPages, openPanel, screenshot, startShop } from './support.mjs'
import { shows, until } from './until.mjs'

const question = '배송이 늦어요'
const note = 'Second complaint of this customer'

let pages
before(async () => { pages = await openPages() })
after(() => pages.close())

const hasPicture = (place) => place.locator('article img').evaluateAll((all) => all.some(({ naturalWidth }) => naturalWidth > 0))

async function enterInbox(t, url, admin, name) {
  await (await addOperator(t, url, admin, name.toLowerCase(), name)).close()
  const page = await pages.visit(t, `${url}/support/inbox/?desk=shop`)
  await field(page, 'User name').fill(name.toLowerCase())
  await button(page, 'Log in').click()
  await page.getByRole('switch', { name: 'On duty' }).click()
  await page.getByRole('switch', { name: 'On duty', checked: true }).waitFor()
  return page
}

// compose types Korean as an input method does, and presses Enter while the last syllable is still open.
async function compose(page, text) {
  const devtools = await page.context().newCDPSession(page)
  const enter = (type, key, code) => devtools.send('Input.dispatchKeyEvent', { type, key, code: 'Enter', windowsVirtualKeyCode: code })
  for (let end = 1; end <= text.length; end++) await devtools.send('Input.imeSetComposition', { text: text.slice(0, end), selectionStart: end, selectionEnd: end })
  await enter('rawKeyDown', 'Process', 229)
  await devtools.send('Input.insertText', { text })
  await enter('keyUp', 'Enter', 13)
}

// tell plays the story. The visitor has a Korean page of 360 px. inTheMiddle runs after the first answer.
async function tell(t, visitorUrl, operatorUrl, inTheMiddle) {
  const admin = await deskAdmin(t, operatorUrl)
  const [ann, bob] = await Promise.all(['Ann', 'Bob'].map((name) => enterInbox(t, operatorUrl, admin, name)))
  const received = []
  const prepare = (opened) => opened
    .on('websocket', (socket) => socket.on('framereceived', ({ payload }) => received.push(Buffer.from(payload))))
    .on('requestfinished', (request) => received.push(request.response().then((response) => response.body()).catch(() => Buffer.alloc(0))))
  const page = await pages.visit(t, `${await startShop(t, visitorUrl)}?lang=ko`, { prepare, viewport: { width: 360, height: 740 } })
  await launcher(page).waitFor()
  await checkAccess(page, 'shop')
  await launcher(page).click()
  const panel = await openPanel(page)
  assert.deepEqual(await page.locator('iframe').boundingBox(), { x: 0, y: 0, width: 360, height: 740 })
  await panel.getByText('지금 상담할 수 있습니다').waitFor()
  await screenshot(page, 'story-greeting')
  await panel.locator('textarea').click()
  await compose(page, question)
  await panel.getByText('다음 차례입니다.').waitFor()
  await checkAccess(panel, 'queue')

  await ann.locator('.ticket', { hasText: question }).waitFor()
  await button(ann, 'Next').click()
  await panel.getByText('Ann 님이 상담 중입니다').waitFor()
  await field(ann, 'Note for the team').fill(note)
  await button(ann, 'Add note').click()
  await button(ann, 'Attach files').waitFor()
  await ann.locator('input[type=file]').setInputFiles({ name: 'map.png', mimeType: 'image/png', buffer: png(300, 200) })
  await answer(ann, 'Your parcel is here.')
  await until(() => hasPicture(panel))

  await inTheMiddle?.()
  await button(panel, '파일 첨부').waitFor()
  await panel.locator('input[type=file]').setInputFiles({ name: 'door.png', mimeType: 'image/png', buffer: png(200, 100, [200, 120, 40]) })
  await panel.locator('textarea').fill('문 앞에 없어요')
  await panel.locator('textarea').press('Enter')
  await bubble(ann, '문 앞에 없어요').waitFor()
  await button(ann, 'Hand over').click()
  await button(ann, 'Bob').click()
  await panel.getByText('Bob 님이 상담 중입니다').waitFor()
  await bob.getByRole('tab', { name: 'Mine' }).click()
  await bob.locator('.ticket').click()
  await bob.getByText(note).waitFor()
  await answer(bob, 'We will send another one.')
  await bubble(panel, 'We will send another one.').waitFor()
  await bob.locator('article[data-seq]', { hasText: 'We will send another one.' }).waitFor()
  await button(bob, 'Close conversation').click()

  await panel.getByRole('radio', { name: '5점 만점에 4점' }).check()
  await panel.getByLabel('의견을 남겨 주세요').fill('고맙습니다')
  await checkAccess(panel, 'rating')
  await screenshot(page, 'story-rating')
  await button(panel, '평가 보내기').click()
  const records = async () => (await admin.call('history', { room: 'desk' })).messages.filter(({ type }) => ['closed', 'rated'].includes(type))
  await shows(async () => (await records()).map(({ type, data }) => [type, data.operator, data.score]), [['closed', 'bob', undefined], ['rated', 'bob', 4]])

  await Promise.all(received) // a reload discards the bodies of responses
  await page.reload()
  await launcher(page).click() // on a phone the panel does not open again by itself
  const again = await openPanel(page)
  await shows(() => textsOf(again), [question, 'Your parcel is here.', '문 앞에 없어요', 'We will send another one.', '고맙습니다'])
  await again.getByText('평가해 주셔서 감사합니다!').waitFor()
  await until(() => hasPicture(again))
  assert.equal(await again.evaluate(() => document.documentElement.scrollWidth), 360)
  await screenshot(page, 'story-return')
  await button(again, '채팅 닫기').click()
  await launcher(page).waitFor()

  const bytes = Buffer.concat(await Promise.all(received))
  assert.ok(bytes.includes('We will send another one.'), 'the recording lacks the answers')
  assert.ok(!bytes.includes(note), 'the visitor has received the note')
}

test('a visitor asks, two operators answer and close, and the visitor rates and finds the conversation again', async (t) => {
  const node = await start()
  try {
    await t.test('on one node', (story) => tell(story, node.url, node.url))
  } finally {
    await node.stop()
  }
})

test('the same conversation continues when the leader of three nodes is killed', async (t) => {
  const nodes = await startCluster(3)
  try {
    const { leader } = await call(nodes[0], 'admin', 'GET', '/cluster')
    const first = nodes[Number(leader.slice(1)) - 1]
    const [one, other] = nodes.filter((node) => node !== first)
    await t.test('on the two followers', (story) => tell(story, one.url, other.url, () => first.kill()))
  } finally {
    await Promise.all(nodes.map((node) => node.stop()))
  }
})
