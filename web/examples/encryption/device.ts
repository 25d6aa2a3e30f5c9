// The keys of one device. Neither this example nor ts-mls is audited, and all keys are only in memory.
import type { TypedChat } from '@madang/chat'
import * as mls from 'ts-mls'

export const suite = await mls.getCiphersuiteImpl(
  mls.getCiphersuiteFromName('MLS_128_DHKEMX25519_AES128GCM_SHA256_Ed25519'),
)

export const encode = (content: mls.MlsMessageContent): string =>
  mls.bytesToBase64(mls.encodeMlsMessage({ ...content, version: 'mls10' }))

export function decode(text: unknown): mls.MLSMessage | undefined {
  if (typeof text !== 'string') return undefined
  return mls.decodeMlsMessage(
    Uint8Array.from(atob(text), letter => letter.charCodeAt(0)),
    0,
  )?.[0]
}

const stock = 10
type Package = Awaited<ReturnType<typeof mls.generateKeyPackage>>
const encodePackage = ({ publicPackage }: Package) =>
  encode({ wireformat: 'mls_key_package', keyPackage: publicPackage })

export class Device {
  readonly #identity = suite.signature.keygen()
  readonly #packages = new Set<Package>()
  #lastResort: Package | undefined

  /** name is the device of the login, so that a logout removes the keys. */
  constructor(
    readonly chat: TypedChat,
    readonly name: string,
  ) {}

  async publish(): Promise<void> {
    await this.chat.call('keys.set', { device: this.name, keys: mls.bytesToBase64((await this.#identity).publicKey) })
    this.#packages.add((this.#lastResort = await this.newPackage()))
    await this.chat.call('keys.upload', { device: this.name, last_resort: encodePackage(this.#lastResort) })
    await this.refill()
  }

  async refill(): Promise<void> {
    const { unused } = await this.chat.call('keys.upload', { device: this.name })
    const added = await Promise.all(Array.from({ length: stock - unused }, () => this.newPackage()))
    for (const one of added) this.#packages.add(one)
    await this.chat.call('keys.upload', { device: this.name, packages: added.map(encodePackage) })
  }

  async newPackage(): Promise<Package> {
    const identity = new TextEncoder().encode(`${this.chat.me.id}/${this.name}`)
    return mls.generateKeyPackageWithKey(
      { credentialType: 'basic', identity },
      mls.defaultCapabilities(),
      mls.defaultLifetime,
      [],
      await this.#identity,
      suite,
    )
  }

  /** join returns undefined if the welcome is for other devices. */
  async join(welcome: mls.Welcome): Promise<mls.ClientState | undefined> {
    for (const one of this.#packages) {
      const state = await mls
        .joinGroup(welcome, one.publicPackage, one.privatePackage, mls.emptyPskIndex, suite)
        .catch(() => undefined)
      if (!state) continue
      if (one !== this.#lastResort) this.#packages.delete(one)
      return state
    }
    return undefined
  }
}
