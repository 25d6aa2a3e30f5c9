import { browser } from './globals.js'
import { ChatError } from './problem.js'
import { mayFollow, request } from './request.js'
import { isObject, isText, listOf, maybe, shape } from './shape.js'
import { Store } from './store.js'
import type { Options } from './types/index.js'

const mostLearned = 8
const learningPause = 600_000 // ms between two requests for the list of nodes
const recordsKey = 'addresses'

/** Remembered is what the storage has about one given address. */
interface Remembered {
  /** The lineage id that the address has shown last. */
  lineage?: string
  /** The lineage whose data is saved under this address: the first one that it has shown, unless that had a name. */
  owner?: string
  learned?: string[]
}

interface Listing {
  lineage?: unknown
  servers?: { ws?: unknown }[]
}

const isRemembered = shape({ lineage: maybe(isText), owner: maybe(isText), learned: maybe(listOf(isText)) })
const withoutSlash = (url: string) => url.replace(/\/$/, '')

/** httpAddressOf returns the address of a node whose WebSocket has this URL. */
export const httpAddressOf = (url: string): string => url.replace(/^ws(.*)\/mqtt$/, 'http$1')

/** fetchLineage returns the lineage id that an address shows. */
export async function fetchLineage(url: string): Promise<string | undefined> {
  const { lineage } = await request<Listing>(url, '/api/v1/connect')
  return typeof lineage === 'string' ? lineage : undefined
}

/** Addresses has the nodes that a chat may use: the given ones, and those that a node has named. */
export class Addresses {
  /** The first given address. */
  readonly first: string
  /** The node that has answered last. It may get the login. */
  current: string
  /** The node of the open connection. It stays the current one when a second connection to it fails. */
  inUse: string | undefined
  /** The name of the saved data. All addresses of one lineage share it. */
  name: string
  lineage: string | undefined
  /** isNew is true from the first connection to a cluster until a node has listed the others. */
  isNew = false
  #given: string[]
  #learned: string[]
  #learnedAt = -Infinity
  #referred: string[] = [] // A server reference counts until the next connection opens.
  #saved: Record<string, Remembered> = {} // stands in for a storage that is missing or full
  readonly #store: Store

  constructor({ url, urls = [], storage }: Options) {
    this.current = this.first = url ?? urls[0] ?? browser.location?.origin ?? ''
    this.#given = [this.first, ...urls]
    this.#store = new Store(storage, 'madang:')
    const records = this.#records()
    this.lineage = records[this.first]?.lineage
    this.#learned = records[this.first]?.learned ?? []
    this.name = this.#nameIn(records)
  }

