// The recorded story of testdata/story, for the tests of the library and of the screens.
import { readFileSync } from 'node:fs'
import { emptyPage, MockClient, rowOf } from './mock-client.mjs'

export const story = JSON.parse(readFileSync(new URL('../../testdata/story/story.json', import.meta.url)))
for (const { entries } of Object.values(story.rooms)) entries.sort((a, b) => a.seq - b.seq) // A replay brings older entries later.

// An app has defined these types. Their messages have no text, so only a renderer of that app can show them.
export const typesOfApps = ['move', 'clock', 'place']

// pageOf answers a call of history from the recorded views of a room.
export function pageOf({ history }, { view = 'chat', after, before = Infinity, limit }) {
  const messages = history[view].messages.filter(({ seq }) => seq > (after ?? 0) && seq < before)
  return { ...history[view], messages: after === undefined ? messages : messages.slice(0, limit) }
}

// clientOf returns a client behind which the reader has these rooms. With isEmpty, their views open without entries.
export function clientOf(rooms, isEmpty = false) {
  const history = (params) => isEmpty && params.after === undefined ? emptyPage : pageOf(rooms[params.room], params)
  return new MockClient(story.reader, Object.keys(rooms).map(rowOf), { history })
}

// wordsOf returns the texts of an entry that each screen must show.
export function wordsOf({ data, files = [] }) {
  const documents = files.filter(({ type }) => !type.startsWith('image/'))
  return [data?.text, data?.announcement?.text, ...documents.map(({ name }) => name)].filter(Boolean)
}
