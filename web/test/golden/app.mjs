// An app that gives the library a storage, a shelf and a vault of its own.
import { Blob } from 'node:buffer'
import { connect } from '@madang/chat'
import { createCache } from '@madang/chat/cache'
import { memoryShelf } from '../contract/shelf.mjs'

// storageOn returns a Storage that keeps its values in an object.
export const storageOn = (values) => ({
  get length() { return Object.keys(values).length },
  key: (i) => Object.keys(values)[i] ?? null,
  getItem: (key) => values[key] ?? null,
  setItem(key, value) { values[key] = value },
  removeItem(key) { delete values[key] },
})

// startApp connects ann. device has all that the app saves, as JSON values.
export function startApp(t, url, { storage, shelf, files }, login) {
  const vault = {
    get: async (key) => files[key]?.map((file) => ({ ...file, data: new Blob([file.data]) })),
    async set(key, all) { files[key] = await Promise.all(all.map(async (file) => ({ ...file, data: await file.data.text() }))) },
    async remove(key) { delete files[key] },
    keys: async () => Object.keys(files),
  }
  const cache = createCache(memoryShelf(shelf), 'ann')
  const chat = connect({ url, user: 'ann', storage: storageOn(storage), cache, vault, login })
  t.after(() => chat.close().then(cache.close))
  return { chat, cache }
}

// screenOf returns what an app shows of the rooms, as JSON values.
export function screenOf(chat) {
  const shown = ({ key, seq = 0, at, status, from, data, edited, reactions, files }) => ({
    key, seq, at, status, data, edited,
    from: [from.id, from.name],
    reactions: reactions.map(({ emoji, count, mine }) => [emoji, count, mine]),
    files: files.map(({ id = '', name, size }) => [id, name, size]),
  })
  return chat.rooms.map(({ id, name, kind, role, unread, messages }) => ({ id, name, kind, role, unread, messages: messages.map(shown) }))
}
