// The train ride of each library that RIDERS names. RIDE_SEED and RIDE_LAPS choose the ride.
import { describe, test } from 'node:test'
import { ride } from './ride.mjs'
import { riders } from './riders.mjs'

const seed = process.env.RIDE_SEED || '1'
const laps = Number(process.env.RIDE_LAPS || 1)

describe('a train ride', { concurrency: true }, () => {
  for (const name of process.env.RIDERS?.split(' ') ?? Object.keys(riders)) {
    test(`${name} loses, doubles and reorders nothing with seed ${seed}`, (t) => ride(t, { ...riders[name], seed, laps }))
  }
})
