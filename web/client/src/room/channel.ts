import type { Hub } from '../hub.js'
import type { Path } from '../link.js'

export const smallRoom = 100 // members; larger rooms have no receipts

/** Channel makes the calls and publishes of one room. */
export class Channel {
  /** Set while the id is not final: that of a direct room contains the user's own. */
  named: Promise<void> | undefined

  constructor(public id: string, readonly hub: Hub) {}

  async call<T>(method: string, params?: object): Promise<T> {
    if (this.named) await this.named
    return this.hub.calls.call(method, { room: this.id, ...params })
  }

  /** read is for calls that change nothing. It repeats them after a lost connection. */
  async read<T>(method: string, params?: object): Promise<T> {
    if (this.named) await this.named
    return this.hub.calls.read(method, { room: this.id, ...params })
  }

  /** publish does nothing without a connection, and returns false. MQTT.js would send the value late. */
  publish(below: Path, value: unknown): boolean {
    const { link, me } = this.hub
    if (!link || !me.id) return false
    const payload = value === undefined ? '' : JSON.stringify(value)
    return link.publish(['rooms', this.id, ...below], payload, 0, problem => {
      if (problem && problem.code !== 'offline' && below[1] !== 'typing') this.hub.report(problem)
    })
  }
}
