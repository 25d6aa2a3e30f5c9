import type { Item } from '../item.js'
import type { Node } from '../request.js'
import { Store } from '../store.js'
import type { Host } from './host.js'
import { Upload } from './upload.js'
import { BrowserVault, type Keeper } from './vault.js'

/** Uploads has an upload for each item of the outbox that has files. Those of one room run one after the other. */
export class Uploads {
  readonly #byItem = new Map<Item, Upload>()
  readonly #turns = new Map<string, Promise<void>>() // the end of the last upload of each room
  #user = '' // of the uploads
  #sweptPrefix = '' // of the user whose orphans were removed

  constructor(readonly host: Host, readonly node: Node) {}

  /** update starts and stops uploads until they match the outbox. */
  update(): void {
    const { me, outbox } = this.host
    if (outbox.ended) {
      for (const upload of this.#byItem.values()) upload.stop() // their files stay for the next chat
      return
    }
    if (!me.id) return
    const { prefix } = this.host.store('out')
    const user = `${this.host.namespace}/${me.id}`
    for (const [item, upload] of this.#byItem) {
      if (outbox.items.includes(item) && upload.prefix === prefix) continue
      this.#byItem.delete(item)
      const isCarried = !!this.host.options.vault && outbox.items.includes(item) // the app's vault serves each prefix
      const waitsForItsCluster = user === this.#user && upload.prefix !== prefix && upload.isStored
      if (isCarried || waitsForItsCluster) upload.stop()
      else upload.remove()
    }
    this.#user = user
    const vault = this.#userVault()
    for (const item of outbox.items.filter(({ files }) => files)) {
      const upload = this.#byItem.get(item) ?? new Upload(this.host, this.node, vault, item)
      this.#byItem.set(item, upload)
      if (upload.claim()) this.#enqueue(item.room, upload)
    }
  }

  #enqueue(room: string, upload: Upload): void {
    const setRunning = (isRunning: boolean) => { this.host.outbox.setUploading(room, isRunning) }
    if (!this.#turns.has(room)) setRunning(true)
    const turn = (this.#turns.get(room) ?? Promise.resolve()).then(async () => {
      setRunning(true) // the last upload may have ended in its wait for another tab
      await upload.run(setRunning)
      if (this.#turns.get(room) !== turn) return
      this.#turns.delete(room)
      setRunning(false)
    })
    this.#turns.set(room, turn)
  }

  #userVault(): Keeper {
    const { prefix } = this.host.store('out')
    const vault = this.host.options.vault ?? new BrowserVault(prefix)
    // At a new address, the app's vault can have the files of an outbox that only the first connection finds.
    const isOutboxKnown = this.host.lineage !== undefined || this.host.link !== undefined
    if (this.host.options.vault && !isOutboxKnown) return vault
    if (this.#sweptPrefix !== prefix) this.#removeOrphans(vault).catch(() => {}) // the next start tries again
    this.#sweptPrefix = prefix
    return vault
  }

  /** removeOrphans deletes the files whose tab has closed between the end of their message and their removal. */
  async #removeOrphans(vault: Keeper): Promise<void> {
    const store = this.host.store('out')
    const everything = new Store(this.host.options.storage, 'madang:') // The app's vault serves the outboxes of all clusters.
    const isOrphan = (key: string) => store.isMissing(key) && !everything.keys().some(other => other.endsWith(`:out:${key}`))
    for (const key of await vault.keys()) {
      if (isOrphan(key) && !this.host.outbox.ended) await vault.remove(key)
    }
  }
}
