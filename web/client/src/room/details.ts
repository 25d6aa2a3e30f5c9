import { Loader } from '../resource.js'
import { Alarm } from '../time.js'
import type { RoomInfo } from '../wire.js'
import type { Channel } from './channel.js'

/** Details has what only room.get says about a room. It loads when an open room is asked for such a field. */
export class Details extends Loader {
  #info: RoomInfo | undefined
  #unwatch: (() => void) | undefined
  readonly #muteEnd = new Alarm(() => { this.invalidate() }) // No packet reports the end of a mute.

  constructor(readonly channel: Channel, readonly loaded: () => void) {
    super(channel.hub.resources)
  }

  /** watch returns what is known, and keeps it current until stop. */
  watch(): RoomInfo | undefined {
    this.#unwatch ??= this.on('change', this.loaded)
    return this.#info
  }

  stop(): void {
    this.#unwatch?.()
    this.#unwatch = undefined
    this.invalidate()
  }

  protected async fetch(): Promise<void> {
    this.#info = await this.channel.read<RoomInfo>('room.get')
    this.#muteEnd.set(this.channel.hub.clock.untilPassed(this.#info.muted_until ?? Infinity))
  }
}
