// The checks of incoming.ts accept all that a node sends in the recorded story.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { encode, rowOf } from '../../../test/mock-client.mjs'
import { story } from '../../../test/story.mjs'
import { readPacket, readResult } from '../../dist/incoming.js'

const read = ({ topic, payload }) => readPacket(topic.split('/')[0], topic, encode(payload))

test('each event passes the checks unchanged', () => {
  const passes = (event) => event.topic.includes('/live/') ? read(event) : isDeepStrictEqual(read(event)?.value, event.payload)
  assert.deepEqual([...story.events, ...story.other_events].filter((event) => !passes(event)), [])
})

test('each result passes the checks unchanged', () => {
  const pages = Object.values(story.rooms).flatMap(({ history }) => Object.values(history)).map((result) => ({ name: 'history', result }))
  for (const { name, params, result } of [...story.calls, ...pages]) assert.deepEqual(readResult({ method: name, params }, globalThis.structuredClone(result)), result)
})

test('a malformed row or preview fails no packet of me/changes', () => {
  const rows = [null, { ...rowOf('r'), notify: 'newer', last: { seq: 1, ts: 1, from: 7 } }]
  const { value } = readPacket('chat', 'chat/me/changes', JSON.stringify({ rooms: rows, next: 'token' }))
  assert.deepEqual(value.rooms, [{ ...rowOf('r'), notify: 'newer' }])
})
