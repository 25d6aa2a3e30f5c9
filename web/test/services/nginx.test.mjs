// The chat page and the support widget behind nginx with its defaults: it buffers responses, passes no WebSocket, and
// sends each request to the next of three nodes.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { freePort, startCluster } from '../madang.mjs'
import { bubble, button, openBrowser, say, textsOf } from '../people.mjs'
import { addOperator, answer, deskAdmin, field, openPages, openPanel, startShop } from '../support.mjs'
import { shows, until } from '../until.mjs'

let nodes, dir, nginx, url
before(async () => {
  dir = await mkdtemp(join(tmpdir(), 'madang-nginx-'))
  const address = `127.0.0.1:${await freePort()}`
  url = `http://${address}`
  nodes = await startCluster(3, () => [`listeners.web.advertise=${address}`]) // so the pages know no way around the proxy
  await writeFile(join(dir, 'nginx.conf'), `
    daemon off; master_process off; user root; pid nginx.pid; error_log stderr crit;
    events {}
    http {
      log_format short '$request_uri $status $upstream_addr';
      access_log access.log short;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
      upstream madang { ${nodes.map((node) => `server ${new URL(node.url).host};`).join(' ')} }
      server {
        listen ${address};
        location / { proxy_pass http://madang; proxy_set_header Host $http_host; }
      }
    }`)
  nginx = spawn('/usr/sbin/nginx', ['-p', dir, '-c', 'nginx.conf', '-e', 'stderr'], { stdio: 'inherit' })
  await until(() => fetch(`${url}/api/v1/health`).then(({ ok }) => ok, () => false))
})
after(async () => {
  if (nginx?.kill()) await once(nginx, 'exit')
  await Promise.all([...nodes.map((node) => node.stop()), rm(dir, { recursive: true, force: true })])
})

const logLines = async () => (await readFile(join(dir, 'access.log'), 'utf8')).split('\n').map((line) => line.split(' '))

test('a visitor and an operator talk through the widget and the inbox', async (t) => {
  const pages = await openPages()
  t.after(() => pages.close())
  await (await addOperator(t, nodes[0].url, await deskAdmin(t, nodes[0].url), 'ann', 'Ann')).close()
  const ann = await pages.visit(t, `${url}/support/inbox/?desk=shop`)
  await field(ann, 'User name').fill('ann')
  await button(ann, 'Log in').click()
  await ann.getByRole('switch', { name: 'On duty' }).click()
  const panel = await openPanel(await pages.visit(t, await startShop(t, url)))
  await panel.locator('textarea').fill('Where is my parcel?')
  await panel.locator('textarea').press('Enter')
  await ann.locator('.ticket', { hasText: 'Where is my parcel?' }).waitFor()
  await button(ann, 'Next').click()
  await answer(ann, 'It is at your door.')
  await shows(() => textsOf(panel), ['Where is my parcel?', 'It is at your door.'])
})

test('two people chat, also after the node of a connection was killed', async (t) => {
  const browser = await openBrowser(url)
  t.after(() => browser.close())
  const [bob, cho] = await Promise.all(['bob', 'cho'].map((name) => browser.enter(name)))
  await say(bob, 'hello')
  await bubble(cho, 'hello').waitFor()

  const lines = await logLines()
  const polls = lines.filter(([path]) => path.startsWith('/mqtt/'))
  assert.deepEqual(new Set(polls.map(([path]) => path)), new Set(['/mqtt/http']))
  assert.equal(new Set(polls.map(([, , node]) => node)).size, 3)
  assert.deepEqual(new Set(lines.filter(([path]) => /^\/mqtt(\?|$)/.test(path)).map(([, status]) => status)), new Set(['426']))

  const post = { method: 'POST', headers: { 'Content-Type': 'application/json' }, body: '{"user":"bob","password":"x"}' }
  const { token } = await (await fetch(`${url}/api/v1/auth/login`, post)).json()
  const { devices } = await (await fetch(`${url}/api/v1/me/devices`, { headers: { Authorization: `Bearer ${token}` } })).json()
  const { node, transport } = devices.find(({ connected }) => connected)
  assert.equal(transport, 'http')
  await nodes[Number(node.slice(1)) - 1].kill()
  await say(bob, 'still here')
  await say(cho, 'me too')
  for (const page of [bob, cho]) await shows(() => textsOf(page), ['hello', 'still here', 'me too'], undefined, 60_000)
  assert.deepEqual(browser.faults, [])
})
