import type { Where } from '../keeper.js'
import { hasCode } from '../problem.js'
import { History } from '../room/history.js'
import type { Page } from '../wire.js'

/** LiveHistory leaves out deleted messages, which would fill the first page after a raid. */
export class LiveHistory extends History {
  #isOlderNode = false

  protected override async ask(where: Where): Promise<Page> {
    if (this.#isOlderNode) return this.read(where)
    try {
      return await this.read({ ...where, skip_deleted: true })
    } catch (error) {
      if (!hasCode(error, 'bad_payload')) throw error
      this.#isOlderNode = true
      return this.read(where)
    }
  }
}
