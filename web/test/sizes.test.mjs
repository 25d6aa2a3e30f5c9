// The sizes of the two largest pages, which each change of the library affects.
import assert from 'node:assert/strict'
import { readdir, readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'

test('the page has at most 150 kB beside MQTT.js', async () => {
  const dist = new URL('../dist/', import.meta.url)
  let size = 0
  const seen = new Set()
  const add = async (name) => {
    const file = new URL(name, dist)
    if (seen.has(file.href) || /mqtt|apple-touch-icon/.test(name)) return // only an iPhone loads that icon, when it installs the page
    seen.add(file.href)
    const text = await readFile(file)
    size += gzipSync(text, { level: 9 }).length
    for (const [, next] of String(text).matchAll(/(?:from|import|href=|src=)\s*\(?"(\.[^"]+)"/g)) await add(new URL(next, file).href)
  }
  await add('chat/index.html')
  assert.ok(seen.size >= 4 && (await readdir(dist)).length > 0)
  assert.ok(size <= 150_000, `${size} bytes`)
})

test('the inbox has at most 150 kB beside MQTT.js, without the figures and the emoji that load on request', async () => {
  const dist = new URL('../dist/support/inbox/', import.meta.url)
  const names = (await readdir(dist)).filter((name) => !/^(figures|emoji-picker)\./.test(name))
  const files = await Promise.all(names.map((name) => readFile(new URL(name, dist))))
  const size = files.reduce((sum, file) => sum + gzipSync(file, { level: 9 }).length, 0)
  assert.ok(names.includes('inbox.js') && size <= 150_000, `${size} bytes`)
})
