// Replaces MQTT.js and fetch, and translates between the library's calls of them and the packets of a recording.
import assert from 'node:assert/strict'
import { EventEmitter } from 'node:events'
import { createRequire, Module } from 'node:module'

const require = createRequire(import.meta.url)
export const realMQTT = require('mqtt/mqtt')
export const realFetch = fetch

let current // the network of the recording that is being played
const mockMQTT = { connect: (_, options) => current.connect(options) }
const path = require.resolve('mqtt')
require.cache[path] = Object.assign(new Module(path), { exports: mockMQTT, loaded: true })
assert.equal((await import('mqtt')).default, mockMQTT, 'import this file before MQTT.js')

// The rules say nothing about other calls and subscriptions, such as those for profiles.
const coveredCalls = ['home', 'history', 'sync', 'auth.renew']
const coveredFilter = /^chat\/(me|rooms)\//

// MockClient has the interface Client of the library, and the parts of MQTT.js with which the library closes its own client.
class MockClient extends EventEmitter {
  connected = false
  outgoing = {}
  isEnded = false
  calls = [] // without a reply
  publishes = [] // without a PUBACK
  stream = new EventEmitter()
  isSilent = false

  constructor(network) {
    super()
    this.network = network
  }

  subscribe(filters) {
    for (const subscribe of filters.filter((filter) => coveredFilter.test(filter))) this.#send({ subscribe })
  }

  unsubscribe() {}

  // A ping is a step only on a silent connection.
  sendPing() {
    if (this.isSilent) this.#send({ ping: true })
    else Promise.resolve().then(() => this.stream.emit('data', [0xd0, 0]))
  }

  publish(topic, text, { qos }, done) {
    const [, call] = topic.split('chat/me/rpc/')
    if (!call) {
      this.network.checkRepeat(text)
      if (qos) this.publishes.push({ topic, done })
      this.#send({ publish: topic, qos, payload: text ? JSON.parse(text) : null })
      return
    }
    const { id, params } = JSON.parse(text)
    if (coveredCalls.includes(call) && !params.view) {
      this.calls.push({ call, id, done })
      this.#send({ call, params })
    } else {
      Promise.resolve().then(() => this.deliver('chat/me/reply', { id, ok: false, error: { code: 'forbidden', title: 'No rule has this call.' } }))
        .then(done)
    }
  }

  async endAsync() {
    this.#send({ disconnect: true })
    this.close()
  }

  end() {
    if (this.connected) this.#send({ close: true })
    this.close()
  }

  close() {
    if (this.isEnded) return
    this.isEnded = true
    this.connected = false
    this.emit('close')
  }

  deliver(topic, payload) {
    this.stream.emit('data', topic)
    this.emit('message', topic, payload === null ? '' : JSON.stringify(payload))
  }

  #send(packet) {
    if (this.network.client === this) this.network.sent.push(packet)
  }
}

function take(list, matches, what) {
  const at = list.findIndex(matches)
  assert.ok(at >= 0, `the client does not wait for ${what}`)
  return list.splice(at, 1)[0]
}

export class Network {
  sent = [] // packets that no step has taken yet
  client
  #answer // resolves the open HTTP request
  #bytes = new Map() // of each cid

  constructor() {
    current = this
    globalThis.fetch = (url, { body, headers }) => new Promise((resolve) => {
      if (url.endsWith('/connect')) return resolve({ ok: true, text: async () => '{"servers":[]}' })
      const token = headers.Authorization?.replace('Bearer ', '')
      this.sent.push({ http: `${body ? 'POST' : 'GET'} ${new URL(url).pathname}`, ...token && { token }, ...body && { body: JSON.parse(body) } })
      this.#answer = resolve
    })
  }

  connect({ clean, clientId, password }) {
    this.sent.push({ connect: { client_id: clientId, clean, password } })
    return this.client = new MockClient(this)
  }

  checkRepeat(text) {
    const cid = text && JSON.parse(text).cid
    if (!cid) return
    if ((this.#bytes.get(cid) ?? text) !== text) this.sent.push({ error: `the repeat of ${cid} has other bytes` })
    this.#bytes.set(cid, text)
  }

  receive(packet) {
    const { client } = this
    if ('status' in packet) {
      this.#answer({ ok: packet.status < 300, status: packet.status, text: async () => JSON.stringify(packet.body) })
    } else if ('connack' in packet) {
      client.connected = packet.connack === 0
      if (client.connected) client.emit('connect', { properties: { userProperties: { lineage: 'recorded', ...packet.properties } } })
      else client.emit('error', { code: packet.connack })
    } else if ('reply' in packet) {
      const { reply, ...answer } = packet
      const { id, done } = take(client.calls, ({ call }) => call === reply, `a reply to ${reply}`)
      client.deliver('chat/me/reply', { id, ok: !answer.error, ...answer })
      done()
    } else if ('puback' in packet) {
      const { done } = take(client.publishes, ({ topic }) => topic === packet.puback, `a PUBACK for ${packet.puback}`)
      done(packet.reason ? { code: packet.reason } : undefined)
    } else {
      client.deliver(packet.publish, packet.payload)
    }
  }

  // cut ends the connection as the death of the app does: nothing more is sent.
  cut() {
    const { client } = this
    this.client = undefined
    client?.close()
  }

  restore() {
    globalThis.fetch = realFetch
  }
}
