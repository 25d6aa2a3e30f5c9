import { Loader } from '../resource.js'
import { isObject } from '../shape.js'
import type { Privacy, Settings } from '../types/index.js'

const privacyKey = 'madang.privacy'

interface Stored {
  ver: number
  settings: Record<string, unknown>
}

export class UserSettings extends Loader implements Settings {
  #stored: Stored = { ver: 0, settings: {} }
  #privacy: Privacy = { hideReceipts: false, hidePresence: false }

  get values(): Settings['values'] {
    this.use()
    return this.#stored.settings
  }

  get version(): number {
    this.use()
    return this.#stored.ver
  }

  get privacy(): Privacy {
    this.use()
    return this.#privacy
  }

  set(values: Record<string, unknown>, ifVersion?: number): Promise<void> {
    return this.write('settings.set', { settings: values, if_ver: ifVersion })
  }

  async setPrivacy(change: Partial<Privacy>): Promise<void> {
    await this.load()
    const { hideReceipts = this.#privacy.hideReceipts, hidePresence = this.#privacy.hidePresence } = change
    await this.set({ [privacyKey]: { hide_receipts: hideReceipts, hide_presence: hidePresence } })
  }

  /** received takes the version that a packet of me/settings names. */
  received(version: number): void {
    if (version !== this.#stored.ver) this.invalidate()
  }

  protected override clear(): void {
    this.#stored = { ver: 0, settings: {} }
    this.#privacy = { hideReceipts: false, hidePresence: false }
  }

  protected async fetch(): Promise<void> {
    this.#stored = await this.shared.calls.read<Stored>('settings.get')
    const privacy = this.#stored.settings[privacyKey]
    const isOn = (name: string) => isObject(privacy) && privacy[name] === true
    this.#privacy = { hideReceipts: isOn('hide_receipts'), hidePresence: isOn('hide_presence') }
  }
}
