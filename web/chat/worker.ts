// The service worker of the chat page. It shows pushes, and starts the page from a saved copy. The copy contains no data of a user.
import { inTime } from '@madang/chat/parts'
import { digestOf } from '../ui/digest'
import { fetchHashed, isPage } from '../ui/hashed-files'
import { showPushes } from '../ui/push-worker'

// TypeScript cannot load the types of a worker beside those of a page, so these are the parts in use.
interface Lasting { waitUntil(work: Promise<unknown>): void }
interface Fetching extends Lasting { readonly request: Request; respondWith(response: Promise<Response>): void }

declare const self: {
  readonly registration: ServiceWorkerRegistration
  readonly clients: { claim(): Promise<void> }
  addEventListener(name: 'install' | 'activate', listener: (event: Lasting) => void): void
  addEventListener(name: 'fetch', listener: (event: Fetching) => void): void
}

const page = self.registration.scope
const cacheName = `madang-chat:${page}`
const hashedFiles = new URL('../lib/hashed/', page).href
const outdated = `${page}outdated` // this entry exists while the node has another page than the saved one
const patience = 4000 // ms for which the start of an outdated page waits for the node

// saved returns nothing where the browser refuses storage.
const saved = (url: string) => caches.match(url, { cacheName, ignoreVary: true }).catch(() => undefined)

function filesOf(html: string): string[] {
  return /<meta name="madang-files" content="([^"]+)"/.exec(html)?.[1]?.split(' ').map(file => new URL(file, page).href) ?? []
}

// saveVerified saves a file only if it has its digest. A page of 0.5.0 lists no digests, and its worker has saved any response.
async function saveVerified(cache: Cache, file: string, digest: string | undefined): Promise<void> {
  const isRight = async (response: Response) => !isPage(response) && (!digest || await digestOf(response.clone()) === digest)
  const copy = await saved(file)
  if (copy && await isRight(copy)) return
  if (copy) await cache.delete(file, { ignoreVary: true })
  for (const mode of ['default', 'reload'] as const) { // The browser's own cache may have the wrong content too.
    const response = await fetchHashed(file, mode)
    if (await isRight(response)) return cache.put(file, response)
  }
  throw new Error(`Cannot save ${file}, because a proxy has changed it.`)
}

// update saves the node's page after all its files. The files of the page before stay, for tabs that are still open.
async function update(): Promise<void> {
  const response = await inTime(page, fetch(page, { cache: 'no-cache', redirect: 'manual' }))
  if (response.status >= 500) return
  const cache = await caches.open(cacheName)
  const html = await inTime(page, response.clone().text())
  const oldHTML = await (await saved(page))?.text() ?? ''
  const files = filesOf(html)
  if (html !== oldHTML) await cache.put(outdated, new Response())
  if (!response.ok || files.length === 0) return // such as the login page of a proxy
  if (!html.includes('</html>')) return
  const digests = /data-digests="([^"]+)"/.exec(html)?.[1]?.split(' ')
  await Promise.all(files.map((file, i) => saveVerified(cache, file, digests?.[i])))
  await cache.put(page, response) // also if only its content policy has changed, which lists the nodes
  await cache.delete(outdated)
  if (html === oldHTML) return
  const wanted = [page, ...files, ...filesOf(oldHTML)]
  for (const request of await cache.keys()) if (!wanted.includes(request.url)) await cache.delete(request, { ignoreVary: true })
}

// updateInTurn keeps two updates from deleting each other's files. The next start repeats a failed update.
const updateInTurn = () => navigator.locks.request(cacheName, { ifAvailable: true }, lock => lock && update()).catch(() => undefined)

async function openPage(request: Request): Promise<Response> {
  const [copy, isOutdated] = await Promise.all([saved(page), saved(outdated)])
  if (!copy) return fetch(request)
  if (!isOutdated) return copy
  const fresh = fetch(request).then(response => response.status < 500 ? response : copy, () => copy)
  return Promise.race([fresh, new Promise<Response>(resolve => setTimeout(resolve, patience, copy))])
}

showPushes('')
self.addEventListener('install', event => { event.waitUntil(updateInTurn()) })
self.addEventListener('activate', event => { event.waitUntil(self.clients.claim()) })
self.addEventListener('fetch', event => {
  const { request } = event
  const url = request.url.replace(/[?#].*/, '')
  if (request.method !== 'GET') return
  if (url.startsWith(hashedFiles)) {
    event.respondWith(saved(url).then(copy => copy ?? fetch(request)))
  } else if (request.mode === 'navigate' && [page, `${page}index.html`].includes(url)) {
    const response = openPage(request)
    event.respondWith(response)
    event.waitUntil(response.then(updateInTurn, () => undefined))
  }
})
