import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Pace } from '../../dist/live/pace.js'

const skew = 3_600_000 // The device's clock is an hour ahead.
const pageOf = (newest, gap) => ({ messages: Array.from({ length: 50 }, (_, i) => ({ ts: newest - (49 - i) * gap })) })

function paceAt(t, now) {
  t.mock.timers.enable({ apis: ['Date'], now: now + skew })
  return new Pace({ delayAtConnect: skew + 50 })
}

for (const [name, { newest, gap, took }, isSkipping] of [
  ['a page that took longer than the room needs to fill three', { newest: 8500, gap: 5, took: 1600 }, true],
  ['the same page on a fast link', { newest: 9900, gap: 5, took: 200 }, false],
  ['a page that has waited in a crowded node before it was read', { newest: 9900, gap: 5, took: 4000 }, false],
  ['a slow page of a quiet room', { newest: 8500, gap: 200, took: 1600 }, false],
  ['a slow page with an earlier burst', { newest: 2000, gap: 5, took: 1600 }, false],
]) {
  test(`a view ${isSkipping ? 'skips' : 'takes all messages'} after ${name}`, (t) => {
    const pace = paceAt(t, 10_000)
    pace.began(pageOf(newest, gap), took)
    assert.equal(pace.isSkipping, isSkipping)
  })
}

test('a view skips although its very first message has already waited', (t) => {
  const pace = paceAt(t, 10_000)
  pace.arrived({ ts: 8300 }, { ts: 8200 })
  assert.equal(pace.isSkipping, true)
})
