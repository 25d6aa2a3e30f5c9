// The generators of the SDKs, for the languages in which the order of parameters matters.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readDocument } from '../scripts/api-types.mjs'
import { kotlinFiles } from '../scripts/sdk-types.mjs'
import { swiftFiles } from '../scripts/swift-types.mjs'

// withNewField gives each object of a schema a first field.
const withNewField = (_, value) =>
  (Object.keys(value?.properties ?? {}).length ? { ...value, properties: { aaa: { type: 'string' }, ...value.properties } } : value)

test('a new field comes last in each signature', async () => {
  const document = JSON.parse(JSON.stringify(await readDocument(), withNewField))
  const methods = Object.entries(document['x-rpc']).map(([name, method]) => ({ name, ...method }))
  for (const generate of [kotlinFiles, swiftFiles]) {
    const [source] = Object.values(generate(document, methods))
    const followers = [...source.matchAll(/aaa: String\? = (?:null|nil),?\s*(.)/g)].map(([, next]) => next)
    assert.ok(followers.length > methods.length, generate.name)
    assert.deepEqual(new Set(followers), new Set([')']), generate.name)
  }
})
