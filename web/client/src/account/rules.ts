import { Loader } from '../resource.js'
import type { Rules, RuleValues } from '../types/index.js'

const defaults: RuleValues = {
  createRooms: 'all',
  invite: 'operators',
  writeToStrangers: 'all',
  acceptInvitations: false,
  findUsers: 'all',
  forbiddenWords: [],
  forbiddenLinks: [],
  onForbidden: 'refuse',
  editWindow: 0,
}

/** keyOf returns the broker's name of a rule. */
function keyOf(name: string): string {
  return name.replace(/[A-Z]/g, letter => `_${letter.toLowerCase()}`)
}

export class NamespaceRules extends Loader implements Rules {
  #values = defaults
  #isAdmin = false
  #backendOnly = false

  get values(): RuleValues {
    this.use()
    return this.#values
  }

  get isAdmin(): boolean {
    this.use()
    return this.#isAdmin
  }

  get backendOnly(): boolean {
    this.use()
    return this.#backendOnly
  }

  async set(change: Partial<RuleValues>): Promise<void> {
    await this.write('namespace.set', Object.fromEntries(Object.entries(change).map(([name, value]) => [keyOf(name), value])))
  }

  protected async fetch(): Promise<void> {
    const answer = await this.shared.calls.read<Record<string, unknown>>('namespace.get')
    const given = Object.keys(defaults).filter(name => answer[keyOf(name)] !== undefined)
    this.#values = { ...defaults, ...Object.fromEntries(given.map(name => [name, answer[keyOf(name)]])) }
    this.#isAdmin = answer['admin'] === true
    this.#backendOnly = answer['backend_only'] === true
  }
}
