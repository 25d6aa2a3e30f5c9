// A desk sends its mails to mailpit, which requires STARTTLS and a login. The node waits its real minutes.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { copyFile, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { logIn } from '../admin.mjs'
import { freePort, start } from '../madang.mjs'
import { bubble, button, say } from '../people.mjs'
import { startProgram } from '../program.mjs'
import { answer, look, openPages, openPanel, startShop } from '../support.mjs'
import { until } from '../until.mjs'

const PATH = `${new URL('../../../bin/services/bin', import.meta.url).pathname}:${process.env.PATH}`

let home, pages
before(async () => {
  home = await mkdtemp(join(tmpdir(), 'madang-mail-'))
  const issue = (name, ...more) => execFileSync('openssl', [
    'req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', `/CN=${name}`, '-out', `${name}.pem`, '-keyout', `${name}.key`, ...more,
  ], { cwd: home, stdio: 'pipe' })
  issue('ca')
  issue('other-ca')
  issue('smtp', '-CA', 'ca.pem', '-CAkey', 'ca.key', '-addext', 'subjectAltName=IP:127.0.0.1', '-addext', 'basicConstraints=CA:false')
  await Promise.all(Object.entries({ users: 'shop:letmein', password: 'letmein', 'old-password': 'expired' }).map(([name, line]) => writeFile(join(home, name), `${line}\n`)))
  pages = await openPages()
})
after(async () => {
  await rm(home, { recursive: true })
  await pages?.close()
})

// startDesk returns a node, and a function that reads the API of its mail server. files are those of the section mail.
async function startDesk(t, files) {
  const [smtp, api] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
  t.after(await startProgram([
    'mailpit', '--smtp', smtp, '--listen', api, '--disable-version-check', '--smtp-disable-rdns', '--smtp-require-starttls',
    '--smtp-tls-cert', join(home, 'smtp.pem'), '--smtp-tls-key', join(home, 'smtp.key'), '--smtp-auth-file', join(home, 'users'),
  ], `http://${api}/readyz`, { PATH }))
  const paths = Object.entries({ ca_file: 'ca.pem', password_file: 'password', ...files }).map(([key, name]) => `mail.${key}=${join(home, name)}`)
  const node = await start({ set: [`mail.server=${smtp}`, 'mail.user=shop', 'mail.from=Shop <chat@shop.example>', ...paths] })
  t.after(() => node.stop())
  return { node, read: async (path) => (await fetch(`http://${api}/api/v1/${path}`)).json() }
}

// leaveAddress returns the panel of a visitor who has asked a question and typed a mail address.
async function leaveAddress(t, node) {
  const panel = await openPanel(await pages.visit(t, await startShop(t, node.url)))
  await say(panel, 'Where is my parcel?')
  await panel.getByLabel('E-mail address').fill('kim@example.com')
  await panel.page().keyboard.press('Enter')
  return panel
}

async function enterCode(panel, read) {
  await until(async () => (await read('messages')).total === 1, undefined, 180_000) // a failed mail waits a minute
  await panel.getByLabel('Code').fill(/\b\d{6}\b/.exec((await read('message/latest')).Text)[0])
  await panel.page().keyboard.press('Enter')
  await panel.getByText('We’ll also answer to kim@example.com.').waitFor()
}

test('a missed answer arrives by mail, and its link opens the conversation', async (t) => {
  const { node, read } = await startDesk(t)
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

  const panel = await leaveAddress(t, node)
  await enterCode(panel, read)
  await say(panel, 'Buy pills')
  await panel.page().close()

  await inbox.goBack()
  await inbox.getByText('On duty', { exact: true }).click()
  await inbox.getByRole('button', { name: /^Next/ }).click()
  await answer(inbox, '<b>Morgen</b> 도착합니다')
  await inbox.getByText('The visitor has left.').waitFor()
  await inbox.getByText('An answer was mailed').waitFor({ timeout: 240_000 })
  await look(inbox, 'inbox-mailed')
  const mail = await read('message/latest')
  assert.deepEqual([(await read('messages')).total, mail.To[0].Address, mail.ReplyTo[0].Address, mail.HTML], [2, 'kim@example.com', 'help@shop.example', ''])
  assert.equal(mail.Username, 'shop')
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

const faults = [
  ['a wrong password', 'password_file', 'old-password', 'password', /535.*; check mail\.user and mail\.password_file/],
  ['an untrusted certificate', 'ca_file', 'other-ca.pem', 'ca.pem', /signed by unknown authority.*; set mail\.ca_file/],
]
test('the console reports a mail that fails, the log names the setting, and a reload delivers the mail', { concurrency: true }, (t) => Promise.all(
  faults.map(([name, key, wrong, right, cause]) => t.test(name, async (t) => {
    const { node, read } = await startDesk(t, { [key]: wrong })
    const panel = await leaveAddress(t, node)
    const status = await pages.visit(t, `${node.url}/console/`)
    await logIn(status, 'admin')
    const alert = status.locator('.alerts li', { hasText: 'cannot send a mail of the desk' })
    await alert.getByText('journalctl -u madang').waitFor({ timeout: 240_000 }) // a failed handshake counts at its third time
    assert.match(node.log.split('\n').find((line) => /ERROR.*cannot send a mail/.test(line)), cause)
    assert.doesNotMatch(node.log, /kim@example|letmein/)
    assert.equal((await read('messages')).total, 0)

    await copyFile(join(home, right), join(home, wrong))
    node.signal('SIGHUP')
    await enterCode(panel, read)
  })),
))
