import type { Hub } from '../hub.js'
import type { Path } from '../link.js'

export const smallRoom = 100 // members; larger rooms have no receipts

const callsOfParent = /^(room\.(invite|join|leave)|mod\.(kick|role|audit|(un)?(ban|mute)))$/
const listsOfUsers = /^(members|mod\.(bans|mutes))$/

/** Channel makes the calls and publishes of one room. */
export class Channel {
  /** Set while the id is not final: that of a direct room contains the user's own. */
  named: Promise<void> | undefined

  /** The room whose members this one has. It gets the calls that change them. */
  parent: string | undefined

  /** listsUsers is called before each read of the members, the bans or the mutes. */
  constructor(public id: string, readonly hub: Hub, readonly listsUsers?: () => void) {}

  async call<T>(method: string, params?: object): Promise<T> {
    if (this.named) await this.named
    return this.hub.calls.call(method, { room: this.#roomFor(method), ...params })
  }

  /** read is for calls that change nothing. It repeats them after a lost connection. */
  async read<T>(method: string, params?: object): Promise<T> {
    if (this.named) await this.named
    if (listsOfUsers.test(method)) this.listsUsers?.()
    return this.hub.calls.read(method, { room: this.#roomFor(method), ...params })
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

  #roomFor(method: string): string {
    return this.parent && callsOfParent.test(method) ? this.parent : this.id
  }
}
