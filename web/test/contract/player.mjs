// Plays the steps of a recording through the library, in simulated time and without a node. sdk/DESIGN.md has the format.
import assert from 'node:assert/strict'
import { App } from './app.mjs'
import { settle, simulateTime } from './clock.mjs'
import { Network } from './network.mjs'

export const directory = new URL('../../../testdata/contract/', import.meta.url)
export const startTime = 1_800_000_000_000

const random = Math.random

export class Player {
  #clock = simulateTime(startTime)
  #network = new Network()
  #app = new App(this.#network, this.#clock)
  #ids = [] // that the client has chosen, in the order of their first use

  constructor() {
    Math.random = () => 1 // each back-off takes its longest time
  }

  // takeSent returns the next packet of the client, with placeholders for its ids.
  takeSent() {
    const packet = this.#network.sent.shift()
    const id = packet?.connect?.client_id ?? packet?.payload?.cid
    if (id && !this.#ids.includes(id)) this.#ids.push(id)
    return packet && JSON.parse(JSON.stringify(packet), (_, value) => this.#ids.includes(value) ? `<id${this.#ids.indexOf(value) + 1}>` : value)
  }

  async play(step) {
    if (step.sent) {
      assert.deepEqual(this.takeSent(), step.sent)
      return
    }
    this.expectSilence()
    if (step.do) {
      const { action, ...values } = step.do
      await this.#app.actions[action](values)
    } else if (step.received) {
      this.#network.receive(JSON.parse(JSON.stringify(step.received).replace(/<id(\d+)>/g, (_, n) => this.#ids[n - 1])))
    } else if (step.drop) {
      this.#network.client.close()
    } else if (step.silence) {
      this.#network.client.isSilent = true
    } else if (step.wait) {
      await this.#clock.wait(step.wait)
    } else {
      const { state } = this.#app
      assert.deepEqual(Object.fromEntries(Object.keys(step.shows).map((key) => [key, state[key]])), step.shows)
    }
    await settle()
  }

  expectSilence() {
    assert.deepEqual(this.#network.sent, [], 'the client has sent a packet that the recording lacks')
  }

  async end() {
    this.#app.kill()
    await settle()
    this.#network.restore()
    this.#clock.restore()
    Math.random = random
  }
}
