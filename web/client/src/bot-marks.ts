import { repeat, type Calls } from './calls.js'
import type { Listed } from './wire.js'

const started = 'madang.bot' // The Python SDK uses the same setting.

/**
 * BotMarks keeps the positions of a bot without a storage on the broker, as its read marks. A private setting of the
 * user says that the marks are positions, because a user who has never been a bot has read nothing.
 */
export class BotMarks {
  constructor(private readonly calls: Calls) {}

  /** begin reports whether this is the user's first run as a bot. If so, the positions become the heads of the rooms. */
  async begin(rooms: readonly Listed[]): Promise<boolean> {
    const stored = await this.#call<{ settings: Record<string, unknown> }>('settings.get')
    if (stored?.settings[started]) return false
    void this.#markAll(rooms)
    return true
  }

  async set(room: string, seq: number): Promise<void> {
    await this.#call('read', { room, seq })
  }

  /** hasMoved reports whether the user has a position in a room, and not only the mark that came with joining. */
  async hasMoved(room: string, me: string): Promise<boolean> {
    const page = await this.#call<{ members: { user: string; since: number; read?: number }[] }>('members', { room })
    return !!page?.members.some(({ user, since, read = 0 }) => user === me && read > since)
  }

  async #markAll(rooms: readonly Listed[]): Promise<void> {
    const { userChanges } = this.calls
    for (const { room, head, read = head } of rooms) {
      if (read < head && userChanges === this.calls.userChanges) await this.set(room, head)
    }
    if (userChanges === this.calls.userChanges) await this.#call('settings.set', { settings: { [started]: true } })
  }

  /** call returns nothing after a final refusal, as when the bot has left the room or its chat has ended. */
  #call<T>(method: string, params?: object): Promise<T | undefined> {
    const { userChanges } = this.calls
    return repeat(() => {
      this.calls.checkUser(userChanges)
      return this.calls.read<T>(method, params)
    }).catch(() => undefined)
  }
}
