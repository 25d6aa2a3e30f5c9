// The sample's story: Ann has the app, Bob the chat page. The steps build on each other.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readdir, readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { png } from '../../../web/test/files.mjs'
import { binary } from '../../../web/test/madang.mjs'
import { bubble, say, textsOf } from '../../../web/test/people.mjs'
import { shows, useCluster } from './nodes.mjs'
import { button, field, password, patience } from './phones.mjs'

const world = useCluster()
const sample = new URL('../../sample/', import.meta.url)
const offline = 'No connection. Messages will be sent later.'

test('the sample has under 300 lines, and uses the single screens', async () => {
  const names = [...await readdir(sample), ...(await readdir(new URL('src', sample), { recursive: true })).map(name => `src/${name}`)]
  const code = (await Promise.all(names.filter(name => /\.(tsx?|js|json)$/.test(name)).map(name => readFile(new URL(name, sample), 'utf8')))).join('')
  assert.ok(code.split('\n').length < 300)
  assert.match(code, /<RoomView /)
  assert.doesNotMatch(code, /ChatApp/)
})

test('a node accepts the settings of the README', async () => {
  const [, settings] = /^make run ARGS='(.*)'$/m.exec(await readFile(new URL('README.md', sample), 'utf8'))
  assert.doesNotThrow(() => execFileSync(binary, ['config', '--check', '--dev', ...settings.split(' ')]))
})

