// Starts a node, the site and the audience. The node has a temporary directory, which ends with it.
import { execFileSync, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { parseEnv } from 'node:util'

const madang = process.env.MADANG ?? 'madang'
const port = (process.env.PORT ??= '3000')
const origin = `http://localhost:${port}`
const address = `127.0.0.1:${Number(port) + 1}`

const dir = mkdtempSync(join(tmpdir(), 'madang-live-'))
const variables = execFileSync(madang, ['init', '--app', origin, '--live', '--dir', dir], { stdio: 'pipe' })
Object.assign(process.env, parseEnv(String(variables)), { MADANG_URL: `http://${address}` })

// These ports leave those of make run free.
const binds = { 'listeners.web': address, 'listeners.mqtt': '127.0.0.1:0', 'listeners.ops': '127.0.0.1:0' }
const settings = Object.entries(binds).flatMap(([name, bind]) => ['--set', `${name}.bind=${bind}`])
const node = spawn(madang, ['serve', '--config', join(dir, 'madang.yaml'), '--set', 'log.level=warn', ...settings], {
  stdio: ['ignore', 'ignore', 'inherit'],
  env: { PATH: process.env.PATH },
})
node.on('exit', code => {
  rmSync(dir, { recursive: true })
  process.exit(code ?? 1)
})
for (const event of ['SIGINT', 'SIGTERM', 'exit']) process.on(event, () => node.kill())

const isReady = () => fetch(`http://${address}/api/v1/connect`).then(response => response.ok)
while (!(await isReady().catch(() => false))) await pause(100)

const { stream } = await import('./server.mjs')
const { startAudience } = await import('./audience.mjs')
await startAudience(stream.id)
console.log(`Open ${origin}`)
