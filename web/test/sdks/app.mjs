// Drives the rider of a client library as an app. MADANG_SDK names the library.
//
// Without RIDE_USER, a rider starts with the data in RIDE_DIR, and its issuer returns RIDE_TOKEN.
// It answers each line {"do":ACTION,"text":TEXT} with {"done":RESULT} or {"failed":CODE}. A text also names a message.
// The actions upload and attach pass the option original if the file's path ends with .original.
// The action attachAndSend sends a file with the caption "photo", and then "text" without waiting for the first call.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream'
import { test } from 'node:test'
import { connect, logIn, request } from '@madang/chat'
import { binary, start, startProduction } from '../madang.mjs'
import { startProxy } from '../proxy.mjs'
import { pathOf, riders } from '../ride/riders.mjs'
import { shows } from '../until.mjs'
import { clients, features } from './features.mjs'

export const sdk = process.env.MADANG_SDK
if (!(sdk in clients)) throw new Error(`MADANG_SDK must be one of ${Object.keys(clients).join(', ')}.`)

// has reports whether the library has a feature of features.mjs.
export const has = (feature) => !features[feature].except?.[sdk]

// make nightly sets it, for the scenarios that take long.
export const isLong = !!process.env.MADANG_LONG

// scenario returns the function that declares a test of a feature. A library with an exception does not run it.
export const scenario = (feature) => has(feature) ? test : () => {}

const longestWait = Number(process.env.MADANG_WAIT ?? 120_000) // ms

const temporary = mkdtempSync(join(tmpdir(), 'madang-sdk-'))
process.on('exit', () => { rmSync(temporary, { recursive: true, force: true, maxRetries: 3 }) })
export const newDirectory = () => mkdtempSync(join(temporary, 'dir-'))

export const saveFile = (content) => saveAs('file', content)

export function saveAs(name, content) {
  const path = join(newDirectory(), name)
  writeFileSync(path, content)
  return path
}

