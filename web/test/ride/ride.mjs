// A train ride: one client chats over a link whose quality a seed changes, with three nodes and no balancer.
//
// The client is a rider, a process around one of the libraries. It gets RIDE_URL, RIDE_USER, RIDE_PASSWORD, RIDE_ROOM and
// RIDE_DIR, an empty directory. It opens that room, and exchanges lines of JSON:
//
//   stdin   {"send":TEXT}                  put a message into the outbox
//           {"upload":BYTES,"text":TEXT}   upload a file of that size, and then send a message with it; later messages may pass it
//   stdout  {"online":BOOLEAN}             at each change of the status
//           {"behind":BOOLEAN}             at each change: whether its node is behind
//           {"shown":[TEXT,…]}             at each change: the stored messages that the room shows, oldest first
//
// The rider ends when its stdin does.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { logIn, request } from '@madang/chat'
import { startFarCluster, untilHealthy } from '../proxy.mjs'
import { until } from '../until.mjs'

const room = 'compartment'
const worst = { rtt: 2000, kbit: 32 }
const fair = { rtt: 200, kbit: 400 }
const longestPartition = 30_000 // A reader at a cut-off node has the next message within these ms.
const longestRecovery = 300_000 // ms; it only ends a ride that hangs

// Dice gives the same choices for the same seed.
class Dice {
  #rolls = 0
  constructor(seed) { this.seed = seed }

  between(low, high) {
    return low + createHash('sha256').update(`${this.seed} ${this.#rolls++}`).digest().readUInt32BE() % (high - low + 1)
  }

  pick(choices) { return choices[this.between(0, choices.length - 1)] }
}

class Ride {
  isOnline = false
  wasBehind = false
  losses = 0
  shown = []
  screens = [] // all that the rider has shown
  sent = [] // by the rider, without files
  uploaded = []
  received = [] // from the other user
  #count = 0

  constructor(t, dice, { proxy, nodes, partition }) { Object.assign(this, { t, dice, proxy, nodes, partition }) }

  // call makes a request of the other user, which has a good link, until a node answers it.
  async call(path, body) {
    let answer
    await until(async () => {
      for (const { url } of this.nodes.filter((node) => node !== this.partition.isolated)) {
        answer ??= await request(url, `/api/v1${path}`, { token: this.token, body }).catch(() => undefined)
      }
      return answer
    })
    return answer
  }

  async board([command, ...args], env) {
    this.token = (await logIn(this.nodes[0].url, 'bob', 'x')).token
    await this.call('/rooms', { room, kind: 'private', members: ['ann'] })
    const dir = await mkdtemp(join(tmpdir(), 'madang-ride-'))
    const settings = { RIDE_URL: this.proxy.url, RIDE_USER: 'ann', RIDE_PASSWORD: 'x', RIDE_ROOM: room, RIDE_DIR: dir }
    this.rider = spawn(command, args, { env: { ...process.env, ...env, ...settings }, stdio: ['pipe', 'pipe', 'inherit'] })
    this.t.after(async () => {
      this.rider.kill('SIGKILL')
      await rm(dir, { recursive: true, force: true, maxRetries: 3 })
    })
    createInterface({ input: this.rider.stdout }).on('line', (line) => {
      const { online = this.isOnline, behind, shown } = JSON.parse(line)
      this.wasBehind ||= behind
      if (this.isOnline && !online) this.losses++
      this.isOnline = online
      if (shown) this.screens.push(this.shown = shown.map(nameOf))
    })
    await this.talk()
    await this.settle()
  }

  #newText(padding) { return `m${++this.#count} ${randomBytes(padding / 2).toString('hex')}` }

  // talk lets both users write a message, of about that many bytes.
  async talk(bytes = 20) {
    const own = this.#newText(bytes)
    this.sent.push(nameOf(own))
    this.rider.stdin.write(`${JSON.stringify({ send: own })}\n`)
    await this.receive(bytes)
  }

  async receive(bytes = 20) {
    const other = this.#newText(bytes)
    this.received.push(nameOf(other))
    await this.call(`/rooms/${room}/messages`, { cid: nameOf(other), data: { text: other } })
  }

  async talkFor(ms) {
    for (const end = performance.now() + ms; performance.now() < end; await sleep(this.dice.between(1000, 3000))) await this.talk()
  }

  upload(bytes) {
    const text = this.#newText(20)
    this.uploaded.push(nameOf(text))
    this.rider.stdin.write(`${JSON.stringify({ upload: bytes, text })}\n`)
  }

  get missing() {
    return [...this.sent, ...this.uploaded, ...this.received].filter((name) => !this.shown.includes(name))
  }

  async settle() {
    const hasEnded = () => this.rider.exitCode !== null
    await until(() => hasEnded() || (this.isOnline && this.missing.length === 0), undefined, longestRecovery).catch(() => {})
    assert.deepEqual({ hasEnded: hasEnded(), isOnline: this.isOnline, missing: this.missing }, { hasEnded: false, isOnline: true, missing: [] })
  }

