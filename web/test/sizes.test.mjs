// The sizes of the pages, which each change of the library affects.
import assert from 'node:assert/strict'
import { glob, readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { brotliDecompressSync, gzipSync } from 'node:zlib'
import { sizesOf, sumOf } from './page-files.mjs'

test('the login screen has at most 100 kB in one script, and the page with its messenger 165 kB beside MQTT.js', async () => {
  const login = await sizesOf('chat')
  assert.equal([...login.keys()].filter((name) => name.endsWith('.js')).length, 1)
  assert.ok(sumOf(login) <= 100_000, `the login screen has ${sumOf(login)} bytes`)
  const messenger = [...await sizesOf('chat', { later: true })].filter(([name]) => name.startsWith('messenger-'))
  assert.equal(messenger.length, 1)
  const page = sumOf([...login, ...messenger])
  assert.ok(page <= 165_000, `the page has ${page} bytes`)
})

test('each Brotli file has the content of the file beside it', async () => {
  const names = await Array.fromAsync(glob(new URL('../dist/**/*.br', import.meta.url).pathname))
  assert.ok(names.some((name) => name.includes('/messenger-')))
  for (const name of names) assert.ok(brotliDecompressSync(await readFile(name)).equals(await readFile(name.slice(0, -3))), name)
})

test('the inbox has at most 165 kB beside MQTT.js, without the figures and the emoji that load on request', async () => {
  const sizes = [...await sizesOf('support/inbox', { later: true })].filter(([name]) => !/^(figures|emoji)-/.test(name))
  assert.ok(sizes.some(([name]) => name.startsWith('later-')))
  assert.ok(sumOf(sizes) <= 165_000, `${sumOf(sizes)} bytes`)
})

test('the loader has at most 3 kB, and the panel 90 kB beside MQTT.js', async () => {
  const dist = new URL('../dist/support/', import.meta.url)
  const sizes = await sizesOf('support/panel')
  assert.ok([...sizes.keys()].some((name) => name.startsWith('panel-')))
  const panel = sumOf(sizes)
  assert.ok(panel <= 90_000, `the panel has ${panel} bytes`)
  const loader = gzipSync(await readFile(new URL('loader.js', dist)), { level: 9 }).length
  assert.ok(loader <= 3000, `the loader has ${loader} bytes`)
})

test('the live layout has at most 90 kB beside MQTT.js', async () => {
  const size = gzipSync(await readFile(new URL('../dist/lib/live.js', import.meta.url)), { level: 9 }).length
  assert.ok(size <= 90_000, `${size} bytes`)
})
