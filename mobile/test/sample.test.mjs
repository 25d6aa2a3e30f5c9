// Starts the sample as its README says. make test-mobile has already installed the modules and built the library.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { freePort } from '../../web/test/madang.mjs'
import { until } from '../../web/test/until.mjs'

test("the README's command serves the sample, with the address of its broker", async t => {
  const readme = await readFile(new URL('../sample/README.md', import.meta.url), 'utf8')
  const [command] = /^npm start .*--web$/m.exec(readme)
  const [, variable, broker] = /^export (\w+)=(\S+)$/m.exec(readme)
  const port = await freePort()
  const metro = spawn('sh', ['-c', `${command} --localhost --port ${port}`], {
    cwd: new URL('../..', import.meta.url), detached: true, stdio: ['ignore', 'ignore', 'inherit'],
    env: { ...process.env, [variable]: broker, CI: '1', BROWSER: 'none', EXPO_OFFLINE: '1', EXPO_NO_TELEMETRY: '1' },
  })
  const ended = once(metro, 'exit')
  t.after(() => {
    if (metro.exitCode === null) process.kill(-metro.pid)
    return ended
  })

  const get = path => fetch(new URL(path, `http://localhost:${port}`))
  await until(() => metro.exitCode !== null || get('/status').then(({ ok }) => ok, () => false), undefined, 300_000)
  const [, script] = /<script src="([^"]+)"/.exec(await (await get('/')).text())
  const bundle = await get(script.replaceAll('&amp;', '&'))
  const text = await bundle.text()
  assert.equal(bundle.status, 200, text.slice(0, 2000))
  assert.ok(text.includes(broker), 'the bundle has the address')
})
