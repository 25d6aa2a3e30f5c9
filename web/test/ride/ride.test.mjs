// The train ride of each library that RIDERS names. RIDE_SEED and RIDE_LAPS choose the ride.
import { describe, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { ride } from './ride.mjs'

const seed = process.env.RIDE_SEED || '1'
const laps = Number(process.env.RIDE_LAPS || 1)

const pathOf = (name) => fileURLToPath(new URL(`../../../${name}`, import.meta.url))
const classPath = ['classes', 'test-classes', 'lib/*'].map((name) => pathOf(`sdk/kotlin/target/${name}`)).join(':')

const riders = {
  javascript: { rider: [process.execPath, pathOf('web/test/ride/rider.mjs')] },
  python: {
    rider: [pathOf('bin/sdk/python/bin/python'), '-B', pathOf('sdk/python/tests/rider.py')],
    env: { PYTHONPATH: pathOf('sdk/python/src') },
  },
  kotlin: { rider: ['java', '-XX:TieredStopAtLevel=1', '-XX:+UseSerialGC', '-cp', classPath, 'madang.RiderKt'] },
}

describe('a train ride', { concurrency: true }, () => {
  for (const name of process.env.RIDERS?.split(' ') ?? Object.keys(riders)) {
    test(`${name} loses, doubles and reorders nothing with seed ${seed}`, (t) => ride(t, { ...riders[name], seed, laps }))
  }
})
