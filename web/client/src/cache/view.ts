import type { SavedView, View } from '../keeper.js'
import { asError, isTemporary } from '../problem.js'
import { pause } from '../time.js'
import type { Problem } from '../types/index.js'
import type { Page } from '../wire.js'
import type { SavedRow } from './range.js'

const pageSize = 50
const mostPerPage = 1000
const attempts = 30 // of a first page that the broker refuses for the moment

export interface ViewSource {
  /** rows returns all saved rows of the view. */
  rows(): readonly SavedRow[]
  hasUnsaved(): boolean
  changed(): void
  report(problem: Problem): void
}

/** RangeView shows the newest saved rows of a view, and a further page at each request. */
export class RangeView implements SavedView {
  #from: number

  constructor(readonly view: View, readonly source: ViewSource) {
    this.#from = source.rows().slice(-pageSize)[0]?.entry.seq ?? 0
  }

  get rows(): readonly SavedRow[] {
    return this.source.rows().filter(({ entry }) => entry.seq >= this.#from)
  }

  get hasOlder(): boolean {
    return this.#hidden.length > 0 || this.source.hasUnsaved()
  }

  async page(): Promise<Page> {
    const from = this.#from
    const { length } = this.rows
    const page = await this.view.page(length > pageSize ? { limit: Math.min(length + pageSize, mostPerPage) } : {})
    return from === this.#from ? page : this.page() // the reader has gone further back while the call waited
  }

  showOlder(): boolean {
    const [first] = this.#hidden.slice(-pageSize)
    if (!first) return false
    this.#from = first.entry.seq
    this.source.changed()
    return true
  }

  loadBehind(load: () => Promise<void>, fail: () => void, left = attempts): void {
    load().catch(async (thrown: unknown) => {
      const error = asError(thrown)
      if (isTemporary(error) && left > 1) {
        await pause((error.retryAfter ?? 2) * 1000)
        this.loadBehind(load, fail, left - 1)
      } else if (!['closed', 'unauthenticated'].includes(error.code)) { // the end of the chat is no fault of the view
        fail()
        this.source.report(error)
      }
    })
  }

  get #hidden(): SavedRow[] {
    return this.source.rows().filter(({ entry }) => entry.seq < this.#from)
  }
}
