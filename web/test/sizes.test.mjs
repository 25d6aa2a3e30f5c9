// The sizes of the two largest pages, which each change of the library affects.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { sizesOf, sumOf } from './page-files.mjs'

test('the page has at most 150 kB beside MQTT.js, in one script', async () => {
  const sizes = await sizesOf('chat')
  assert.equal([...sizes.keys()].filter((name) => name.endsWith('.js')).length, 1)
  assert.ok(sumOf(sizes) <= 150_000, `${sumOf(sizes)} bytes`)
})

test('the inbox has at most 150 kB beside MQTT.js, without the figures and the emoji that load on request', async () => {
  const sizes = [...await sizesOf('support/inbox', { later: true })].filter(([name]) => !/^(figures|emoji)-/.test(name))
  assert.ok(sizes.some(([name]) => name.startsWith('later-')))
  assert.ok(sumOf(sizes) <= 150_000, `${sumOf(sizes)} bytes`)
})
