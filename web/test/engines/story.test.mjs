// The chat page and the support widget in the engines that are not Chromium's.
import { test } from 'node:test'
import { addOperator, changeTicket, deskAdmin, startShop } from '../support.mjs'
import { shows, until } from '../until.mjs'
import { enter, expectNoFaults, hasTexts, startNode, watchFaults, write } from './steps.mjs'
import { engines, keys, openWindow } from './webdriver.mjs'

for (const [name, engine] of Object.entries(engines)) {
  test(`two users chat in ${name}`, async (t) => {
    const { url } = await startNode(t)
    const ann = await enter(t, engine, url, 'ann')
    const bob = await enter(t, engine, url, 'bob')
    t.diagnostic(`${name} ${ann.version}`)
    await write(ann, 'textarea', 'see *this* at https://example.com/a')
    await bob.find('.text em', 'this')
    await bob.find('.text a[href="https://example.com/a"]')
    await write(bob, 'textarea', 'thanks')
    const texts = ['see this at https://example.com/a', 'thanks']
    for (const page of [ann, bob]) await hasTexts(page, '.room', texts)

    await ann.click('.bubble', 'thanks')
    await ann.click('.tools [aria-label="React"]')
    await ann.find('.picker input:focus')
    await ann.type('fox')
    await ann.click('.emoji-grid button', '🦊')
    await bob.find('.reaction', '🦊')

    await ann.click('.bubble', 'thanks')
    await ann.click('.tools [aria-label="Reply in thread"]')
    await write(ann, '.thread-panel textarea', 'welcome')
    await bob.click('.thread-summary')
    await hasTexts(bob, '.thread-panel', ['thanks', 'welcome'])
    await bob.back()
    await shows(() => bob.texts('.thread-panel'), [])

    await bob.click('[aria-label="Room options"]')
    await bob.find('.popup')
    await bob.type(keys.escape)
    await shows(() => bob.texts('.popup'), [])
    await bob.click('[aria-label="Room options"]')
    await bob.click('.popup button', 'Search this room')
    await bob.find('.room-search input:focus')
    await bob.type('welc')
    await shows(() => bob.texts('.excerpt'), ['welcome'])
    for (const page of [ann, bob]) await expectNoFaults(page)

    await bob.reload()
    await hasTexts(bob, '.room', texts)
  })

  test(`a visitor asks in the widget, keeps the mail form, and sees the answer in ${name}`, async (t) => {
    const { url } = await startNode(t)
    const operator = await addOperator(t, url, await deskAdmin(t, url), 'olga', 'Olga')
    await operator.call('state.set', { room: 'desk', key: 'duty', data: { olga: true } })
    const page = await openWindow(t, engine, await startShop(t, url, 'localhost'))
    await page.click('button[aria-expanded=false]')
    await page.enterFrame()
    await page.find('textarea')
    await watchFaults(page)
    await write(page, 'textarea', 'where is my parcel')
    await hasTexts(page, '.panel', ['where is my parcel'])

    const desk = operator.room('desk')
    await desk.open()
    const findTicket = () => [...desk.state.keys()].find((key) => key.startsWith('ticket.'))
    await until(findTicket, desk)
    const conversation = findTicket().replace('ticket.', '')
    await changeTicket(operator, conversation, { since: Date.now() - 180_000 }) // the panel then asks for an address
    await page.click('input[name=email]')
    await page.type('hana@exam')
    await changeTicket(operator, conversation, { status: 'open', operator: 'olga' })
    await page.find('.panel-head', 'Olga')
    await page.type(`ple.com${keys.enter}`)
    await page.find('.address', 'hana@example.com')
    await until(() => operator.rooms.some(({ id }) => id === `talk.${conversation}`), operator)
    operator.room(`talk.${conversation}`).send('It comes today.')
    await hasTexts(page, '.panel', ['where is my parcel', 'I left my e-mail address.', 'It comes today.'])
    await expectNoFaults(page)
  })
}
