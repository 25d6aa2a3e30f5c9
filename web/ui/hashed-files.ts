// Loads the files in lib/hashed, whose names contain a hash of their content. Browsers keep them without asking again.
const attempts = 12
const pause = 50 // ms, multiplied by the number of the attempt

// fetchHashed repeats a request that a node has answered with 404. During an upgrade, only some nodes behind a balancer have the file.
export async function fetchHashed(url: string): Promise<Response> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    const response = await fetch(url)
    if (response.ok) return response
    if (response.status !== 404) break
    await new Promise(resolve => setTimeout(resolve, attempt * pause))
  }
  throw new Error(`Cannot load ${url}. Reload the page.`)
}

const cached = new Map<string, Promise<unknown>>() // by address; it has no request that has failed

function cacheOne(url: string): Promise<unknown> {
  const done = cached.get(url) ?? fetchHashed(url).then(async response => (await response.arrayBuffer()).byteLength)
  cached.set(url, done)
  done.catch(() => cached.delete(url))
  return done
}

// cacheHashed puts files into the browser's cache, all at the same time.
export async function cacheHashed(files: string[], base: string): Promise<void> {
  await Promise.all(files.map(file => cacheOne(new URL(file, base).href)))
}

// importInPage wraps each dynamic import of a page. A browser may never repeat a failed import, so MQTT.js is imported
// only from the cache. Other imports must fail by themselves, because Vite puts the handlers of their then into load.
export async function importInPage<T>(load: () => Promise<T>, files: string[] = [], base = ''): Promise<T> {
  if (!files.some(file => file.includes('mqtt'))) return importInSite(load, files, base)
  await cacheHashed(files, base)
  return load()
}

// importInSite wraps each dynamic import of the library and the element. A site's content policy may allow the import, but no fetch.
export async function importInSite<T>(load: () => Promise<T>, files: string[] = [], base = ''): Promise<T> {
  await cacheHashed(files, base).catch(() => undefined)
  return load()
}
