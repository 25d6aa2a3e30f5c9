// Files for tests, and a proxy that can hold up or refuse their uploads.
import { Buffer, File } from 'node:buffer'
import { once } from 'node:events'
import { createServer, request } from 'node:http'
import { connect, createServer as createTcpServer } from 'node:net'
import { crc32, deflateSync } from 'node:zlib'

function chunk(type, data) {
  const bytes = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)])
  bytes.writeUInt32BE(data.length)
  bytes.writeUInt32BE(crc32(bytes.subarray(4, -4)), bytes.length - 4)
  return bytes
}

// png returns a picture of one colour.
export function png(width, height, colour = [40, 120, 200]) {
  const header = Buffer.from([0, 0, 0, 0, 0, 0, 0, 0, 8, 2, 0, 0, 0])
  header.writeUInt32BE(width)
  header.writeUInt32BE(height, 4)
  const row = Buffer.concat([Buffer.from([0]), Buffer.alloc(3 * width, Buffer.from(colour))])
  const pixels = deflateSync(Buffer.alloc(row.length * height, row))
  return Buffer.concat([Buffer.from('\x89PNG\r\n\x1a\n', 'latin1'), chunk('IHDR', header), chunk('IDAT', pixels), chunk('IEND', Buffer.alloc(0))])
}

// withOrientation adds an EXIF orientation to a JPEG. 6 is that of a phone that is held upright.
export function withOrientation(jpeg, orientation) {
  const exif = Buffer.from(`ffe100224578696600004d4d002a0000000800010112000300000001000${orientation}000000000000`, 'hex')
  return Buffer.concat([jpeg.subarray(0, 2), exif, jpeg.subarray(2)])
}

// wav returns a silent sound.
export function wav(seconds) {
  const samples = Buffer.alloc(8000 * seconds, 128)
  const header = Buffer.from('524946460000000057415645666d74201000000001000100401f0000401f0000010008006461746100000000', 'hex')
  header.writeUInt32LE(36 + samples.length, 4)
  header.writeUInt32LE(samples.length, 40)
  return Buffer.concat([header, samples])
}

export const fileOf = (name, content = name, type = '') => new File([content], name, { type })

/**
 * startGate returns a proxy in front of a node, which ends with the test. uploads has the names of the files that it has seen.
 * The test can set before, which may wait, and may return the problem with which the gate refuses the request.
 * It may also end the answer itself.
 */
export async function startGate(t, node) {
  const { port } = new URL(node.url)
  const sockets = new Set()
  let isOffline = false
  let name // An upload in parts has its name in the request before its first bytes.
  const server = createServer(async (incoming, answer) => {
    const { pathname, searchParams } = new URL(incoming.url, node.url)
    if (isOffline && pathname.startsWith('/mqtt')) return answer.destroy() // or a page would connect over HTTP
    const isWhole = incoming.method === 'POST' && pathname.endsWith('/files')
    const isPart = incoming.method === 'PUT' && pathname.endsWith('/uploads')
    if (isWhole || isPart) name = searchParams.get('name') ?? name
    const upload = isWhole || (isPart && searchParams.get('offset') === '0') ? name : undefined
    if (upload) gate.uploads.push(upload)
    const problem = await gate.before?.({ upload, incoming, answer })
    if (answer.writableEnded || answer.destroyed) return
    if (problem) {
      incoming.resume().on('end', () => answer.writeHead(problem.status).end(JSON.stringify({ title: 'Refused by the gate.', ...problem })))
      return
    }
    const { method, url: path, headers } = incoming
    const outgoing = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (reply) => {
      reply.pipe(answer.writeHead(reply.statusCode, reply.headers))
    })
    incoming.pipe(outgoing).on('error', () => answer.destroy())
    answer.on('close', () => outgoing.destroy())
  })
  server.on('upgrade', ({ url, rawHeaders }, near) => {
    near.on('error', () => {})
    if (isOffline) return near.destroy()
    const far = connect(port, '127.0.0.1').on('error', () => {}).on('close', () => near.destroy())
    sockets.add(near.on('close', () => far.destroy()))
    far.write(`GET ${url} HTTP/1.1\r\n${rawHeaders.map((text, i) => text + (i % 2 ? '\r\n' : ': ')).join('')}\r\n`)
    near.pipe(far).pipe(near)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const gate = {
    url: `http://127.0.0.1:${server.address().port}`,
    uploads: [],
    // setOffline ends and refuses the connections of chats. Pages still load.
    setOffline(on) {
      isOffline = on
      if (on) for (const socket of sockets) socket.destroy()
    },
    // hold keeps back the requests that match, until the function that it returns is called.
    hold(matches) {
      let release
      const released = new Promise((resolve) => { release = resolve })
      gate.before = (seen) => matches(seen) ? released : undefined
      return () => { release() }
    },
  }
  t.after(() => {
    gate.setOffline(true)
    server.close().closeAllConnections()
  })
  return gate
}

// startBrittleLink gives each connection to the next target, and breaks all of them after each 3 MB that go up.
export async function startBrittleLink(t, targets) {
  const open = new Set()
  const link = { bytes: 0, breaks: 0 }
  const cut = () => { for (const socket of open) socket.destroy() }
  let turn = 0
  const server = createTcpServer((near) => {
    const far = connect(new URL(targets[turn++ % targets.length].url).port, '127.0.0.1').on('error', () => near.destroy())
    open.add(near.on('error', () => {}).on('close', () => far.end().resume()))
    near.pipe(far).pipe(near).on('data', ({ length }) => {
      link.bytes += length
      if (link.bytes < (link.breaks + 1) * 3e6) return
      link.breaks++
      cut()
    })
  }).listen(0, '127.0.0.1')
  t.after(() => {
    server.close()
    cut()
  })
  await once(server, 'listening')
  return Object.assign(link, { url: `http://127.0.0.1:${server.address().port}` })
}
