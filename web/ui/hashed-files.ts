// Loads the files in lib/hashed, whose names contain a hash of their content. Browsers keep them without asking again.
const attempts = 12
const pause = 50 // ms, multiplied by the number of the attempt

// fetchHashed repeats a request that a node has answered with 404. During an upgrade, only some nodes behind a balancer have the file.
export async function fetchHashed(url: string | URL): Promise<Response> {
  for (let attempt = 0; attempt < attempts; attempt++) {
    const response = await fetch(url)
    if (response.ok) return response
    if (response.status !== 404) break
    await new Promise(resolve => setTimeout(resolve, attempt * pause))
  }
  throw new Error(`Cannot load ${String(url)}. Reload the page.`)
}

// cacheHashed puts files into the browser's cache, all at the same time.
export async function cacheHashed(files: string[], base: string): Promise<void> {
  await Promise.all(files.map(async file => (await fetchHashed(new URL(file, base))).arrayBuffer()))
}

// importInPage wraps each dynamic import of a page. It imports only cached files, because a browser may never repeat a failed import.
export async function importInPage<T>(load: () => Promise<T>, files: string[] = [], base = ''): Promise<T> {
  await cacheHashed(files, base)
  return load()
}

// importInSite wraps each dynamic import of the library and the element. A site's content policy may allow the import, but no fetch.
export async function importInSite<T>(load: () => Promise<T>, files: string[] = [], base = ''): Promise<T> {
  await cacheHashed(files, base).catch(() => undefined)
  return load()
}
