// The library and MQTT.js in a context that has only the globals of React Native.
import assert from 'node:assert/strict'
import { getRandomValues } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { after, before, test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { createContext, runInContext } from 'node:vm'
import { build } from 'vite'
import WebSocket from 'ws'
import { openChat, texts } from './chats.mjs'
import { start } from './madang.mjs'
import { startProxy } from './proxy.mjs'
import { shows, until } from './until.mjs'

const sharedGlobals = ['console', 'fetch', 'queueMicrotask', 'AbortController', 'AbortSignal', 'Blob', 'URL', 'URLSearchParams', 'TextEncoder']

let node, script
before(async () => {
  const manifest = new URL(import.meta.resolve('mqtt/package.json'))
  const forPhones = JSON.parse(await readFile(manifest, 'utf8')).exports['.']['react-native']
  const [{ output }] = await build({
    configFile: false,
    logLevel: 'silent',
    resolve: { alias: { mqtt: fileURLToPath(new URL(forPhones, manifest)) } },
    build: { write: false, minify: false, lib: { entry: fileURLToPath(import.meta.resolve('@madang/chat')), name: 'madang', formats: ['iife'] } },
  })
  script = output[0].code
  node = await start()
})
after(() => node.stop())

// startPhone loads the library. In the background all its timers stop, as on Android.
function startPhone() {
  const phone = { isInBackground: false }
  const unlessStopped = (set) => (run, ms, ...args) => set(() => { if (!phone.isInBackground) run(...args) }, ms).unref()
  const context = createContext({
    setTimeout: unlessStopped(setTimeout), setInterval: unlessStopped(setInterval), clearTimeout, clearInterval,
    ...Object.fromEntries(sharedGlobals.map((name) => [name, globalThis[name]])),
    navigator: { product: 'ReactNative' },
    process: { env: {} },
    crypto: { getRandomValues }, // the app installs it
  })
  const OwnBytes = runInContext('window = self = global = globalThis; Uint8Array', context)
  context.WebSocket = class extends WebSocket {
    // A frame must be an ArrayBuffer of the context.
    emit(event, data, ...rest) { return super.emit(event, event === 'message' ? new OwnBytes(new Uint8Array(data)).buffer : data, ...rest) }
  }
  runInContext(script, context)
  return Object.assign(phone, context.madang)
}

test('it connects, sends, pauses without timers, and resumes', async (t) => {
  const [network, bob] = await Promise.all([startProxy(t, node), openChat(t, node, 'bob')])
  const phone = startPhone()
  const login = await phone.logIn(node.url, 'ann', 'x')
  const ann = phone.connect({ url: network.url, user: 'ann', login: async () => login })
  t.after(() => {
    phone.isInBackground = false
    void ann.close() // after a failure it can wait for a stopped timer
  })
  const [own, other] = [ann.direct('bob'), bob.direct('ann')]
  await own.post('안녕 👋')
  await Promise.all([own.open(), other.open()])
  await other.post('반가워')
  await shows(() => [...texts(own)], ['안녕 👋', '반가워'], own)

  phone.isInBackground = true
  own.markRead()
  for (const text of ['one', 'two', 'three']) own.send(text)
  await ann.pause()
  assert.deepEqual([ann.status, ann.paused], ['offline', true])
  assert.deepEqual([...own.messages].map(({ status }) => status), Array(5).fill('sent'))
  await until(() => network.webSockets === 0 && bob.user('ann').online === false)
  await shows(() => [texts(other).slice(2), other.messages[1].readBy.map(({ id }) => id)], [['one', 'two', 'three'], ['ann']], other)

  await other.post('missed')
  phone.isInBackground = false
  ann.resume()
  await shows(() => [...texts(own)].slice(2), ['one', 'two', 'three', 'missed'], own)

  await ann.call('whoami')
  phone.isInBackground = true
  ann.call('whoami').catch(() => {}) // it has no PUBACK yet
  void ann.pause()
  await shows(() => [network.webSockets, bob.user('ann').online], [0, false])
})
