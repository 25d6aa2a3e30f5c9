// @madang/chat/server in a project without MQTT.js, against the node that docs/build/server.md sets up.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { after, before, test } from 'node:test'
import { parseEnv } from 'node:util'
import { Webhook } from 'standardwebhooks'
import { idempotentPosts } from '../scripts/api-types.mjs'
import { binary, freePort, start } from './madang.mjs'
import { blocks, newProject, run, web } from './package.mjs'
import { until } from './until.mjs'

const page = await readFile(join(web, '../docs/build/server.md'), 'utf8')
const requests = [] // what a second webhook has sent
let project, node, receiver, pagePort, key, secret, service, createService, readWebhook, ChatError

before(async () => {
  project = await newProject([])
  pagePort = await freePort()
  const init = blocks(page, 'sh')[0].replace('madang init', `'${binary}' init`).replaceAll('3000', pagePort)
  await run('sh', ['-ec', init], { cwd: project })
  const variables = parseEnv(await readFile(join(project, '.env'), 'utf8'))
  key = variables.MADANG_KEY
  secret = variables.MADANG_WEBHOOK_SECRET

  receiver = await listen(async (request, response) => {
    requests.push({ body: await buffer(request), headers: request.headers })
    response.end()
  })
  const config = join(project, 'madang-local/madang.yaml')
  const second = `  - { name: test, namespaces: ['*'], url: '${receiver.url}', secret_file: '${project}/madang-local/webhook.secret', allow_private: true }\n`
  await writeFile(config, (await readFile(config, 'utf8')).replace('[user.unread]', '[user.unread, message.created]') + second)
  node = await start({ config, dev: false, set: ['rooms.auto_create=public'] })

  await writeFile(join(project, 'entry.js'), "export * from '@madang/chat/server'")
  const entry = await import(join(project, 'entry.js'))
  createService = entry.createService
  readWebhook = entry.readWebhook
  ChatError = entry.ChatError
  service = createService({ url: `${node.url}/`, key })
})
after(async () => {
  await node?.stop()
  receiver?.close()
  await rm(project, { recursive: true, force: true })
})

async function listen(handle) {
  const server = createServer(handle).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const close = () => server.close().closeAllConnections()
  return { url: `http://127.0.0.1:${server.address().port}`, close }
}

const failure = (code, title = /./) => (error) => {
  assert.ok(error instanceof ChatError, String(error))
  assert.equal(error.code, code)
  assert.match(error.title, title)
  return true
}

