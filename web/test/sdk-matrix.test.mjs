// The manual's comparison of the client libraries says what the scenarios test.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { test } from 'node:test'
import { pathOf } from './ride/riders.mjs'
import { features } from './sdks/features.mjs'
import { matrixPage, matrixPath } from './sdks/matrix.mjs'

test('the comparison in the manual is current', () => {
  assert.equal(readFileSync(matrixPath, 'utf8'), matrixPage(), 'Run node web/test/sdks/matrix.mjs.')
})

test('a scenario tests each feature', () => {
  const files = readdirSync(pathOf('web/test/sdks')).filter((name) => name.endsWith('.test.mjs'))
  const sources = files.map((name) => readFileSync(pathOf(`web/test/sdks/${name}`), 'utf8')).join('')
  assert.deepEqual(Object.keys(features).filter((name) => !new RegExp(`(scenario\\(|has\\(|\\[)'${name}'`).test(sources)), [])
})
