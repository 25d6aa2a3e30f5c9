// A visitor leaves, an operator answers, and mailpit gets the mail. The node waits its real two minutes.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { test } from 'node:test'
import { freePort, start } from '../madang.mjs'
import { bubble, button, say } from '../people.mjs'
import { answer, look, openPages, openPanel, startShop } from '../support.mjs'
import { until } from '../until.mjs'

const PATH = `${new URL('../../../bin/services/bin', import.meta.url).pathname}:${process.env.PATH}`

test('a missed answer arrives by mail, and its link opens the conversation', async (t) => {
  const [smtp, api] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
  const mailpit = spawn('mailpit', ['--smtp', smtp, '--listen', api, '--disable-version-check', '--smtp-disable-rdns'], { env: { PATH }, stdio: 'ignore' })
  t.after(() => mailpit.kill())
  const read = async (path) => (await fetch(`http://${api}/api/v1/${path}`)).json()
  await until(() => read('messages').catch(() => false))
  const node = await start({ set: [`mail.server=${smtp}`, 'mail.tls=none', 'mail.from=Shop <chat@shop.example>'] })
  t.after(() => node.stop())
  const pages = await openPages()
  t.after(() => pages.close())

  const countSounds = (page) => page.addInitScript(() => { window.OscillatorNode.prototype.start = window.OscillatorNode.prototype.stop = () => { window.hasPlayed = true } })
  const inbox = await pages.visit(t, `${node.url}/support/inbox/?desk=shop`, { prepare: countSounds })
  await inbox.getByLabel('User name').fill('admin')
  await inbox.keyboard.press('Enter')
  await inbox.getByRole('link', { name: 'Settings' }).click()
  const settings = inbox.getByRole('region', { name: 'Mail', exact: true })
  await settings.getByLabel('Address of admin').fill('admin@shop.example')
  await settings.getByLabel('Mailbox for replies').fill('help@shop.example')
  await button(settings, 'Save').click()
  await inbox.locator('.toast').waitFor()
  await look(inbox, 'settings-mail', inbox, settings)

  const shop = await pages.visit(t, await startShop(t, node.url))
  const panel = await openPanel(shop)
  await say(panel, 'Where is my parcel?')
  await panel.getByLabel('E-mail address').fill('kim@example.com')
  await shop.keyboard.press('Enter')
  await until(async () => (await read('messages')).total === 1)
  await panel.getByLabel('Code').fill(/\b\d{6}\b/.exec((await read('message/latest')).Text)[0])
  await shop.keyboard.press('Enter')
  await panel.getByText('We’ll also answer to kim@example.com.').waitFor()
  await say(panel, 'Buy pills')
  await shop.close()

  await inbox.goBack()
  await inbox.getByText('On duty', { exact: true }).click()
  await inbox.getByRole('button', { name: /^Next/ }).click()
  await answer(inbox, '<b>Morgen</b> 도착합니다')
  await inbox.getByText('The visitor has left.').waitFor()
  await inbox.getByText('An answer was mailed').waitFor({ timeout: 240_000 })
  await look(inbox, 'inbox-mailed')
  const mail = await read('message/latest')
  assert.deepEqual([(await read('messages')).total, mail.To[0].Address, mail.ReplyTo[0].Address, mail.HTML], [2, 'kim@example.com', 'help@shop.example', ''])
  assert.match(mail.Text, /<b>Morgen<\/b> 도착합니다/)
  assert.doesNotMatch(mail.Text, /parcel|pills/)

  const [open, stop] = mail.Text.match(/http\S+/g)
  await inbox.evaluate(() => { window.location.hash = '' })
  const phone = await pages.visit(t, open)
  await bubble(phone, 'Where is my parcel?').waitFor()
  await phone.reload()
  await say(phone, 'Thank you')
  await until(() => inbox.evaluate(() => window.hasPlayed))
  assert.deepEqual(await phone.evaluate(() => [window.location.hash, Object.keys(window.localStorage).filter((key) => key.endsWith(':login'))]), ['', []])
  await phone.getByText('We’ll also answer to').waitFor()
  assert.equal(await button(phone, 'Change address').count(), 0)
  await look(phone, 'mail-link')
  await phone.goto(stop)
  await button(phone, 'Stop mail').waitFor()
  await look(phone, 'unsubscribe')
  await button(phone, 'Stop mail').click()
  await phone.getByText('You’ll get no more mail').waitFor()
})
