// The downloaded pictures of one user. The system's own cache goes by addresses, which change, and outlives a logout.

import type { MessageFile } from '@madang/chat'
import type { CacheFolder } from './phone'

const defaultLimits = { bytes: 200e6, files: 2000 }
const avatarSuffix = '.avatar.jpg'

/** pictureName returns the name of an uploaded picture, or of its preview. iOS shows a picture by its extension. */
export function pictureName({ id, type, thumb }: MessageFile, wantsPreview: boolean): string | undefined {
  if (id === undefined || !/^[\w-]+$/.test(id)) return undefined
  return wantsPreview && thumb ? `${id}.preview.jpg` : `${id}.${/^image\/(\w+)$/.exec(type)?.[1] ?? 'jpg'}`
}

/** avatarName returns the name of an avatar that the node stores. Its address ends with an id, which a new picture changes. */
export function avatarName(url: string | undefined): string | undefined {
  const id = /^[^?#]+\/api\/v1\/avatars\/[^?#]+\/([\w-]+)$/.exec(url ?? '')?.[1]
  return id && id + avatarSuffix
}

/** PictureCache keeps pictures by name. Above its limits, it deletes those that were not used for the longest time. */
export class PictureCache {
  #knownSizes: Map<string, number> | undefined
  readonly #downloads = new Map<string, Promise<string | undefined>>()
  readonly #failed = new Set<() => void>()
  readonly #stop = new AbortController()

  constructor(
    readonly folder: CacheFolder,
    readonly limits = defaultLimits,
  ) {}

  /** find returns the address of a picture on the disk. The system can delete it at any time. */
  find(name: string): string | undefined {
    return this.#attempt(() => {
      const size = this.#sizes.get(name)
      const uri = this.folder.find(name)
      this.#sizes.delete(name)
      if (uri && size !== undefined) this.#sizes.set(name, size)
      return uri
    })
  }

  /** follow reports the address of a picture after its download, or none after a failure. It returns a function that stops. */
  follow(name: string, url: string, listener: (uri: string | undefined) => void): () => void {
    let isWanted = true
    const load = () => {
      void this.#load(name, url).then(uri => {
        if (!isWanted) return
        if (!uri) this.#failed.add(load)
        listener(uri)
      })
    }
    load()
    return () => {
      isWanted = false
      this.#failed.delete(load)
    }
  }

  /** retry repeats the failed downloads that are still followed. */
  retry(): void {
    const loads = [...this.#failed]
    this.#failed.clear()
    for (const load of loads) load()
  }

  remove(name: string): void {
    this.#attempt(() => {
      this.folder.remove(name)
      this.#sizes.delete(name)
    })
  }

  /** keepOnly deletes the pictures of all other files. Avatars stay. It calls fileIDs only if there are pictures. */
  keepOnly(fileIDs: () => ReadonlySet<string>): void {
    this.#attempt(() => {
      const names = [...this.#sizes.keys()].filter(name => !name.endsWith(avatarSuffix))
      if (names.length === 0) return
      const kept = fileIDs()
      for (const name of names) if (!kept.has(name.replace(/\..*/, ''))) this.remove(name)
    })
  }

  /** close ends the downloads. The pictures stay. */
  close(): void {
    this.#stop.abort()
  }

  /** sizes has the least recently used picture first. After a start, that is the oldest download. */
  get #sizes(): Map<string, number> {
    return (this.#knownSizes ??= new Map(this.folder.list().map(({ name, size }) => [name, size])))
  }

  #load(name: string, url: string): Promise<string | undefined> {
    const found = this.find(name)
    if (found || this.#stop.signal.aborted) return Promise.resolve(found)
    const download =
      this.#downloads.get(name) ??
      this.#download(name, url)
        .catch(() => undefined)
        .finally(() => this.#downloads.delete(name))
    this.#downloads.set(name, download)
    return download
  }

  async #download(name: string, url: string): Promise<string | undefined> {
    const sizes = this.#sizes
    const size = await this.folder.download(name, url, this.#stop.signal)
    let bytes = [...sizes.values()].reduce((sum, other) => sum + other, size)
    for (const [oldest, itsSize] of sizes) {
      if (bytes <= this.limits.bytes && sizes.size < this.limits.files) break
      this.remove(oldest)
      bytes -= itsSize
    }
    sizes.set(name, size)
    return this.find(name)
  }

  /** attempt does nothing after close. A failing disk must not break a screen. */
  #attempt<T>(work: () => T): T | undefined {
    try {
      return this.#stop.signal.aborted ? undefined : work()
    } catch {
      return undefined
    }
  }
}
