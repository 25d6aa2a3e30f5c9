// The site. Its users are in memory, and its login has no password.
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { startRaid } from './audience.mjs'
import { loginOf, openChat } from './chat.mjs'
import { sendGift } from './gifts.mjs'

export const stream = { id: 'stream-1', moderators: ['auth0|64f1c2', 'referee'], began: Date.now() }
const users = [
  { login: 'viewer', id: 'ann@example.com', name: 'MarbleFan', level: 3 },
  { login: 'moderator', id: 'auth0|64f1c2', name: 'TrackMod', level: 0 },
]
const files = ['index.html', 'style.css', 'chat.js', 'site.js', 'race.js']
const types = new Map([
  ['html', 'text/html'],
  ['css', 'text/css'],
  ['js', 'text/javascript'],
])

await openChat(stream)

createServer(async (request, response) => {
  const path = new URL(request.url ?? '', 'http://site').pathname
  const user = users.find(({ login }) => request.headers.cookie?.split('; ').includes(`live-user=${login}`))
  const file = files.find(name => path === `/${name}` || path === '/')
  /** @param {unknown} value */
  const json = value =>
    response
      .writeHead(200, { 'Content-Type': 'application/json', 'Cache-Control': 'no-store' })
      .end(JSON.stringify(value))

  if (path === '/chat-token') json(loginOf(user))
  else if (path === '/stream') json({ began: stream.began, user: user?.id })
  else if (request.method === 'POST' && path === '/gift') {
    // The node can refuse a gift, for example because of a forbidden word or a rate limit.
    await sendGift(stream.id, user?.name ?? 'A guest', 5).then(json, error =>
      response.writeHead(502).end(error.message),
    )
  } else if (request.method === 'POST' && path === '/raid') json(void startRaid(stream.id))
  else if (request.method === 'POST' && /^\/as\/\w+$/.test(path)) {
    response.writeHead(204, { 'Set-Cookie': `live-user=${path.slice(4)}; Path=/; SameSite=Strict` }).end()
  } else if (file) {
    const text = await readFile(new URL(file, import.meta.url), 'utf8')
    response.writeHead(200, { 'Content-Type': `${types.get(file.replace(/.*\./, ''))}; charset=utf-8` })
    response.end(text.replace('http://127.0.0.1:8080', process.env.MADANG_URL ?? ''))
  } else response.writeHead(404).end()
}).listen(Number(process.env.PORT), 'localhost')