test('the app and the chat page', async t => {
  const ann = await world.phone(t)
  const bob = await world.browser.newPage({ locale: 'en' })
  await world.user('cat', 'Cat')
  const { page } = ann
  const waiting = page.getByRole('img', { name: 'Waiting to be sent' })
  let hasFailed = false
  const step = (name, run) => t.test(name, { skip: hasFailed && 'an earlier step has failed' }, () => run().catch(async error => {
    hasFailed = true
    t.diagnostic(await page.locator('body').ariaSnapshot())
    throw error
  }))

  await step('both sign up', async () => {
    await ann.press('Create an account')
    await field(page, 'User name').fill('ann')
    await field(page, 'Display name').fill('Ann Lee')
    await field(page, 'Password').fill(password)
    await ann.press('Create an account')
    await ann.sees('No chats yet')

    bob.setDefaultTimeout(patience)
    await bob.goto(`${world.nodes[2].url}/chat/`)
    await bob.getByRole('textbox').fill('Bob Kim') // a node for development asks only for a name
    await bob.keyboard.press('Enter')
    await bob.locator('.composer').waitFor()
  })

  await step('Ann finds Bob and adds him', async () => {
    await ann.tab('People')
    await field(page, 'Search people').fill('kim')
    await ann.press('Add contact: Bob Kim')
    await ann.sees('Request sent')
    await button(bob.locator('.requests'), 'Accept').click()
    await ann.press('Clear search')
    await ann.sees('Contacts')
    await ann.sees('Online')
  })

  await step('they chat in a pair', async () => {
    await ann.row('Bob Kim').click()
    await ann.write('안녕, Bob')
    await page.getByRole('img', { name: 'Not read by 1 member' }).waitFor()
    await bob.locator('.room-row', { hasText: 'Ann Lee' }).click()
    await bubble(bob, '안녕, Bob').waitFor()
    await page.getByRole('img', { name: 'Not read by 1 member' }).waitFor({ state: 'detached' })
    await say(bob, '<b>Hello</b>, Ann')
    await shows(() => ann.texts(), ['안녕, Bob', '<b>Hello</b>, Ann'])
  })

  await step('they chat in a group', async () => {
    await ann.press('Back')
    await ann.tab('Chats')
    await ann.press('New group')
    await field(page, 'Group name').fill('Tea club')
    await page.getByRole('checkbox', { name: 'Bob Kim' }).click()
    await field(page, 'Search people').fill('cat')
    await page.getByRole('checkbox', { name: 'Cat' }).click()
    await ann.press('Create')
    await ann.sees('3 members')
    await ann.write('Tea at four?')
    await bob.locator('.room-row', { hasText: 'Tea club' }).click()
    await bubble(bob, 'Tea at four?').waitFor()
    await say(bob, 'Yes')
    await ann.bubble('Yes').waitFor()
  })
  const group = ['Tea at four?', 'Yes']
  const bothShowGroup = () => Promise.all([shows(() => ann.texts(), group), shows(() => textsOf(bob), group)])

  await step('the app outlives its node', async () => {
    assert.deepEqual(ann.network.sockets().map(({ url }) => url), [world.nodes[0].url])
    await world.nodes[0].kill()
    await ann.write('Still there?')
    await bubble(bob, 'Still there?').waitFor()
    await say(bob, 'Of course')
    group.push('Still there?', 'Of course')
    await bothShowGroup()
    await world.nodes[0].run()
  })

  await step('in the background the app has no connection, and reads nothing', async () => {
    const get = await world.reader('ann')
    const club = async () => (await get('/rooms')).rooms.find(({ name }) => name === 'Tea club')
    await shows(async () => (await club()).unread, 0) // the read mark follows a moment after the message shows
    await ann.setForeground(false)
    await shows(() => ann.network.sockets().length, 0)
    await ann.setNetwork(false)
    await ann.setNetwork(true)
    await say(bob, 'Bring a cup')
    await shows(async () => JSON.stringify((await club()).last).includes('Bring a cup'), true) // Bob writes on another node
    assert.equal((await club()).unread, 1)
    assert.equal(ann.network.sockets().length, 0)
    assert.deepEqual(await ann.texts(), group)
    await ann.setForeground(true)
    group.push('Bring a cup')
    await bothShowGroup()
    await shows(async () => (await club()).unread, 0)
  })

  await step('an offline start shows saved rooms and messages', async () => {
    await shows(async () => (await ann.query(`SELECT 1 FROM messages WHERE json LIKE '%Bring a cup%'`)).length, 1)
    await ann.setNetwork(false)
    await ann.restart()
    await ann.sees(offline)
    await ann.row('Bob Kim').click()
    await shows(() => ann.texts(), ['안녕, Bob', '<b>Hello</b>, Ann'])
    await ann.press('Back')
    await ann.row('Tea club').click()
    await shows(() => ann.texts(), group)
  })

  await step('a message and a picture written offline survive a restart, and arrive once', async () => {
    const keys = async () => (await ann.stored()).filter(({ key }) => key.includes(':out:')).length
    await ann.write('From the subway')
    await ann.sendPicture(png(600, 400))
    await shows(() => waiting.count(), 2)
    await shows(keys, 1)
    await ann.restart()
    await ann.row('Tea club').click()
    await shows(() => waiting.count(), 2)
    await button(page, 'Photo').locator('img[src^="blob:"]').waitFor({ state: 'attached' })
    await ann.setNetwork(true)
    await shows(() => waiting.count(), 0)
    await shows(keys, 0)

    await ann.restart()
    await ann.row('Tea club').click()
    await ann.write('Did you get it?')
    group.push('From the subway', 'Did you get it?')
    await bothShowGroup()
    for (const picture of [bob.getByRole('button', { name: 'Picture: view.jpg' }), button(page, 'Photo')]) {
      await shows(() => picture.locator('img[src*="/api/"]').evaluateAll(all => all.map(({ naturalWidth }) => naturalWidth > 0)), [true])
    }
  })

  await step('Ann reports a message, and blocks its writer', async () => {
    await say(bob, 'Cheap watches')
    await ann.hold(ann.bubble('Cheap watches'))
    await ann.press('Report')
    await page.getByRole('radio', { name: 'Spam or scam' }).click()
    await page.getByRole('checkbox', { name: 'Also block Bob Kim' }).click()
    await ann.press('Report')
    await ann.sees('Thanks. Your report was sent.')
    await ann.bubble('Cheap watches').waitFor({ state: 'detached' })
    const { reports } = await (await world.reader('admin'))('/reports')
    assert.equal(reports.length, 1)
    assert.match(JSON.stringify(reports[0]), /Cheap watches/)
    assert.match(JSON.stringify(reports[0]), /"spam"/)

    await ann.press('Back')
    await ann.row('Bob Kim').click()
    await ann.sees('You blocked Bob Kim.')
    await bob.locator('.room-row', { hasText: 'Ann Lee' }).click()
    await bubble(bob, '안녕, Bob').waitFor()
    await bob.locator('textarea').fill('Why?')
    await bob.keyboard.press('Enter')
    await bob.locator('.refusal').waitFor()
  })

  await step('a logout leaves no saved data, also no draft and no unsent picture', async () => {
    await ann.press('Back')
    await ann.row('Tea club').click()
    await ann.setNetwork(false)
    await ann.sendPicture(png(60, 40))
    await waiting.waitFor()
    await field(page, 'Write a message').fill('A private draft')
    await ann.press('Back')
    await ann.tab('Account')
    await ann.press('Log out')
    await ann.sees('If you log out now, 1 unsent message will be deleted.')
    await button(page.getByRole('dialog'), 'Log out anyway').click()
    await ann.sees('Welcome')
    await shows(async () => (await ann.stored()).length, 1) // the secret, with which the app still has to end the login
    await ann.setNetwork(true)
    await shows(() => ann.stored(), [])
    assert.equal(ann.network.sockets().length, 0)
  })
})

test('the list of rooms keeps its place during a visit to a room', async t => {
  const [phone, eve] = await Promise.all([world.phone(t), world.user('eve')])
  for (let i = 0; i < 20; i++) await (await eve.create(`list-${i}`, { kind: 'private', name: `List ${i}` })).post(`in ${i}`)
  await phone.logIn('eve')
  const row = phone.row('List 1')
  await row.scrollIntoViewIfNeeded()
  const place = await row.boundingBox()
  await row.click()
  await phone.bubble('in 1').waitFor()
  assert.equal(await row.count(), 0) // a screen reader does not reach the covered list
  await phone.press('Back')
  assert.deepEqual(await row.boundingBox(), place)
})
