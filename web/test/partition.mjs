// Relays between the nodes of a cluster, with which a test cuts one node off. Clients still reach that node.
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { pipeline } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'

const lookupPause = 250 // Connections of these ms share one lookup, whose cost would otherwise delay the heartbeats.

function openFilesOf({ pid }) {
  const dir = `/proc/${pid}/fd`
  return (existsSync(dir) ? readdirSync(dir) : []).flatMap((fd) => {
    try {
      return readlinkSync(`${dir}/${fd}`)
    } catch {
      return [] // The node has just closed the file.
    }
  })
}

// dialedBy returns a function that reports whether one of the nodes has opened an accepted socket. All nodes dial from
// 127.0.0.1 and use TLS, so only the tables of Linux show that.
function dialedBy(nodes) {
  const [table, files] = [readFileSync('/proc/net/tcp', 'utf8'), nodes.flatMap(openFilesOf)]
  const hex = (port = 0) => port.toString(16).toUpperCase().padStart(4, '0')
  return ({ remotePort, localPort }) => {
    const inode = new RegExp(`:${hex(remotePort)} \\w+:${hex(localPort)}(?: +\\S+){6} +(\\d+)`).exec(table)?.[1]
    return files.includes(`socket:[${inode}]`)
  }
}

export class Partition {
  nodes = []
  isolated // This node is cut off.
  #isBothWays = false
  #links = new Set()
  #hanging = []
  #lookup

  constructor(t) {
    this.t = t
    t.after(() => { this.heal() })
  }

  // relay is the argument of startCluster.
  relay = async (index, port) => {
    const server = createServer({ noDelay: true }, async (socket) => {
      const link = { socket, index }
      this.#links.add(link)
      socket.on('error', () => {}).on('close', () => this.#links.delete(link))
      const forbidden = await this.#findForbidden([link])
      if (this.isolated && forbidden.length > 0) this.#hanging.push(socket)
      else if (!socket.destroyed) pipeline(socket, connect({ port, host: '127.0.0.1', noDelay: true }), socket, () => {})
    }).listen(0, '127.0.0.1')
    this.t.after(() => { server.close() })
    await once(server, 'listening')
    return server.address().port
  }

  // isolate resets the connections to a node, and lets new ones hang. On Linux, isBothWays adds those that the node opens.
  async isolate(node, isBothWays) {
    this.isolated = node
    this.#isBothWays = isBothWays && process.platform === 'linux'
    for (const { socket } of await this.#findForbidden([...this.#links])) socket.destroy()
  }

  heal() {
    this.isolated = undefined
    for (const socket of this.#hanging.splice(0)) socket.destroy()
  }

  async #findForbidden(links) {
    const { nodes, isolated } = this
    if (!isolated) return []
    const isInbound = ({ index }) => nodes[index] === isolated
    if (!this.#isBothWays || links.every(isInbound)) return links.filter(isInbound)
    this.#lookup ??= sleep(lookupPause).then(() => {
      this.#lookup = undefined
      return dialedBy(nodes.filter((node) => node !== isolated))
    })
    const mayDial = await this.#lookup
    return links.filter((link) => isInbound(link) || !mayDial(link.socket))
  }
}
