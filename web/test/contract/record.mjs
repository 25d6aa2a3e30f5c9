// Runs scenes.mjs with the library and a real node, and writes testdata/contract. Arguments select rules by their numbers.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { start } from '../madang.mjs'
import { directory, Player } from './player.mjs'
import { Relay } from './relay.mjs'
import { scenes } from './scenes.mjs'

const lifetimes = { renewal_expires_at: 30 * 86_400_000, expires_at: 12 * 3_600_000 } // the defaults, in ms

// Recorder plays each step as it writes it down. The library gets only those packets of the node that the scene asks for.
class Recorder {
  steps = []
  #player = new Player()
  #relay
  #unpassed = [] // the scene decides when these reach the node, and whether they do
  #secrets = new Map() // names of real tokens and renewal secrets
  #times = new Map() // simulated times of real ones

  constructor(node) {
    this.#relay = new Relay(node)
  }

  do(action, values) {
    if (action === 'restart') this.#unpassed = []
    return this.#play({ do: { action, ...values } })
  }

  wait(ms) {
    return this.#play({ wait: ms })
  }

  shows(state) {
    return this.#play({ shows: state })
  }

  drop() {
    this.#unpassed = []
    this.#relay.drop()
    return this.#play({ drop: true })
  }

  silence() {
    this.#relay.drop()
    return this.#play({ silence: true })
  }

  // arrive waits until the node has sent a packet, and keeps it from the library.
  async arrive(matches) {
    for (const packet of this.#unpassed.splice(0)) await this.#relay.pass(packet)
    await this.#relay.find(matches)
  }

  async receive(...wanted) {
    for (const matches of wanted) {
      await this.arrive(matches)
      await this.#play({ received: JSON.parse(JSON.stringify(await this.#relay.take(matches)), (key, value) => this.#replace(key, value)) })
    }
  }

  // accept receives a CONNACK, and adds user properties that only a node with many connections sends.
  async accept(properties) {
    const isConnack = (packet) => packet.connack === 0
    await this.arrive(isConnack)
    await this.#play({ received: { ...await this.#relay.take(isConnack), properties } })
  }

  // refuse answers the client's oldest packet that the node has not got yet, in place of the node.
  async refuse(...packets) {
    this.#unpassed.shift()
    for (const received of packets) await this.#play({ received })
  }

  // api makes an HTTP call on another device. It is not a step.
  async api(user, method, path, body) {
    const login = await this.#relay.request('POST', '/api/v1/auth/login', { user, password: 'x' })
    const answer = await this.#relay.request(method, `/api/v1${path}`, body, login.body.token)
    assert.ok(answer.status < 300, JSON.stringify(answer.body))
    return answer.body
  }

  end() {
    this.#relay.drop()
    return this.#player.end()
  }

  async #play(step) {
    this.steps.push(step)
    await this.#player.play(step)
    for (let sent; (sent = this.#player.takeSent());) {
      this.steps.push({ sent })
      const packet = JSON.parse(JSON.stringify(sent), (_, value) => [...this.#secrets].find(([, name]) => name === value)?.[0] ?? value)
      if (packet.subscribe) await this.#relay.pass(packet)
      else if (!packet.ping) this.#unpassed.push(packet)
    }
  }

  // replace makes a value the same in each run. A time becomes the simulated time at which the client first sees it.
  #replace(key, value) {
    const remember = (map, fresh) => map.get(value) ?? map.set(value, fresh).get(value)
    if (key === 'token' || key === 'renewal') {
      return remember(this.#secrets, `${key}-${[...this.#secrets.values()].filter((name) => name.startsWith(key)).length + 1}`)
    }
    if (key in lifetimes) return Date.now() + lifetimes[key]
    return typeof value === 'number' && value > 1e12 ? remember(this.#times, Date.now()) : value
  }
}

const numbers = process.argv.slice(2).map(Number)
for (const { rule, name, set, run } of scenes.filter(({ rule }) => numbers.length === 0 || numbers.includes(rule))) {
  const file = `${String(rule).padStart(2, '0')}-${name}.json`
  const node = await start({ set })
  const recorder = new Recorder(node)
  const lines = () => recorder.steps.map((step) => `  ${JSON.stringify(step)}`).join(',\n')
  try {
    await run(recorder)
    await writeFile(new URL(file, directory), `{"rule":${rule},"steps":[\n${lines()}\n]}\n`)
    console.log(file)
  } catch (error) {
    console.error(`${file} failed after:\n${lines()}\n${error.message}`)
    process.exitCode = 1
  } finally {
    await recorder.end()
    await node.stop()
  }
}