// runExample starts a program of the page. The function that it returns waits for the lines in the program's comments.
async function runExample(t, name, code) {
  await writeFile(join(project, name), code.replace('3000', pagePort))
  const env = { ...process.env, MADANG_URL: node.url }
  const child = spawn(process.execPath, ['--env-file=.env', name], { cwd: project, env, stdio: ['ignore', 'pipe', 'inherit'] })
  t.after(() => child.kill())
  let output = ''
  child.stdout.on('data', (text) => { output += text })
  const lines = [...code.matchAll(/console\.log\(.*\/\/ (.*)/g)].map(([, line]) => `${line}\n`).join('')
  return async () => {
    await until(() => output.length >= lines.length || child.stdout.readableEnded)
    assert.equal(output.slice(0, lines.length), lines)
  }
}

test('the examples of the page print what they say', async (t) => {
  await assert.rejects(readFile(join(project, 'node_modules/mqtt/package.json')), { code: 'ENOENT' })
  const [calls, webhooks] = blocks(page, 'javascript')
  const received = await runExample(t, 'webhooks.js', webhooks)
  await until(() => fetch(`http://127.0.0.1:${pagePort}/`, { method: 'POST' }).then(({ status }) => status === 401, () => false))
  const called = await runExample(t, 'calls.js', calls)
  await called()
  await received()
})

test('params reach path, query and body', async () => {
  const user = service.as('auth0|64f1=c2')
  await user.call('room.create', { room: 'tea:time', kind: 'public', name: 'Tea & 차' })
  const { seq } = await user.send('tea:time', { type: 'order', data: [1, null], meta: { by: 'test' } })
  const { rooms } = await service.call('rooms.list', { public: true, q: '& 차', after: undefined })
  assert.deepEqual(rooms.map(({ room }) => room), ['tea:time'])

  const synced = await service.call('sync', { rooms: { 'tea:time': seq - 1 }, consistency: 'strong' })
  const [{ from, type, data, meta }] = synced.rooms[0].messages
  assert.deepEqual([from.user, type, data, meta], ['auth0|64f1=c2', 'order', [1, null], { by: 'test' }])

  await user.call('state.set', { room: 'tea:time', key: 'score', data: 7, if_ver: 0 })
  assert.equal((await service.call('state.get', { room: 'tea:time', key: 'score' })).data, 7)
  await user.call('room.delete', { room: 'tea:time' })
  await assert.rejects(service.call('room.get', { room: 'tea:time' }), failure('not_found'))
})

test('a refusal has the code and the reason of the broker', async () => {
  await service.send('lobby', { data: { text: 'one' }, cid: 'same' })
  await assert.rejects(service.send('lobby', { data: { text: 'two' }, cid: 'same' }), failure('cid_conflict'))
  await assert.rejects(service.call('history', { room: 'lobby', limt: 1 }), failure('bad_payload', /limt/))
  await assert.rejects(createService({ url: node.url, key: 'wrong' }).call('whoami'), failure('unauthenticated'))
})

test('a wrong argument never becomes another call, or a call of the key itself', async () => {
  for (const user of ['', ' ', undefined, null, 'ann\nbob']) assert.throws(() => service.as(user), failure('bad_payload'))
  for (const room of ['', '.', '..', undefined, '\ud800']) await assert.rejects(service.call('members', { room }), failure('bad_payload', /needs room/))
  await assert.rejects(service.call('room.get', { room: 'lobby/members' }), ChatError)
  await assert.rejects(service.call('toString'), failure('not_found'))
  assert.throws(() => createService({ url: node.url, key: 'two words' }), failure('unauthenticated'))
  assert.throws(() => createService({ url: '127.0.0.1:8080', key }), failure('bad_payload'))
})

test('a proxy that fails, redirects or stays silent gives the code offline', async (t) => {
  const proxy = await listen((request, response) => {
    if (request.url.endsWith('/whoami')) response.writeHead(502).end('<h1>Bad Gateway</h1>')
    if (request.url.endsWith('/rooms')) response.writeHead(301, { Location: `${node.url}/api/v1/health` }).end()
    if (request.url.endsWith('/me/home')) response.writeHead(429).end('{"code":"rate_limited","title":"Wait.","retry_after":3}')
  })
  t.after(proxy.close)
  const behind = createService({ url: proxy.url, key, timeout: 2900 }) // too short for the wait of 3 s
  await assert.rejects(behind.call('whoami'), failure('offline', /502/))
  await assert.rejects(behind.call('room.create', { room: 'club' }), failure('offline', /301/))
  await assert.rejects(behind.call('home'), { code: 'rate_limited', retryAfter: 3 })
  await assert.rejects(createService({ url: proxy.url, key, timeout: 1 }).call('health'), (error) => (
    failure('offline', /did not answer/)(error) && error.mayHaveEffect
  ))
})

test('a second call of each idempotent POST succeeds, and adds no entry', async () => {
  const [room, user, owner] = ['twice', 'bob', service.as('ann')]
  await owner.call('room.create', { room, kind: 'public' })
  await service.as(user).call('room.join', { room })
  const { seq } = await owner.send(room, 'hello')
  const calls = {
    'files.links': { ids: ['0'.repeat(32)] },
    'mod.pin': { seq },
    'mod.slow': { seconds: 5 },
    'mod.freeze': {},
    'mod.unfreeze': {},
    'mod.mute': { user },
    'mod.unmute': { user },
    'mod.role': { user, role: 'operator' },
    'mod.ban': { user },
    'mod.unban': { user },
  }
  assert.deepEqual(Object.keys(calls).sort(), idempotentPosts)
  const loggedAgain = []
  for (const [name, params] of Object.entries(calls)) {
    const headAfterCall = async () => {
      await owner.call(name, { room, ...params })
      return (await owner.call('history', { room })).head
    }
    if (await headAfterCall() !== await headAfterCall()) loggedAgain.push(name)
  }
  assert.deepEqual(loggedAgain, [])
})

test('a webhook of the node is accepted only as it was sent', async () => {
  const { seq } = await service.as('bob').send('news', '안녕')
  const isIt = ({ headers }) => headers['webhook-id'] === `chat/news/${seq}`
  await until(() => requests.some(isIt))
  const { body, headers } = requests.find(isIt)

  const event = readWebhook(secret, body, headers)
  assert.deepEqual([event.id, event.type, event.namespace, event.data.data], [`chat/news/${seq}`, 'message.created', 'chat', { text: '안녕' }])
  assert.deepEqual(readWebhook(secret, body.toString(), new globalThis.Headers(headers)), event)

  const refused = failure('unauthenticated')
  assert.throws(() => readWebhook(secret, body.toString().replace('bob', 'ann'), headers), refused)
  assert.throws(() => readWebhook(secret, body, { ...headers, 'webhook-id': 'chat/news/99' }), refused)
  assert.throws(() => readWebhook(secret, body, {}), refused)
  assert.throws(() => readWebhook(`whsec_${'A'.repeat(44)}`, body, headers), refused)
  const old = new Date(Date.now() - 6 * 60_000)
  const signature = new Webhook(secret).sign(event.id, old, body)
  const late = { ...headers, 'webhook-timestamp': String(Math.floor(old / 1000)), 'webhook-signature': signature }
  assert.throws(() => readWebhook(secret, body, late), failure('unauthenticated', /too old/))

  assert.throws(() => readWebhook(secret, JSON.parse(body), headers), /before a JSON parser/)
  assert.throws(() => readWebhook(undefined, body, headers), /secret_file/)
})

test('each event of docs/build/webhooks.md has a type', async () => {
  const manual = await readFile(join(web, '../docs/build/webhooks.md'), 'utf8')
  const types = await readFile(join(web, 'client/src/server/events.ts'), 'utf8')
  const rows = [...manual.matchAll(/^\| `(\w+\.)` \| (.*) \|$/gm)]
  assert.ok(rows.length > 0)
  for (const [, prefix, names] of rows) {
    for (const name of names.match(/\w+/g)) assert.ok(types.includes(`'${prefix}${name}':`), prefix + name)
  }
})
