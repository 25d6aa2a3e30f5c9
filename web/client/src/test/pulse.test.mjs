// When the library pings, doubts and ends a connection, in simulated time.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Pulse } from '../../dist/pulse.js'

// startPulse returns a pulse, and a function that lets time pass and returns what has happened, with its time.
function startPulse(t, { roundTrip = 400, isHidden = false, isUploading = false } = {}) {
  t.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 0 })
  t.mock.method(performance, 'now', () => Date.now())
  const events = []
  const note = (name) => () => { events.push(`${name} ${Date.now()}`) }
  const owner = Object.fromEntries(['ping', 'doubt', 'trust', 'dead'].map((name) => [name, note(name)]))
  const pulse = new Pulse({ ...owner, isHidden: () => isHidden, isUploading: () => isUploading }, roundTrip, 2000)
  const pass = (ms) => {
    for (let left = ms; left > 0; left -= 100) t.mock.timers.tick(100)
    return events.splice(0)
  }
  return { pulse, pass }
}

test('a visible reader pings after 15 s of silence, and gives up without an answer', (t) => {
  const { pulse, pass } = startPulse(t)
  assert.deepEqual(pass(10_000), [])
  pulse.heard(50)
  assert.deepEqual(pass(100_000), ['ping 25000', 'doubt 27000', 'dead 38600'])
})

test('a hidden reader pings only when it is asked to', (t) => {
  const { pulse, pass } = startPulse(t, { isHidden: true })
  assert.deepEqual(pass(200_000), [])
  pulse.check()
  pulse.check()
  assert.deepEqual(pass(2000), ['ping 200000', 'doubt 202000'])
})

test('a writer doubts within seconds, later on a distant link', (t) => {
  const { pulse, pass } = startPulse(t, { roundTrip: 2000 })
  pulse.expect(200)
  assert.deepEqual(pass(12_000), ['ping 4100', 'doubt 10100'])
})

test('arriving bytes keep a connection whose answer takes minutes', (t) => {
  const { pulse, pass } = startPulse(t)
  pulse.expect(200)
  for (let i = 0; i < 300; i++) {
    assert.deepEqual(pass(500), [])
    pulse.heard(2048)
  }
})

test('a large packet gets the time that it needs to go up, and a later small one does not', (t) => {
  const { pulse, pass } = startPulse(t)
  const answered = pulse.expect(100_000)
  pulse.check()
  assert.deepEqual(pass(51_000), ['ping 0'])
  pulse.heard(4)
  answered()
  pulse.expect(200)
  assert.deepEqual(pass(4000), ['ping 52100', 'doubt 54100'])
})

test('a byte ends the doubt, and an upload delays the end', (t) => {
  const { pulse, pass } = startPulse(t, { isUploading: true })
  assert.deepEqual(pass(70_000), ['ping 15000', 'doubt 17000'])
  pulse.heard(2)
  assert.deepEqual(pass(100_000), ['trust 70000', 'ping 85000', 'doubt 87000', 'dead 148600'])
})

test('a false doubt delays the next one, until pings are prompt again', (t) => {
  const { pulse, pass } = startPulse(t)
  const isDoubted = (ms) => {
    pulse.check()
    const events = pass(ms)
    pulse.heard(2)
    return events.some((event) => event.startsWith('doubt'))
  }
  assert.deepEqual([3000, 3000, 3000].map(isDoubted), [true, false, false])
  Array(10).fill(400).forEach(isDoubted)
  assert.equal(isDoubted(2000), true)
})

test('after any number of late pings, a writer doubts a dead link after 7 s', (t) => {
  const { pulse, pass } = startPulse(t)
  for (let late = 0; late < 20; late++) {
    pulse.check()
    pass(10_000)
    pulse.heard(2)
  }
  pulse.expect(200)
  assert.deepEqual(pass(8000).slice(1), ['ping 202900', 'doubt 207100'])
})

test('the round trip follows the answers, and a tunnel counts little', (t) => {
  const { pulse, pass } = startPulse(t, { roundTrip: 100 })
  for (const [ms, wanted] of [[500, 200], [10_000, 1150]]) {
    const answered = pulse.expect(100)
    pass(ms)
    pulse.heard(4)
    answered()
    assert.equal(pulse.roundTrip, wanted)
  }
})

test('an app that was blocked for a minute still waits for the answer to its ping', (t) => {
  const { pass } = startPulse(t)
  t.mock.timers.setTime(60_000)
  assert.deepEqual(pass(1000), ['ping 60100'])
})
