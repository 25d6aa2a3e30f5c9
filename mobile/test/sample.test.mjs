// Starts the sample as its README says. make test-mobile has already installed the modules and built the library.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { after, before, test } from 'node:test'
import { freePort } from '../../web/test/madang.mjs'
import { until } from '../../web/test/until.mjs'

const readme = await readFile(new URL('../sample/README.md', import.meta.url), 'utf8')
const [command] = /^npm start .*--web$/m.exec(readme)
const [, variable, broker] = /^export (\w+)=(\S+)$/m.exec(readme)
const port = await freePort()
const get = path => fetch(new URL(path, `http://localhost:${port}`))

let metro, ended
before(async () => {
  metro = spawn('sh', ['-c', `${command} --localhost --port ${port}`], {
    cwd: new URL('../..', import.meta.url), detached: true, stdio: ['ignore', 'ignore', 'inherit'],
    env: { ...process.env, [variable]: broker, CI: '1', BROWSER: 'none', EXPO_OFFLINE: '1', EXPO_NO_TELEMETRY: '1' },
  })
  ended = once(metro, 'exit')
  await until(() => metro.exitCode !== null || get('/status').then(({ ok }) => ok, () => false), undefined, 300_000)
})
after(() => {
  if (metro.exitCode === null) process.kill(-metro.pid)
  return ended
})

/** mainBundleOf returns the address that a browser finds in the page, or that a development build asks for. */
async function mainBundleOf(platform) {
  if (platform === 'web') return /<script src="([^"]+)"/.exec(await (await get('/')).text())[1].replaceAll('&amp;', '&')
  return `/.expo/.virtual-metro-entry.bundle?platform=${platform}&dev=true&lazy=true&minify=false&modulesOnly=false&runModule=true`
}

/** fetchBundles returns a bundle, and all lazy bundles that it or they name, by the names of their files. */
async function fetchBundles(address, bundles = new Map()) {
  const [name] = address.split('.bundle?')
  if (bundles.has(name)) return bundles
  const answer = await get(address)
  const text = await answer.text()
  assert.equal(answer.status, 200, `${address}: ${text.slice(0, 2000)}`)
  bundles.set(name, text)
  for (const [, id, lazy] of text.matchAll(/"(\d+)":"(\/[^"]+\.bundle\?[^"]+)"/g)) {
    const defined = (await fetchBundles(lazy, bundles)).get(lazy.split('.bundle?')[0])
    assert.ok(defined.includes(`},${id},`), `${lazy} defines the module that the app waits for`)
  }
  return bundles
}

for (const platform of ['web', 'android', 'ios']) {
  test(`the README's command serves each bundle for ${platform}, with the address of the broker`, async () => {
    const bundles = await fetchBundles(await mainBundleOf(platform))
    const [main] = bundles.values()
    assert.ok(main.includes(broker), 'the bundle has the address')
    const names = [...bundles.keys()]
    for (const part of ['files/index', 'push/client', 'handler']) assert.ok(names.some(name => name.endsWith(`/${part}`)), `${part} is in ${names}`)
  })
}