  // staysConnected runs a leg on which the link is only slow.
  async staysConnected(quality, leg) {
    const { losses } = this
    this.proxy.set(quality)
    await leg()
    await this.settle()
    assert.equal(this.losses, losses, `the rider has dropped a working connection at ${JSON.stringify(quality)}`)
  }

  async check() {
    const log = []
    for (let page = { more: true, next: 0 }; page.more;) {
      page = await this.call(`/rooms/${room}/messages?after=${page.next}&consistency=strong`)
      log.push(...page.messages)
    }
    const names = log.map(({ data }) => nameOf(data.text))
    assert.deepEqual(names.toSorted(), [...this.sent, ...this.uploaded, ...this.received].sort(), 'each message is stored once')
    assert.deepEqual(names.filter((name) => this.sent.includes(name)), this.sent, 'in the order of its writer')
    assert.deepEqual(log.filter(({ files }) => files?.length === 1).map(({ data }) => nameOf(data.text)), this.uploaded)
    assert.deepEqual(this.shown, names)
    for (const screen of this.screens) assert.deepEqual(screen, names.filter((name) => screen.includes(name)), 'no screen doubles or reorders')
  }
}

const nameOf = (text) => text.split(' ')[0]

// Each leg begins with a rider who is connected and has all messages. scale is 1 in a short ride.
const legs = {
  slow: (ride, quality, scale) => ride.staysConnected(quality, () => ride.talkFor(4000 * scale)),
  large: (ride, quality, scale) => ride.staysConnected({ ...quality, kbit: worst.kbit }, () => ride.talk(20_000 * scale)),
  upload: (ride, quality, scale) => ride.staysConnected(quality, async () => {
    ride.upload(quality.kbit * 125 * 6 * scale)
    await ride.talkFor(4000 * scale)
  }),
  async tunnel(ride, _, scale) {
    ride.proxy.stall()
    await ride.talkFor(ride.dice.between(3000, 12_000 * scale))
    ride.proxy.flow()
  },
  async loss(ride, { rtt }) {
    if (ride.dice.between(0, 1)) ride.upload(20_000)
    await ride.talk()
    await sleep(ride.dice.between(0, rtt)) // the message or its acknowledgement is on its way
    ride.proxy.cutAll()
    await ride.talk()
  },
  async kill(ride) {
    const { node } = ride.proxy.target
    await ride.talk()
    await node.kill()
    await ride.talk()
    await ride.settle()
    await node.run()
  },
}

// These legs end each lap. They have a fair link, since their results depend on time.
const lastLegs = {
  // A node that reaches nobody keeps its clients, so the library must leave by itself. In odd laps the node can still dial.
  async partition(ride, lap) {
    await untilHealthy(ride.nodes)
    ride.wasBehind = false
    await ride.partition.isolate(ride.proxy.target.node, lap % 2 === 0)
    const cutAt = performance.now()
    await ride.receive()
    await until(() => ride.wasBehind)
    await ride.talk()
    await ride.settle()
    const took = Math.round(performance.now() - cutAt)
    assert.ok(took <= longestPartition, `the rider has the messages ${took} ms after the partition`)
    ride.partition.heal()
    await untilHealthy(ride.nodes)
  },
  async rebalance(ride) {
    const node = ride.nodes.find((other) => other !== ride.proxy.target.node)
    const target = { url: node.url, node }
    ride.proxy.refer(await ride.proxy.forward(target)) // Only the server reference has this address.
    await ride.talk()
    await ride.settle()
    assert.ok(ride.proxy.target === target, 'the rider has not followed the server reference')
  },
}

// ride runs each kind of leg for each lap, in the order of the seed. A single lap is short.
export async function ride(t, { rider, env, seed, laps }) {
  const dice = new Dice(seed)
  const train = new Ride(t, dice, await startFarCluster(t, { rtt: 50 }))
  const runLeg = async (name, quality, leg) => {
    const beganAt = performance.now()
    train.proxy.set(quality)
    try {
      await leg()
      await train.settle()
    } finally {
      t.diagnostic(`${name} at ${quality.rtt} ms and ${quality.kbit} kbit/s: ${Math.round(performance.now() - beganAt)} ms`)
    }
  }
  await train.board(rider, env)
  for (let lap = 0; lap < laps; lap++) {
    const order = Object.keys(legs).map((name) => [dice.between(0, 1000), name]).sort(([a], [b]) => a - b)
    for (const [, name] of order) {
      const drawn = { rtt: dice.pick(laps === 1 ? [50, 200, 400] : [50, 200, 400, 1000, 2000]), kbit: dice.pick([32, 64, 400]) }
      const quality = name === 'slow' && lap === 0 ? worst : drawn
      await runLeg(name, quality, () => legs[name](train, quality, laps === 1 ? 1 : 3))
    }
    for (const [name, leg] of Object.entries(lastLegs)) await runLeg(name, fair, () => leg(train, lap))
  }
  await train.check()
}
