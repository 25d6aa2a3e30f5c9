import type { Where } from '../keeper.js'
import { History } from '../room/history.js'
import type { Page } from '../wire.js'

/** LiveHistory leaves out deleted messages, which would fill the first page after a raid. */
export class LiveHistory extends History {
  protected override ask(where: Where): Promise<Page> {
    return this.read({ ...where, skip_deleted: true })
  }
}
