// Mocks of Expo's modules that keep SQLite files, the secure store and files in one value. Import it before the package.

import loadSQLite from 'sql.js/dist/sql-wasm-inline.js'
import { runIn } from '../../src/expo/memory'
import type { Node } from '../network'
import '../network'

/** Disk has the SQLite files in base64, and other files as text. */
export type Disk = Record<'databases' | 'secrets' | 'files', Record<string, string>>

const mockDisk: Disk = { databases: {}, secrets: {}, files: {} }
export const disk = mockDisk

async function mockOpen(name: string) {
  const engine = new (await loadSQLite()).Database(Buffer.from(disk.databases[name] ?? '', 'base64'))
  return {
    execAsync: () => Promise.resolve(),
    isInTransactionAsync: () => Promise.resolve(),
    getAllSync: runIn.bind(null, engine),
    closeAsync: () => Promise.resolve((disk.databases[name] = Buffer.from(engine.export()).toString('base64'))),
  }
}

jest.mock('expo-sqlite', () => ({ openDatabaseAsync: mockOpen }))
jest.mock('expo-secure-store', () => ({
  getItemAsync: (key: string) => Promise.resolve(mockDisk.secrets[key] ?? null),
  setItemAsync: (key: string, value: string) => Promise.resolve((mockDisk.secrets[key] = value)),
  deleteItemAsync: (key: string) => Promise.resolve(Reflect.deleteProperty(mockDisk.secrets, key)),
}))
jest.mock('expo-file-system', () => {
  class Entry {
    uri: string
    constructor(...parts: unknown[]) {
      this.uri = parts.join('/')
    }
    get exists() {
      return this.uri in mockDisk.files
    }
    toString() {
      return this.uri
    }
    create() {}
    delete() {
      Reflect.deleteProperty(mockDisk.files, this.uri)
    }
    copySync(to: Entry) {
      mockDisk.files[to.uri] = mockDisk.files[this.uri] ?? ''
    }
    rename(name: string) {
      this.copySync(new Entry(this.uri.replace(/[^/]*$/, name)))
      this.delete()
    }
  }
  return { File: Entry, Directory: Entry, Paths: { cache: 'file:///cache', document: 'file:///documents' } }
})
jest.mock('expo-notifications', () => ({}))
jest.mock('expo-image-manipulator', () => ({}))

/** url is the broker's address for the phone. It is fixed, since the names of the phone's files have its hash. */
export const url = 'http://127.0.0.1:1'

const { fetch: plainFetch, WebSocket: PlainSocket } = globalThis

/** routeTo sends the phone's requests, sockets and uploads to a node. */
export function routeTo(node: Node): void {
  const routed = (address: string) => address.replace('127.0.0.1:1/', `${node.url.replace('http://', '')}/`)
  Object.assign(globalThis, {
    fetch: (address: string, options: RequestInit) => plainFetch(routed(address), options),
    WebSocket: class extends PlainSocket {
      constructor(address: string, protocols: string[]) {
        super(routed(address), protocols)
      }
    },
    XMLHttpRequest: class {
      upload = {}
      address = ''
      headers: Record<string, string> = {}
      onload?: () => void
      onerror?: () => void
      open(_: string, address: string) {
        this.address = address
      }
      setRequestHeader(name: string, value: string) {
        this.headers[name] = value
      }
      abort() {}
      send({ uri }: { uri: string }) {
        void fetch(this.address, { method: 'POST', headers: this.headers, body: disk.files[uri] })
          .then(async answer => Object.assign(this, { status: answer.status, responseText: await answer.text() }))
          .then(this.onload, this.onerror)
      }
    },
  })
}