  /**
   * all returns the addresses in the order in which they are tried. Only one referred address comes before the given
   * ones, since all of them may be unreachable behind a balancer.
   */
  get all(): string[] {
    const learned = this.#learned.filter(url => mayFollow(this.#home, url))
    const ordered = [...this.#referred.slice(0, 1), this.current, ...this.#given, ...this.#referred, ...learned]
    return [...new Set(ordered.map(withoutSlash))]
  }

  get isAtFirst(): boolean {
    return withoutSlash(this.current) === withoutSlash(this.first)
  }

  isGiven(url: string): boolean {
    return this.#given.map(withoutSlash).includes(withoutSlash(url))
  }

  /** isTrusted is false for an address that must pass verify before it gets a token. */
  isTrusted(url: string): boolean {
    return url === withoutSlash(this.current) || this.isGiven(url)
  }

  /** verify throws unless the address answers. A learned one must show the lineage id, since it may have changed hands. */
  async verify(url: string, mayBeForeign = this.isGiven(url)): Promise<void> {
    const lineage = await fetchLineage(url)
    if (mayBeForeign || (lineage && lineage === this.lineage)) return
    throw new ChatError('offline', `${url} belongs to another cluster.`)
  }

  /** verifyHealth throws unless the address leads to a node of this cluster that accepts clients and is not behind. */
  async verifyHealth(url: string): Promise<void> {
    await request(url, '/api/v1/health?check=leader')
    await this.verify(url, !this.lineage && this.isGiven(url))
  }

  /** refer takes the server reference of reason 0x9C. Its addresses get no more trust than learned ones. */
  refer(reference: string): void {
    const urls = reference.split(' ').filter(url => /^wss?:\/\/.+\/mqtt$/.test(url))
    this.#referred = urls
      .slice(0, mostLearned)
      .map(httpAddressOf)
      .filter(url => mayFollow(this.#home, url))
    if (this.#referred.some(url => !this.isGiven(url) && !this.#learned.includes(url))) this.#learnedAt = -Infinity
  }

  /** use records the address of a new connection. */
  use(url: string): void {
    this.current = this.inUse = url
    this.#referred = []
  }

  /** failed ends the trust in a learned address. */
  failed(url: string): void {
    if (url === withoutSlash(this.current) && url !== this.inUse && !this.isGiven(url)) this.current = this.#home
  }

  /** findOther makes another address that answers the current one, and reports whether there is one. */
  async findOther(mustBeHealthy: boolean): Promise<boolean> {
    const failed = withoutSlash(this.current)
    const others = this.all.filter(url => url !== failed)
    this.failed(failed)
    return new Promise(resolve => {
      let isFound = false
      const tries = others.map(async url => {
        await (mustBeHealthy ? this.verifyHealth(url) : this.verify(url))
        if (!isFound) this.current = url
        isFound = true
        resolve(true)
      })
      void Promise.allSettled(tries).then(() => {
        resolve(false)
      })
    })
  }

  /** moveTo follows a namespace to another cluster. */
  moveTo(url: string): void {
    this.current = url
    this.#given = [url]
    this.isNew = true
    this.#referred = []
    this.#learned = []
    this.#learnedAt = -Infinity
  }

  /** enter records the lineage id of a new connection. */
  enter(lineage: string): void {
    if (lineage === this.lineage) return
    this.lineage = lineage
    this.isNew = true
    this.#learned = []
    this.#learnedAt = -Infinity
    this.name = this.#nameIn(this.#save())
  }

  /** learn asks the current node for the others. A node that is down is not listed, so earlier addresses stay. */
  async learn(): Promise<void> {
    if (!this.lineage || Math.abs(Date.now() - this.#learnedAt) < learningPause) return
    const { lineage, servers = [] } = await request<Listing>(this.current, '/api/v1/connect')
    if (lineage !== this.lineage) return
    this.#learnedAt = Date.now()
    this.isNew = false
    const listed = servers.flatMap(({ ws }) => (typeof ws === 'string' ? httpAddressOf(ws) : []))
    if (listed.length < 2 && this.isGiven(this.current)) return // the only node is the current one, perhaps behind a proxy
    this.#learned = [...new Set([...listed, ...this.#learned])].slice(0, mostLearned)
    this.#save()
  }

  /** forget removes the record of the given address at a logout, unless saved data still depends on it. */
  forget(): void {
    const { first } = this
    if (this.name !== first || this.#store.keys().some(key => key.startsWith(`${first}:`))) return
    const others = Object.entries(this.#records()).filter(([url]) => url !== first)
    if (others.length > 0) this.#store.set(recordsKey, Object.fromEntries(others))
    else this.#store.remove(recordsKey)
  }

  get #home(): string {
    return this.#given[0] ?? this.first
  }

  #records(): Record<string, Remembered> {
    const stored = this.#store.get(recordsKey)
    const entries = Object.entries({ ...this.#saved, ...(isObject(stored) && stored) })
    return Object.fromEntries(entries.filter(([, record]) => isRemembered(record))) as Record<string, Remembered>
  }

  #save(): Record<string, Remembered> {
    const records = this.#records()
    const { lineage } = this
    if (!lineage) return records
    const hasName = Object.values(records).some(({ owner }) => owner === lineage)
    const owner = records[this.first]?.owner ?? (hasName ? undefined : lineage)
    records[this.first] = { lineage, learned: this.#learned, ...(owner && { owner }) }
    this.#store.set(recordsKey, records)
    this.#saved = records
    return records
  }

  /** nameIn prefers an address to the lineage id, so that the data of 0.4.0 stays where it is. */
  #nameIn(records: Record<string, Remembered>): string {
    const { lineage } = this
    if (!lineage) return this.first
    return Object.keys(records).find(url => records[url]?.owner === lineage) ?? lineage
  }
}
