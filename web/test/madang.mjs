// Starts nodes of bin/madang for tests, each with ports and a data directory of its own.
import { execFileSync, spawn } from 'node:child_process'
import { randomInt } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { until } from './until.mjs'

export const binary = process.env.MADANG ?? new URL('../../bin/madang', import.meta.url).pathname

// The ports lie below the range that the kernel assigns, so no other socket gets one while its node is down.
let nextPort = randomInt(20_000, 30_000)

// A UDP socket with the same number reserves the port against other test files, until this process ends.
export async function freePort() {
  const port = nextPort++
  const reservation = createSocket('udp4').bind(port, '127.0.0.1').unref()
  try {
    await once(reservation, 'listening')
    const server = createServer().listen(port, '127.0.0.1')
    await once(server, 'listening')
    await once(server.close(), 'close')
  } catch (error) {
    reservation.close()
    if (error.code === 'EADDRINUSE') return freePort()
    throw error
  }
  return port
}

// start returns a running node. kill ends it as a crash does, run starts it again with the same data and ports.
// fill gets the data directory and the URL before the first start.
export async function start({ set = [], env = {}, config, dev = true, clusterPort, webPort, fill, binary: program = binary } = {}) {
  const dir = await mkdtemp(join(tmpdir(), 'madang-web-'))
  const [mqtt, web, ops, cluster] = await Promise.all([freePort(), webPort ?? freePort(), freePort(), clusterPort ?? freePort()])
  const url = `http://127.0.0.1:${web}`
  await fill?.(dir, url)
  const args = ['serve', `--dev=${dev}`, '--data-dir', dir]
  const settings = [
    `listeners.mqtt.bind=127.0.0.1:${mqtt}`, `listeners.web.bind=127.0.0.1:${web}`, `listeners.ops.bind=127.0.0.1:${ops}`,
    `cluster.bind=127.0.0.1:${cluster}`, ...set,
  ]
  if (config) args.push('--config', config)
  for (const s of settings) args.push('--set', s)
  let child
  let log = ''
  const node = {
    dir, url, ops: `http://127.0.0.1:${ops}`, mqtt: `mqtt://127.0.0.1:${mqtt}`,
    get pid() { return child.pid },
    get log() { return log },
    async run() {
      child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env } })
      const ended = once(child, 'exit')
      for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => { log += text })
      for (;;) {
        const ready = await fetch(`http://127.0.0.1:${ops}/readyz`).then((answer) => answer.ok, () => false)
        if (ready) return
        const gone = await Promise.race([ended, new Promise((later) => { setTimeout(later, 50) })])
        if (gone) throw new Error(`the node ended with ${gone}:\n${log}`)
      }
    },
    signal(name) { child.kill(name) },
    async kill(signal = 'SIGKILL') {
      if (child.exitCode !== null || child.signalCode !== null) return
      const ended = once(child, 'exit')
      child.kill(signal)
      await ended
    },
    async stop() {
      await node.kill()
      await rm(dir, { recursive: true, force: true })
    },
  }
  await node.run()
  return node
}

// What a web page of another origin needs: it loads the library from the node, and connects to it.
export const forPages = ['listeners.web.pages=true', 'listeners.web.origins=localhost']

// startProduction returns a node without --dev, as an operator would configure it. users maps names to passwords.
// Only these users and the admin, whose password is x, can log in. With hasLobby, the admin calls createLobby.
export async function startProduction({ users = {}, hasLobby = false, set = [], ...options } = {}) {
  const home = await mkdtemp(join(tmpdir(), 'madang-users-'))
  const file = join(home, 'users')
  for (const [user, password] of Object.entries({ admin: 'x', ...users })) {
    execFileSync(binary, ['user', 'add', user, '--file', file], { input: `${password}\n`, stdio: 'pipe' })
  }
  const node = await start({ ...options, dev: false, set: [`auth.users_file=${file}`, 'auth.admins=admin', ...set] })
  const { stop } = node
  node.stop = () => stop().finally(() => rm(home, { recursive: true, force: true }))
  try {
    if (hasLobby) await createLobby(node)
  } catch (error) {
    await node.stop()
    throw error
  }
  return node
}

// createLobby lets the admin create the public room lobby, which guests can read if the node admits them.
async function createLobby({ url }) {
  async function call(method, path, body, token) {
    const headers = { 'Content-Type': 'application/json', ...token && { Authorization: `Bearer ${token}` } }
    const answer = await fetch(`${url}/api/v1${path}`, { method, headers, body: JSON.stringify(body) })
    if (!answer.ok) throw new Error(`${method} ${path}: ${await answer.text()}`)
    return answer.json()
  }
  const { token } = await call('POST', '/auth/login', { user: 'admin', password: 'x' })
  await call('POST', '/rooms', { room: 'lobby', kind: 'public' }, token)
  await call('PATCH', '/rooms/lobby', { guest: 'read' }, token)
}

// startCluster returns the running nodes of a new cluster. settingsOf returns more settings for the node with an index.
// relay takes the index and the cluster port of a node, and returns the port at which the others reach it.
export async function startCluster(size, settingsOf = () => [], relay = (_, port) => port, options = {}) {
  const ports = await Promise.all(Array.from({ length: size }, freePort))
  const addresses = await Promise.all(ports.map(async (port, i) => `127.0.0.1:${await relay(i, port)}`))
  const shared = [`cluster.bootstrap_expect=${size}`, `cluster.join=${addresses}`]
  const ownOf = (i) => [`node.name=n${i + 1}`, `cluster.advertise=${addresses[i]}`, ...settingsOf(i)]
  const starts = ports.map((clusterPort, i) => start({ ...options, clusterPort, set: [...shared, ...ownOf(i)] }))
  const nodes = (await Promise.allSettled(starts)).flatMap(({ value }) => value ?? [])
  try {
    await Promise.all(starts)
    for (const node of nodes) await until(() => hasRaisedLevel(node))
  } catch (error) {
    await Promise.all(nodes.map((node) => node.stop()))
    throw error
  }
  return nodes
}

// A new cluster is ready at level 1, and rises to the newest level a moment later. Until then a login gets no refresh token.
async function hasRaisedLevel({ ops }) {
  const metrics = await (await fetch(`${ops}/metrics`)).text()
  return Number(/^madang_cluster_level (\d+)/m.exec(metrics)?.[1]) > 1
}
