// A site with the live layout, on a node of madang init --app --live.
import { URLSearchParams } from 'node:url'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { createService, createToken } from '@madang/chat/server'
import { launch } from './browser.mjs'
import { binary, start, startCluster } from './madang.mjs'
import { run } from './package.mjs'

// With a size above 1, the site has a cluster. Its first node is node.
export async function startSite(set = [], size = 1) {
  const server = createServer((request, response) => {
    response.setHeader('Content-Type', 'text/html; charset=utf-8')
    const body = new URL(request.url, 'http://site').searchParams.get('body')
    response.end(`<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Stream</title><main><h1>Stream</h1>${body}</main>`)
  }).listen(0, '127.0.0.1').unref()
  await once(server, 'listening')
  const origin = `http://localhost:${server.address().port}`
  const home = await mkdtemp(join(tmpdir(), 'madang-init-'))
  const variables = parseEnv((await run(binary, ['init', '--app', origin, '--live', '--dir', home])).stdout)
  const options = { config: join(home, 'madang.yaml'), dev: false }
  const secret = join(home, 'cluster-secret')
  await writeFile(secret, randomBytes(32).toString('hex'), { mode: 0o600 })
  const shared = [...set, `cluster.secret_file=${secret}`]
  const starting = size > 1 ? startCluster(size, () => shared, undefined, options) : start({ ...options, set }).then((one) => [one])
  const nodes = await starting
  const browser = await launch()
  const [node] = nodes
  const service = createService({ url: node.url, key: variables.MADANG_KEY })
  const tokenOf = (user, more) => createToken({ secret: variables.MADANG_SECRET, user, name: user, ...more }).token
  const faults = []
  let rooms = 0

  return {
    node, nodes, service, variables, tokenOf, faults,
    // openRoom returns the id of a new public room, whose operator is mod.
    async openRoom(more) {
      const members = [{ user: 'mod', role: 'operator' }]
      return (await service.call('room.put', { room: `stream-${++rooms}`, kind: 'public', guest: 'read', members, ...more })).room
    },
    // watch opens a page with the element. Without a user it is a guest.
    async watch(room, { user, script = 'live', layout = 'live', cdn, url = cdn ?? node.url, from = cdn ?? node.url, prepare, attributes = '', ...options } = {}) {
      const page = await (await browser.newContext({ viewport: { width: 400, height: 720 }, locale: 'en', ...options })).newPage()
      page.setDefaultTimeout(60_000)
      page.on('pageerror', (error) => faults.push(String(error)))
      await prepare?.(page)
      const token = user ? `token="${tokenOf(user)}"` : ''
      const body = `<script type="module" src="${from}/lib/${script}.js"></script><madang-chat layout="${layout}" url="${url}" room="${room}" ${attributes} ${token} ${cdn ? `cdn="${cdn}"` : ''}></madang-chat>`
      await page.goto(`${origin}/?${new URLSearchParams({ body })}`)
      return page
    },
    closePages: () => Promise.all(browser.contexts().map((context) => context.close())),
    async stop() {
      await browser.close()
      await Promise.all(nodes.map((one) => one.stop()))
      server.close()
      await rm(home, { recursive: true, force: true })
    },
  }
}
