// The sample on a node without --dev, with the settings that its README lists.
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { launch } from '../../../web/test/browser.mjs'
import { startProduction } from '../../../web/test/madang.mjs'
import { field, openPhone, password } from './phones.mjs'

async function signUp(phone, user, name) {
  await phone.press('Create an account')
  await field(phone.page, 'User name').fill(user)
  await field(phone.page, 'Display name').fill(name)
  await field(phone.page, 'Password').fill(password)
  await phone.press('Create an account')
  await phone.sees('No chats yet')
}

test('two users sign up and chat in the sample', async t => {
  const readme = await readFile(new URL('../../sample/README.md', import.meta.url), 'utf8')
  const [needs] = /^A node without `--dev`.*$/m.exec(readme)
  const node = await startProduction({ set: needs.match(/[\w.]+=\w+/g) })
  const browser = await launch()
  const [ann, bob] = await Promise.all([openPhone(t, browser, [node]), openPhone(t, browser, [node])])
  t.after(() => browser.close().finally(node.stop))
  await Promise.all([signUp(ann, 'ann', 'Ann Lee'), signUp(bob, 'bob', 'Bob Kim')])

  await ann.tab('People')
  await field(ann.page, 'Search people').fill('bob')
  await ann.row('Bob Kim').click()
  await ann.write('Hello, Bob')
  await bob.row('Ann Lee').click()
  await bob.bubble('Hello, Bob').waitFor()
  await bob.write('Hello, Ann')
  await ann.bubble('Hello, Ann').waitFor()
})
