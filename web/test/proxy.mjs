// A TCP proxy in front of a node, for connections that die without being closed.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'

// startProxy returns a proxy that ends with the test. After cut, the open WebSockets forward nothing; new ones work.
// While the proxy is off, it resets all connections.
export async function startProxy(t, node) {
  const links = []
  let isOff = false
  const server = createServer({ noDelay: true }, (near) => {
    if (isOff) return near.destroy()
    const far = connect(new URL(node.url).port, '127.0.0.1').setNoDelay()
    const link = { near, isWebSocket: false, isCut: false }
    links.push(link)
    near.on('data', (bytes) => { link.isWebSocket ||= bytes.includes('GET /mqtt ') })
    for (const [from, to] of [[near, far], [far, near]]) {
      from.on('data', (bytes) => { if (!link.isCut) to.write(bytes) }).on('error', () => {})
    }
    near.on('close', () => { far.destroy() })
    far.on('close', () => { if (!link.isCut) near.end() })
  }).listen(0, '127.0.0.1')
  t.after(() => {
    for (const { near } of links) near.destroy()
    server.close()
  })
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    cut() { for (const link of links) link.isCut = link.isWebSocket },
    switchOff() {
      isOff = true
      for (const { near } of links) near.destroy()
    },
    switchOn() { isOff = false },
    get webSockets() { return links.filter(({ near, isWebSocket }) => isWebSocket && !near.destroyed).length },
  }
}
