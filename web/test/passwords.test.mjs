// Invitations, resets and changes of passwords, on a node with the files of madang init.
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { logIn, request } from '@madang/chat'
import { binary, start } from './madang.mjs'
import { deskAdmin, openPages } from './support.mjs'
import { changePassword, setPassword, teamStory } from './team-story.mjs'

const madang = (...args) => execFileSync(binary, args, { encoding: 'utf8' })

test('a team joins by links, and a locked-out admin returns', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-team-'))
  t.after(() => rm(dir, { recursive: true }))
  const [, password] = /password: (\w+)/.exec(madang('init', '--dir', dir))
  const node = await start({ dev: false, set: [`auth.users_file=${dir}/users`, `auth.service_keys_file=${dir}/service.keys`, 'auth.admins=admin', 'listeners.web.pages=true'] })
  t.after(() => node.stop())
  const pages = await openPages()
  t.after(() => pages.close())
  const desk = await teamStory(t, pages, node.url, 'admin', password)

  await changePassword(desk, password, 'soon forgotten')
  const { token } = await logIn(node.url, 'admin', 'soon forgotten')
  await request(node.url, '/api/v1/users/admin', { method: 'PATCH', token, body: { disabled: true } })
  await writeFile(join(dir, 'backup.env'), `MADANG_SERVER="${node.url}"\nSSL_CERT_FILE=\n`, { flag: 'a' })
  await desk.goto(/http\S+/.exec(madang('user', 'recover', 'admin', '--dir', dir))[0])
  await setPassword(desk, 'written down')
  await desk.getByText('Our team').waitFor()
})

test('the link of an operator opens the inbox', async (t) => {
  const node = await start()
  t.after(() => node.stop())
  const pages = await openPages()
  t.after(() => pages.close())
  const admin = await deskAdmin(t, node.url)
  const inbox = await pages.visit(t, (await admin.call('password.link', { user: 'mina', rooms: ['desk'] })).url)
  await setPassword(inbox, 'mina has a horse')
  await inbox.locator('button.me').click()
  await changePassword(inbox, 'mina has a horse', 'a better horse')
})
