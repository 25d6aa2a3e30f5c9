// Passes the packets of a recording to a real node, and collects the node's answers in the same form.
import { setTimeout as sleep } from 'node:timers/promises'
import { realFetch, realMQTT } from './network.mjs'

const json = (text) => text.length > 0 ? JSON.parse(text) : null

export class Relay {
  #client
  #calls = [] // names, by id
  #arrived = []
  #pubacks = new Map() // by packet id; after a success MQTT.js gives its callback the PUBLISH

  constructor(node) {
    this.node = node
  }

  async request(method, path, body, token) {
    const headers = { ...body && { 'Content-Type': 'application/json' }, ...token && { Authorization: `Bearer ${token}` } }
    const answer = await realFetch(this.node.url + path, { method, headers, body: JSON.stringify(body) })
    return { status: answer.status, body: json(await answer.text()) }
  }

  async pass(packet) {
    if (packet.http) this.#arrived.push(await this.request(...packet.http.split(' '), packet.body, packet.token))
    else if (packet.connect) this.#connect(packet.connect)
    else if (packet.subscribe) await this.#client.subscribeAsync(packet.subscribe, { qos: 1 })
    else if (packet.call) this.#call(packet)
    else if (packet.publish) this.#publish(packet)
    else if (packet.disconnect) await this.#client.endAsync()
    else this.drop()
  }

  drop() {
    this.#client?.end(true)
    this.#arrived = []
  }

  // find waits for the first packet that matches.
  async find(matches) {
    for (let tries = 0; !this.#arrived.some(matches); tries++) {
      if (tries === 1500) throw new Error(`the node did not send ${matches}, but:\n${JSON.stringify(this.#arrived)}`)
      await sleep(20)
    }
    return this.#arrived.find(matches)
  }

  async take(matches) {
    const packet = await this.find(matches)
    this.#arrived.splice(this.#arrived.indexOf(packet), 1)
    return packet
  }

  #connect({ client_id: clientId, clean, password }) {
    this.drop()
    const arrived = this.#arrived
    this.#client = realMQTT.connect(this.node.mqtt, { protocolVersion: 5, clientId, clean, username: '-', password, reconnectPeriod: 0, keepalive: 0 })
    this.#client.on('connect', () => arrived.push({ connack: 0 }))
    this.#client.on('error', ({ code }) => { if (typeof code === 'number') arrived.push({ connack: code }) })
    this.#client.on('packetreceive', (packet) => { if (packet.cmd === 'puback') this.#pubacks.set(packet.messageId, packet) })
    this.#client.on('message', (publish, bytes) => {
      const payload = json(bytes)
      const isReply = publish === 'chat/me/reply'
      arrived.push(isReply ? { reply: this.#calls[payload.id - 1], result: payload.result, error: payload.error } : { publish, payload })
    })
  }

  #call({ call, params }) {
    this.#client.publish(`chat/me/rpc/${call}`, JSON.stringify({ id: this.#calls.push(call), params }))
  }

  #publish({ publish, qos, payload }) {
    const arrived = this.#arrived
    this.#client.publish(publish, payload === null ? '' : JSON.stringify(payload), { qos }, (error, packet) => {
      const seq = Number(this.#pubacks.get(packet?.messageId)?.properties?.userProperties?.seq)
      if (qos) arrived.push({ puback: publish, reason: error?.code ?? 0, ...seq && { seq } })
    })
  }
}