// run starts a program that ends with the test.
export function run(t, [command, ...args], { env, cwd } = {}) {
  const child = spawn(command, args, { cwd, env: { ...process.env, ...env }, stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const exited = once(child, 'exit')
  const kill = async () => {
    child.kill('SIGKILL')
    await exited
  }
  t.after(kill)
  async function nextLine(pattern = /^/) {
    for (;;) {
      const { value, done } = await lines.next()
      if (done) throw new Error(`${args.at(-1) ?? command} has ended with ${await exited}`)
      if (pattern.test(value)) return value
    }
  }
  return { pid: child.pid, stdin: child.stdin, exited, kill, nextLine }
}

export function launch(t, url, { dir = newDirectory(), token = '', prefix = [], env } = {}) {
  const { rider: ownRider, app: command = ownRider, env: ownEnv } = riders[sdk]
  const rider = run(t, [...prefix, ...command], { env: { ...ownEnv, ...env, RIDE_URL: url, RIDE_DIR: dir, RIDE_TOKEN: token } })
  const app = drive((action, text) => {
    rider.stdin.write(`${JSON.stringify({ do: action, text })}\n`)
    return rider.nextLine()
  })
  const megabytes = () => Math.round(/VmRSS:\s+(\d+)/.exec(readFileSync(`/proc/${rider.pid}/status`, 'utf8'))[1] / 1000)
  return Object.assign(app, rider, { dir, megabytes, countSaved: (text) => countFiles(dir, text), savedBytes: () => sizeOf(dir) })
}

function sizeOf(dir) {
  return readdirSync(dir).reduce((sum, name) => sum + (statSync(join(dir, name), { throwIfNoEntry: false })?.size ?? 0), 0)
}

// countFiles returns the number of files that have the text. The app may replace a file meanwhile.
function countFiles(dir, text) {
  try {
    return readdirSync(dir).filter((name) => readFileSync(join(dir, name), 'utf8').includes(text)).length
  } catch (error) {
    if (error.code === 'ENOENT') return countFiles(dir, text)
    throw error
  }
}

export function drive(ask) {
  const app = {
    async do(action, text) {
      const { done, failed } = JSON.parse(await ask(action, text))
      if (failed) throw Object.assign(new Error(`${action} has failed: ${failed}`), { code: failed })
      return done
    },
    shows: (part, wanted, pick = (value) => value) => shows(async () => pick(await app.do(part)), wanted, undefined, longestWait),
    async resume() {
      await app.do('resume')
      await app.shows('status', 'online')
    },
    async enter(user, room) {
      await app.do('logIn', user)
      await app.resume()
      await app.do('open', room)
      await app.shows('isCurrent', true)
      return app
    },
  }
  return app
}

// startNode returns a node that stops with the test. With the option users, it runs without --dev.
export async function startNode(t, options) {
  const node = await (options?.users ? startProduction(options) : start(options))
  t.after(() => node.stop())
  return node
}

// startTeam returns a node, and the JavaScript chat of Bob, who has the room team with Ann.
export async function startTeam(t, options) {
  let bob = null
  t.after(() => bob?.close())
  const node = await startNode(t, options)
  bob = connect({ url: node.url, login: () => logIn(node.url, 'bob', 'x') })
  const team = await bob.create('team', { kind: 'private', members: ['ann'] })
  await team.open()
  const texts = () => team.messages.map(({ data }) => data.text)
  return { node, bob, team, texts }
}

// startFarTeam adds a proxy. The node names only that address, so an app finds no way around it.
export async function startFarTeam(t, quality, set = []) {
  const target = {}
  const proxy = await startProxy(t, target, quality)
  const started = await startTeam(t, { set: [`listeners.web.advertise=${new URL(proxy.url).host}`, ...set] })
  target.url = started.node.url
  return { ...started, proxy, target }
}

// serve starts an HTTP server. With a node, it passes WebSockets on to that.
export async function serve(t, respond, node) {
  const server = createServer(respond).listen(0, '127.0.0.1')
  if (node) server.on('upgrade', ({ url, headers }, near) => {
    const far = createConnection(new URL(node.url).port, '127.0.0.1')
    far.write([`GET ${url} HTTP/1.1`, ...Object.entries(headers).map((header) => header.join(': ')), '', ''].join('\r\n'))
    pipeline(near, far, near, () => {})
  })
  t.after(() => { server.close().closeAllConnections() })
  await once(server, 'listening')
  return `http://127.0.0.1:${server.address().port}`
}

export const tokenOf = async (node, user) => (await logIn(node.url, user, 'x')).token
export const callAs = async (node, user, path, body) => request(node.url, `/api/v1${path}`, { token: await tokenOf(node, user), body })

// newProject returns a directory outside the checkout with these files. In them, /path/to/madang becomes a clone of HEAD.
export function newProject(files) {
  const [dir, repository] = [newDirectory(), join(newDirectory(), 'madang')]
  execFileSync('git', ['init', '--quiet', '--bare', '--initial-branch=main', repository])
  execFileSync('git', ['push', '--quiet', repository, 'HEAD:refs/heads/main'], { cwd: pathOf('') })
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, name)), { recursive: true })
    writeFileSync(join(dir, name), content.replace('/path/to/madang', repository))
  }
  return dir
}

// blocksOfPage returns the code blocks of the SDK's page in the manual.
export const blocksOfPage = () => [...readFileSync(pathOf(`docs/build/${sdk}.md`), 'utf8').matchAll(/^```\w+\n(.*?)\n```$/gms)].map(([, block]) => block)

// backUp returns a function that restores the node's present data into a directory.
export async function backUp(node) {
  const backup = join(newDirectory(), 'backup')
  execFileSync(binary, ['backup', backup, '--server', node.url, '--token', await tokenOf(node, 'admin')], { stdio: 'pipe' })
  return (dir) => execFileSync(binary, ['restore', backup, '--dev', '--data-dir', dir], { stdio: 'pipe' })
}
