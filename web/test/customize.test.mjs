// The examples of docs/build/customize.md, and the texts that a desk sets itself.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { after, before, test } from 'node:test'
import { logIn } from '@madang/chat'
import { bubble, button, elsewhere } from './people.mjs'
import { addOperator, changeTicket, conversationOf, deskAdmin, field, look, openPages, startDesk } from './support.mjs'
import { shows, until } from './until.mjs'

const manual = await readFile(new URL('../../docs/build/customize.md', import.meta.url), 'utf8')
const [options, element, widget] = [...manual.matchAll(/```\w+\n(.*?)```/gs)].map(([, block]) => block)
const order = { type: 'order', data: { text: 'Order 7', id: 7, total: '<b>39 €</b>', url: 'https://shop.example/7' } }
let node, pages, site, address

before(async () => {
  [node, pages] = await Promise.all([startDesk(['shop/mina', 'ann', 'bob']), openPages()])
  const bodies = { '/element': element, '/widget': widget, '/arabic': widget.split('\n')[0].replace('"de"', '"ar-EG"') }
  site = createServer(({ url }, answer) => {
    answer.setHeader('Content-Type', `text/${url in bodies ? 'html' : 'javascript'}; charset=utf-8`)
    answer.end(url in bodies ? `<!doctype html><html lang="de"><title>Shop</title><main><h1>Shop</h1>${bodies[url].replaceAll('http://127.0.0.1:8080', node.url)}</main>` : options)
  }).listen(0, '127.0.0.1')
  await once(site, 'listening')
  address = `http://127.0.0.1:${site.address().port}`
})
after(async () => {
  site.close()
  await pages.close().finally(() => node.stop())
})

async function openWidget(t, path) {
  const page = await pages.visit(t, address + path)
  await button(page, 'Kundenchat').click()
  return [page, await (await page.locator('iframe').elementHandle()).contentFrame()]
}

async function reorder(page, place) {
  await place.getByText('<b>39 €</b>').hover()
  await button(place, 'Mehr anzeigen').click()
  await button(place, 'Erneut bestellen').click()
  await shows(() => new URL(page.url()).hash, '#reorder-7')
}

test('a German widget shows an order card', async (t) => {
  const mina = await addOperator(t, node.url, await deskAdmin(t, node.url), 'mina', 'Mina')
  await mina.call('state.set', { room: 'desk', key: 'duty', data: { mina: true } })
  const [page, panel] = await openWidget(t, '/widget')
  await panel.getByText('Hallo! Wie können wir helfen?').waitFor()
  await panel.getByLabel('Nachricht schreiben').fill('Wo ist mein Paket?')
  await page.keyboard.press('Enter')
  const conversation = await conversationOf(panel)
  await changeTicket(mina, conversation, { status: 'open', operator: 'mina' })
  await panel.getByText('Mina hilft Ihnen').waitFor()
  const room = mina.room(`talk.${conversation}`)
  await until(() => room.role, mina)
  await room.post({ type: 'order', data: { id: 6, total: '5 €', url: 'javascript:alert(1)' } })
  await room.post(order)
  await room.post({ type: 'coupon', data: { text: 'Gutschein: 10 %' } })
  await bubble(panel, 'Gutschein: 10 %').waitFor()
  await shows(() => panel.locator('.own-card').count(), 2)
  assert.equal(await panel.getByRole('link', { name: 'Verfolgen' }).getAttribute('href'), order.data.url)
  await look(page, 'german-widget', panel)
  await reorder(page, panel)
  await page.reload()
  await page.frameLocator('iframe').getByText('Bestellung 7').waitFor()
})

test('a desk translates its panel in the settings, and Arabic runs from right to left', async (t) => {
  const inbox = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`)
  await inbox.getByLabel('User name').fill('admin')
  await inbox.getByLabel('Password', { exact: true }).fill('x')
  await inbox.keyboard.press('Enter')
  await inbox.getByRole('link', { name: 'Settings' }).click()
  await inbox.getByLabel('Language code').fill('ar')
  const box = inbox.getByRole('region', { name: 'Texts and languages' })
  await field(box, 'Write a message').fill('اكتب رسالة')
  await field(box, 'Support chat').fill('دردشة الدعم')
  await button(box, 'Save').click()
  await inbox.locator('.toast').waitFor()
  await look(inbox, 'settings-texts', inbox, box)

  const [page, panel] = await openWidget(t, '/arabic')
  await panel.getByLabel('اكتب رسالة').fill('أين طلبي؟')
  await page.keyboard.press('Enter')
  await bubble(panel, 'أين طلبي؟').waitFor()
  await shows(() => panel.locator('article .bubble').evaluate((own) => own.getBoundingClientRect().right < window.innerWidth / 2), true)
  await look(page, 'arabic-widget', panel)
})

test('the element takes texts, renderers and actions at any time', async (t) => {
  const bob = await elsewhere(t, node.url, 'bob')
  const room = bob.room('dm~ann~bob')
  const { seq } = await room.post(order)
  await room.post({ text: 'Danke', thread: seq })
  const page = await pages.visit(t, `${address}/element`)
  const chat = page.locator('madang-chat')
  await chat.evaluate((it, token) => { it.setAttribute('token', token) }, (await logIn(node.url, 'ann', 'x')).token)
  await page.getByRole('link', { name: /bob/ }).click()
  await page.getByText('1 Antwort', { exact: true }).waitFor()
  await bubble(page, 'Order 7').waitFor() // Bob is a member, so the renderer does not get his message.
  assert.equal(await page.locator('.own-card').count(), 0)
  await chat.evaluate((it) => { it.viewerTypes = ['order'] })
  await reorder(page, page)

  await chat.evaluate((it) => { Object.assign(it, { lang: 'he', texts: { threadLink: { replies: (n) => `${n} תגובות` } } }) })
  await page.locator('.frame[dir=rtl]').getByText('1 תגובות').waitFor()
  await look(page, 'hebrew-element', null)
  await chat.evaluate((it) => { it.renderers = { order: ({ from }) => new window.Text(`node of ${from.id}`) } })
  await page.getByText('node of bob').waitFor()
  await chat.evaluate((it) => { Object.assign(it, { lang: 'not a language', renderers: { order() { throw new Error('broken') } } }) })
  await bubble(page, 'Order 7').waitFor()
})
