import type { Calls } from '../calls.js'
import type { People } from '../people.js'
import { hasCode } from '../problem.js'
import { fromJSON } from '../shape.js'
import type { Value } from '../types/index.js'
import type { StateValue } from '../wire.js'

/** Values has the state keys and the live values of a room. */
export class Values {
  readonly state = new Map<string, Value>()
  readonly live = new Map<string, Value>()
  #unconfirmed = new Set<string>() // keys that may have been deleted while there was no connection

  constructor(readonly people: People) {}

  stateChanged({ key, ver, ts, from, data, deleted }: StateValue): void {
    this.#unconfirmed.delete(key)
    if ((this.state.get(key)?.version ?? 0) > ver) return
    if (deleted) this.state.delete(key)
    else this.state.set(key, { data, from: this.people.of(from), at: ts, version: ver })
  }

  liveChanged(name: string, user: string, payload: string): void {
    const key = `${name}/${user}`
    if (payload) this.live.set(key, { data: parsed(payload), from: this.people.of({ user }), at: Date.now() })
    else this.live.delete(key)
  }

  /** lost removes the live values, since their ends are not repeated. A new subscription gets those that are still true. */
  lost(): void {
    this.live.clear()
    this.#unconfirmed = new Set(this.state.keys())
  }

  /** confirm asks for the keys that a new subscription did not get. */
  async confirm(room: string, calls: Calls): Promise<void> {
    for (const key of this.#unconfirmed) { // skips the keys whose values come in the meantime
      try {
        this.stateChanged(await calls.call<StateValue>('state.get', { room, key }))
      } catch (error) {
        if (hasCode(error, 'not_found')) this.state.delete(key)
      }
    }
  }
}

/** parsed returns what a JSON payload means. Live values can be any text. */
function parsed(payload: string): unknown {
  const value = fromJSON(payload)
  return value === undefined ? payload : value
}
