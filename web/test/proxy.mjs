// A TCP proxy in front of nodes, with the delay, the bandwidth and the faults of a phone's link.
// It loses no packets and has no slow start, so a real link is worse.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import packets from 'mqtt-packet'
import { startCluster } from './madang.mjs'
import { Partition } from './partition.mjs'
import { until } from './until.mjs'

const segment = 1400 // bytes; connections take turns with this much
const binaryFrame = 0x82 // This byte begins a whole binary message of WebSocket.
const timerSlack = 5 // ms by which a late timer does not lower the bandwidth

async function sleepUntil(time) {
  if (time > performance.now()) await sleep(time - performance.now(), undefined, { ref: false })
}

// Network is the link that all connections of one proxy share.
class Network {
  rtt = 0 // ms
  kbit = 0 // in each direction; 0 = no limit
  bytes = 0 // forwarded in both directions
  refusesWebSocket = false
  tunnel // a promise while nothing passes
  #freeAt = { up: 0, down: 0 }

  // carry forwards one direction of a connection, and then its end.
  async carry(link, direction, from, to) {
    let delivered = Promise.resolve()
    const deliver = (action) => {
      const notBefore = direction === 'up' ? link.openedAt : 0
      const due = Math.max(performance.now(), notBefore) + this.rtt / 2
      delivered = delivered.then(async () => {
        await sleepUntil(due)
        while (this.tunnel) await this.tunnel
        action()
      })
    }
    try {
      for await (const bytes of from.iterator({ destroyOnReturn: false })) {
        link.isWebSocket ||= direction === 'up' && /^GET \/mqtt[ ?]/m.test(bytes.toString('latin1', 0, 16))
        if (link.isWebSocket && this.refusesWebSocket) break
        for (let at = 0; at < bytes.length && !link.isCut;) {
          const part = bytes.subarray(at, this.kbit ? at + segment : undefined)
          at += part.length
          await this.#occupy(direction, part.length)
          deliver(() => {
            if (link.isCut) return
            this.bytes += part.length
            to.write(part)
          })
        }
      }
    } catch {
      // A reset ends the connection as a close does.
    }
    deliver(() => {
      if (direction === 'up') to.destroySoon() // also after a cut, so that the node has no connection left
      else if (!link.isCut) to.end(link.lastFrame)
    })
  }

  async #occupy(direction, bytes) {
    while (this.tunnel) await this.tunnel
    if (!this.kbit) return
    this.#freeAt[direction] = Math.max(this.#freeAt[direction], performance.now() - timerSlack) + bytes * 8 / this.kbit
    await sleepUntil(this.#freeAt[direction])
  }
}

// startProxy returns a proxy that ends with the test. quality has rtt in ms and kbit. The proxy reads node.url at each connection.
export async function startProxy(t, node, quality = {}) {
  const network = Object.assign(new Network(), quality)
  const links = new Set()
  let isOff = false
  let refused = 0
  let endTunnel = () => {}

  const webSockets = () => [...links].filter(({ near, isWebSocket }) => isWebSocket && !near.destroyed)

  async function forward(target) {
    const server = createServer({ noDelay: true }, (near) => {
      if (isOff) {
        refused++
        return near.destroy()
      }
      const far = connect({ port: new URL(target.url).port, host: '127.0.0.1', noDelay: true })
      const link = { near, far, target, isWebSocket: false, isCut: false, openedAt: performance.now() + network.rtt } // TCP's handshake
      links.add(link)
      near.on('error', () => {})
      far.on('error', () => {})
      void Promise.all([network.carry(link, 'up', near, far), network.carry(link, 'down', far, near)])
        .then(() => { if (near.destroyed) links.delete(link) })
    }).listen(0, '127.0.0.1')
    t.after(() => {
      for (const { near, far } of links) for (const socket of [near, far]) socket.destroy()
      server.close()
    })
    await once(server, 'listening')
    return `http://127.0.0.1:${server.address().port}`
  }

  return {
    url: await forward(node),
    // forward returns the URL of a further node over the same link.
    forward,
    set(next) { Object.assign(network, next) },
    // After cut, the open WebSockets forward nothing, and nobody is told. New ones work. cutAll includes HTTP.
    cut() { for (const link of links) link.isCut ||= link.isWebSocket },
    cutAll() { for (const link of links) link.isCut = true },
    // refer ends the open WebSockets as a rebalance does. Their node still accepts clients.
    refer(url) {
      const properties = { serverReference: `${url.replace('http', 'ws')}/mqtt` }
      const packet = packets.generate({ cmd: 'disconnect', reasonCode: 0x9c, properties }, { protocolVersion: 5 })
      for (const link of webSockets()) {
        link.lastFrame = Uint8Array.of(binaryFrame, packet.length, ...packet)
        link.far.destroy()
      }
    },
    // Between stall and flow all bytes wait, as in a tunnel.
    stall() { network.tunnel ??= new Promise((resolve) => { endTunnel = resolve }) },
    flow() {
      network.tunnel = undefined
      endTunnel()
    },
    // While the proxy is off, it resets all connections.
    switchOff() {
      isOff = true
      for (const { near } of links) near.destroy()
    },
    // After refuseNew, it resets only new connections.
    refuseNew() { isOff = true },
    get refused() { return refused },
    switchOn() { isOff = false },
    get bytes() { return network.bytes },
    get webSockets() { return webSockets().length },
    // target is the node of the newest WebSocket.
    get target() { return webSockets().at(-1)?.target },
  }
}

// startFarCluster returns three nodes without a balancer, behind one link. Each names its address in urls to clients.
export async function startFarCluster(t, quality, settings = []) {
  const targets = [{}, {}, {}]
  const proxy = await startProxy(t, targets[0], quality)
  const urls = [proxy.url, await proxy.forward(targets[1]), await proxy.forward(targets[2])]
  const partition = new Partition(t)
  const nodes = await startCluster(3, (i) => [`listeners.web.advertise=${new URL(urls[i]).host}`, ...settings], partition.relay)
  partition.nodes = nodes
  t.after(() => Promise.all(nodes.map((node) => node.stop())))
  for (const [i, node] of nodes.entries()) Object.assign(targets[i], { url: node.url, node })
  await untilHealthy(nodes)
  return { proxy, urls, nodes, partition }
}

export const countListed = async ({ url }) => (await (await fetch(`${url}/api/v1/connect`)).json()).servers.length

// untilHealthy waits until no node is behind, and each lists all.
export async function untilHealthy(nodes) {
  const isHealthy = async (node) => (await fetch(`${node.ops}/readyz?leader`)).ok && await countListed(node) === nodes.length
  await until(async () => (await Promise.all(nodes.map(isHealthy))).every(Boolean))
}
