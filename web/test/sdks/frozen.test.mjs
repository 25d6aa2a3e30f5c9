// The public names and signatures of the previous release still exist. Additions are allowed, and make golden records them.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathOf } from '../ride/riders.mjs'
import { sdk } from './app.mjs'
import { brokenRows, closedRow, withNewRows } from './names/rows.mjs'

const file = pathOf(`internal/test/frozen/testdata/${sdk}.txt`)
const readReleased = () => readFileSync(file, 'utf8').split('\n').filter(Boolean)

test('the names and signatures of the previous release still hold', async (t) => {
  const { publicRows } = await import(`./names/${sdk}.mjs`)
  const today = await publicRows(t)
  if (process.env.MADANG_GOLDEN) writeFileSync(file, `${withNewRows(readReleased(), today).join('\n')}\n`)
  const released = readReleased()
  assert.notEqual(released.length, 0)
  const broken = brokenRows(released, today).join('\n')
  assert.ok(!broken, `Apps depend on these rows. Keep the old form, and make new parameters optional:\n${broken}`)
})

test('a row holds only while every released call means the same', () => {
  const released = 'send = func() async | _: String | to: Room | silent: Bool = false'
  const holds = (from, to) => brokenRows([released], [released.replace(from, to)]).length === 0
  const harmless = [
    ['to: Room', 'to: Room = lobby'], ['to: Room', 'ttl: Int = 0 | to: Room'], ['false', 'false | _: Int = 0'],
  ]
  const breaking = [
    ['send', 'post'], [' async', ''], ['to:', 'in:'], ['Room', 'Room?'], [' = false', ''], ['false', 'true'],
    ['false', 'false | ttl: Int'], [' | silent: Bool = false', ''], ['_: String', '_: Int = 0 | _: String'],
    ['to: Room | silent: Bool = false', 'silent: Bool = false | to: Room'],
  ]
  assert.deepEqual(harmless.filter((change) => !holds(...change)), [])
  assert.deepEqual(breaking.filter((change) => holds(...change)), [])
})

test('a member that apps implement takes no new optional parameter', () => {
  const released = [closedRow('Store', ['read = func() | _: String'])]
  assert.deepEqual(brokenRows(released, [closedRow('Store', ['read = func() | _: String | fresh: Bool = false'])]), released)
})
