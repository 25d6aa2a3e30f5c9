// A mock of expo-file-system for downloads, after its code for Android. Import it before the package.

export const disk = {
  files: new Map<string, { content: string; at: number }>(),
  /** The addresses of all downloads. */
  requests: [] as string[],
  /** serve returns the content of an address, or fails. */
  serve: (url: string) => Promise.resolve(url),
  names: () => [...disk.files.keys()].map(uri => uri.replace(/.*\//, '')),
}

let clock = 0

class Entry {
  uri: string
  constructor(...parts: (string | Entry)[]) {
    this.uri = parts.map(part => (typeof part === 'string' ? part : part.uri)).join('/')
  }
  get within() {
    return [...disk.files.keys()].filter(uri => `${uri}/`.startsWith(`${this.uri}/`))
  }
  get exists() {
    return this.within.length > 0
  }
  delete() {
    if (!this.exists) throw new Error('no such file')
    for (const uri of this.within) disk.files.delete(uri)
  }
}

class MockFile extends Entry {
  /** FileSystemDownload.kt writes into the destination, and leaves it after a failure. A cancellation can come too late. */
  static async downloadFileAsync(url: string, { uri }: MockFile) {
    disk.requests.push(url)
    disk.files.set(uri, { content: '', at: ++clock })
    const content = await disk.serve(url)
    disk.files.set(uri, { content, at: ++clock })
  }
  get name() {
    return this.uri.replace(/.*\//, '')
  }
  get size() {
    return disk.files.get(this.uri)?.content.length ?? 0
  }
  get lastModified() {
    return disk.files.get(this.uri)?.at ?? null
  }
  rename(name: string) {
    const [file, uri] = [disk.files.get(this.uri), this.uri.replace(/[^/]*$/, name)]
    if (!file || disk.files.has(uri)) throw new Error('cannot rename')
    this.delete()
    disk.files.set((this.uri = uri), file)
  }
}

class MockDirectory extends Entry {
  create() {}
  list() {
    if (!this.exists) throw new Error('no such directory')
    return this.within.sort().map(uri => new MockFile(uri))
  }
}

jest.mock('expo-file-system', () => ({ File: MockFile, Directory: MockDirectory, Paths: { cache: 'file:///cache' } }))

beforeEach(() => {
  Object.assign(disk, { files: new Map(), requests: [], serve: (url: string) => Promise.resolve(url) })
})
