// The npm package of the client library, as an app installs it: its types, its first examples and its size.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { after, before, test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { startProduction } from './madang.mjs'
import { blocks, newProject, run, web } from './package.mjs'
import { until } from './until.mjs'

const pages = await Promise.all(['../docs/build/javascript.md', '../README.md'].map((page) => readFile(join(web, page), 'utf8')))
const examples = (language) => pages.flatMap((page) => blocks(page, language))

let app // an empty project with the package
before(async () => { app = await newProject(['mqtt']) })
after(() => rm(app, { recursive: true, force: true }))

test('the package has a licence, and types for programs', async () => {
  const licence = await readFile(join(app, 'node_modules/@madang/chat/LICENSE'), 'utf8')
  assert.equal(licence, await readFile(join(web, '../LICENSE'), 'utf8'))
  const program = `import { connect, logIn, type Message, type Room } from '@madang/chat'
const url = 'http://127.0.0.1:8080'
const chat = connect({ url, login: () => logIn(url, 'ann', 'secret') })
const room: Room = chat.room('lobby')
const last: Message | undefined = room.messages.at(-1)
chat.on('notice', notice => { console.log(notice.type, notice.by?.name) })
export const title: string = last?.from.name ?? room.name
`
  await writeFile(join(app, 'program.ts'), program)
  const tsc = (module) => run(process.execPath, [join(web, 'node_modules/typescript/bin/tsc'), '--noEmit', '--strict', '--target', 'es2022', '--module', module,
    '--moduleResolution', module === 'esnext' ? 'bundler' : 'nodenext', '--lib', 'es2023,dom', '--skipDefaultLibCheck', 'program.ts'], { cwd: app })
  for (const module of ['esnext', 'nodenext']) await tsc(module)
  await writeFile(join(app, 'program.ts'), program.replace("logIn(url, 'ann', 'secret')", 'logIn(url)'))
  await assert.rejects(tsc('esnext'), ({ stdout }) => stdout.includes('Expected 3-4 arguments'))
})

// Each comment after console.log in an example is a line that it prints.
test('the examples of the README run and print what they say', async (t) => {
  const node = await startProduction({ users: { ann: 'secret', teabot: 'secret', cat: 'x' }, hasLobby: true })
  t.after(() => node.stop())
  const codes = examples('javascript')
  assert.equal(codes.length, 5)
  for (const [i, code] of codes.entries()) {
    const file = join(app, `example${i}.js`)
    await writeFile(file, code.replaceAll('http://127.0.0.1:8080', node.url).replaceAll('ws://127.0.0.1:8080', node.url.replace('http', 'ws')))
    const child = spawn(process.execPath, [file], { cwd: app, stdio: 'pipe' })
    let output = ''
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => { output += text })
    t.after(() => child.kill())
    if (code.includes('chat.handle')) await pingBot(t, node.url)
    const lines = [...code.matchAll(/console\.log\(.*\/\/ (.*)/g)].map(([, line]) => line)
    await until(() => lines.every((line) => output.includes(line)) || (child.exitCode ?? 0) !== 0)
      .catch((error) => { throw new Error(`example ${i + 1} printed:\n${output}`, { cause: error }) })
    for (const line of lines) assert.ok(output.includes(line), `example ${i + 1} does not print "${line}":\n${output}`)
    if (code.includes('chat.close()')) await until(() => child.exitCode !== null)
    else child.kill()
    assert.ok(!child.exitCode, output)
  }
})

async function pingBot(t, url) {
  const { connect, logIn } = await import('@madang/chat')
  const chat = connect({ url, login: () => logIn(url, 'cat', 'x') })
  t.after(() => chat.close())
  const room = await chat.create('tea', { kind: 'private' })
  await room.invite('teabot')
  await room.open()
  await until(() => room.messages.some(({ data }) => data.text === 'pong') || (room.send('!ping'), false), room)
}

test('the library has at most 40 kB without MQTT.js', async () => {
  const size = gzipSync(await readFile(join(web, 'dist/lib/madang-chat.js')), { level: 9 }).length
  assert.ok(size <= 40_000, `${size} bytes`)
})
