// Loads the files in lib/hashed, whose names contain a hash of their content. Browsers keep them without asking again.
import { inTime, onNetworkReturn } from '@madang/chat/parts'

const attempts = 12
const pause = 50 // ms, multiplied by the number of the attempt

// fetchWhole returns when the body has arrived. It fails after 30 s without a byte, and when the network returns.
async function fetchWhole(url: string, cache: RequestCache): Promise<Response> {
  const stop = new AbortController()
  const unwatch = onNetworkReturn(() => {
    stop.abort()
  })
  try {
    const response = await inTime(url, fetch(url, { cache, signal: stop.signal }))
    const reader = response.clone().body?.getReader()
    for (let isDone = false; reader && !isDone;) isDone = (await inTime(url, reader.read())).done
    return response
  } catch (error) {
    stop.abort()
    throw error
  } finally {
    unwatch()
  }
}

// isPage detects the response of a web filter or a Wi-Fi's login. No hashed file is a page.
export const isPage = ({ headers }: Response): boolean => !!headers.get('Content-Type')?.includes('html')

// fetchHashed repeats a request that a node has answered with 404. During an upgrade, only some nodes behind a balancer have the file.
export async function fetchHashed(url: string, cache: RequestCache = 'default'): Promise<Response> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    const response = await fetchWhole(url, cache)
    if (response.ok && !isPage(response)) return response
    if (response.ok && cache === 'default') return fetchHashed(url, 'reload') // The browser may have cached that page.
    if (response.status !== 404) break
    await new Promise(resolve => setTimeout(resolve, attempt * pause))
  }
  throw new Error(`Cannot load ${url}. Reload the page.`)
}

const cached = new Map<string, Promise<unknown>>() // by address; it has no request that has failed
let hasFetched = false

function cacheOne(url: string): Promise<unknown> {
  const done = cached.get(url) ?? fetchHashed(url).then(() => (hasFetched = true))
  cached.set(url, done)
  done.catch(() => cached.delete(url))
  return done
}

// cacheHashed puts files into the browser's cache, all at the same time.
export async function cacheHashed(files: string[], base: string): Promise<void> {
  await Promise.all(files.map(file => cacheOne(new URL(file, base).href)))
}

// importInPage wraps each dynamic import of a page. It imports only from the cache, because loadPart cannot repeat the
// import of a file that several parts share.
export async function importInPage<T>(load: () => Promise<T>, files: string[] = [], base = ''): Promise<T> {
  await cacheHashed(files, base)
  return load()
}

// importInSite wraps each dynamic import of the library and the element. A site's content policy may allow the import, but no fetch.
export async function importInSite<T>(load: () => Promise<T>, files: string[] = [], base = ''): Promise<T> {
  await cacheHashed(files, base).catch((error: unknown) => {
    if (hasFetched) throw error
  })
  return load()
}
