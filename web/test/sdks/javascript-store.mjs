// What an app gives the JavaScript library to keep its data, with one file for each value.
import { Buffer } from 'node:buffer'
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

// FileMap is a Map of texts that a kill cannot tear. A file has the key in its first line.
export class FileMap extends Map {
  constructor(dir, prefix) {
    super()
    this.pathOf = (key) => join(dir, `${prefix}.${createHash('sha1').update(key).digest('hex')}`)
    for (const name of readdirSync(dir).filter((one) => one.startsWith(`${prefix}.`) && !one.endsWith('.new'))) {
      const [, key, value] = /^(.*)\n([^]*)$/.exec(readFileSync(join(dir, name), 'utf8'))
      super.set(key, value)
    }
  }

  set(key, value) {
    writeFileSync(`${this.pathOf(key)}.new`, `${key}\n${value}`)
    renameSync(`${this.pathOf(key)}.new`, this.pathOf(key))
    return super.set(key, value)
  }

  delete(key) {
    rmSync(this.pathOf(key), { force: true })
    return super.delete(key)
  }

  clear(prefix = '') {
    for (const key of this.keys()) if (key.startsWith(prefix)) this.delete(key)
  }
}

export const storageOf = (values) => ({
  get length() { return values.size },
  key: (i) => [...values.keys()][i] ?? null,
  getItem: (key) => values.get(key) ?? null,
  setItem: (key, value) => { values.set(key, String(value)) },
  removeItem: (key) => { values.delete(key) },
})

export function shelfOf(values) {
  const rowsOf = (prefix) => [...values].filter(([key]) => key.startsWith(prefix)).map(([key, value]) => {
    const [, number, json] = /^(\d+) ([^]*)$/.exec(value)
    return { id: key.slice(prefix.length), seen: Number(number), json }
  })
  return {
    rooms: () => rowsOf('room '),
    people: () => rowsOf('person '),
    messages: (room) => rowsOf(`message ${room} `).sort((a, b) => a.id - b.id),
    async write(change) {
      for (const room of [...change.emptiedRooms, ...change.removedRooms]) values.clear(`message ${room} `)
      for (const room of change.removedRooms) values.delete(`room ${room}`)
      for (const { room, seq } of change.removedMessages) values.delete(`message ${room} ${seq}`)
      for (const id of change.removedPeople) values.delete(`person ${id}`)
      for (const { room, seq, json } of change.messages) values.set(`message ${room} ${seq}`, `0 ${json}`)
      for (const { id, json } of change.people) values.set(`person ${id}`, `0 ${json}`)
      for (const { id, seen, json } of change.rooms) values.set(`room ${id}`, `${seen} ${json}`)
    },
  }
}

const contents = new WeakMap()

export const vaultOf = (values) => ({
  keys: async () => [...values.keys()],
  get: async (key) => values.has(key)
    ? JSON.parse(values.get(key)).map(({ content, ...facts }) => ({ ...facts, data: blobOf(Buffer.from(content, 'base64')) }))
    : undefined,
  async set(key, attachments) {
    values.set(key, JSON.stringify(attachments.map(({ data, ...facts }) => ({ ...facts, content: contents.get(data).toString('base64') }))))
  },
  remove: async (key) => { values.delete(key) },
  clear: async () => { values.clear() },
})

// blobOf returns a Blob that the vault can save without waiting.
export function blobOf(content) {
  const blob = new globalThis.Blob([content])
  contents.set(blob, content)
  return blob
}
