// A node with TLS in Chromium: the page and the API use HTTP/2, and MQTT uses WebSocket beside it.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'node:test'
import { start } from './madang.mjs'
import { openBrowser, say } from './people.mjs'

test('the chat page works over HTTP/2', async (t) => {
  const dir = await mkdtemp(join(tmpdir(), 'madang-tls-'))
  t.after(() => rm(dir, { recursive: true, force: true }))
  const [cert, key] = [join(dir, 'cert.pem'), join(dir, 'key.pem')]
  execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=127.0.0.1', '-out', cert, '-keyout', key], { stdio: 'pipe' })
  const node = await start({ set: [`listeners.web.cert_file=${cert}`, `listeners.web.key_file=${key}`, 'limits.file=5MiB'] })
  t.after(() => node.stop())
  const browser = await openBrowser(node.url.replace('http', 'https'))
  t.after(() => browser.close())

  const page = await browser.enter('ann', { ignoreHTTPSErrors: true })
  await say(page, 'a long text '.repeat(200).trim())
  const seen = await page.evaluate(async () => {
    const login = await fetch('/api/v1/auth/login', { method: 'POST', body: '{"user":"ann","password":"x"}' })
    const headers = { Authorization: `Bearer ${(await login.json()).token}` }
    const ask = (path, body) => fetch(`/api/v1${path}`, { headers, method: body ? 'POST' : 'GET', body })
    const upload = (bytes) => ask('/rooms/lobby/files?name=a.bin', new Uint8Array(bytes).fill(7))
    const { devices } = await (await ask('/me/devices')).json()
    const refusal = await upload(30 << 20)
    return {
      protocol: performance.getEntriesByType('navigation')[0].nextHopProtocol,
      transport: devices.find(({ connected }) => connected).transport,
      encoding: (await ask('/rooms/lobby/messages')).headers.get('Content-Encoding'),
      refusal: [refusal.status, (await refusal.json()).code],
      upload: (await upload(4 << 20)).status,
    }
  })
  assert.deepEqual(seen, { protocol: 'h2', transport: 'wss', encoding: 'gzip', refusal: [413, 'too_large'], upload: 201 })
  assert.deepEqual(browser.faults, [])
})
