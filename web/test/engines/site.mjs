import { once } from 'node:events'
import { createServer } from 'node:http'

// serve returns the address of a site with this body. A node for development allows its origin.
export async function serve(t, body) {
  const site = createServer((_, response) => response.setHeader('Content-Type', 'text/html').end(`<!doctype html><html lang="en">${body}`))
  t.after(() => { site.close().closeAllConnections() })
  await once(site.listen(0, '127.0.0.1'), 'listening')
  return `http://localhost:${site.address().port}/`
}
