// Which room is open, and which message in it is wanted.
import type { LinkTo } from '@madang/chat/element'
import { computed, signal } from '@preact/signals'
import type { Target } from './feed'

export class Route {
  readonly onlyRoom = signal('') // if set, the app shows this room and has no list
  readonly target = signal<Target | null>(null) // set by search results, pins and quotes
  readonly hostLinks = signal<LinkTo | undefined>(undefined) // the addresses of the embedding app
  protected readonly chosen = signal('')
  readonly openRoom = computed(() => this.onlyRoom.value || this.chosen.value)

  // page is the address of the chat page, for links that are opened in another tab. An app's users may have no such page.
  constructor(private readonly page: string | undefined) {}

  get hasLinks(): boolean { return this.page !== undefined || this.hostLinks.value !== undefined }

  linkTo(room: string): string {
    return this.hostLinks.value?.({ room }) ?? (this.page === undefined ? '' : `${this.page}#${encodeURIComponent(room)}`)
  }

  // linkToMessage returns an absolute address, which a user can pass on.
  linkToMessage(room: string, seq: number): string {
    return new URL(this.hostLinks.value?.({ room, seq }) ?? `${this.linkTo(room)}/${seq}`, location.href).href
  }

  canOpen(room: string): boolean { return !this.onlyRoom.value || this.onlyRoom.value === room }

  // go opens a room, or the list for an empty id.
  go(room: string): void { this.chosen.value = room }

  goToMessage(room: string, seq: number): void {
    this.target.value = { room, seq }
    this.go(room)
  }

  // closeOnBack lets the browser's back button close a panel or a dialog, until the returned function is called. Only a whole page has it.
  closeOnBack?(close: () => void): () => void
}

// HashRoute keeps the open room in the address after #, so that links, reloads and the browser's back button work.
export class HashRoute extends Route {
  private layers: (() => void)[] = [] // close the open panel and dialogs; the last one lies on top
  private entry = currentEntry()

  constructor() {
    super('')
    const follow = () => {
      const [, start = '', seq] = /^(#[^/]+)\/(\d{1,15})$/.exec(location.hash) ?? []
      if (seq) history.replaceState(history.state, '', start) // a reload stays in the room, and does not jump again
      const room = roomInAddress()
      if (seq) this.target.value = { room, seq: Number(seq) }
      this.chosen.value = room
    }
    window.addEventListener('hashchange', follow)
    window.addEventListener('popstate', () => { this.leaveEntry() })
    follow()
  }

  override go(room: string): void { location.hash = this.linkTo(room) }

  // Each layer gets an entry in the history, with the address of its room. Later layers of the same depth reuse it.
  override closeOnBack(close: () => void): () => void {
    this.layers.push(close)
    if (currentEntry().depth < this.layers.length) history.pushState(this.layers.length, '')
    this.entry = currentEntry()
    return () => { this.layers = this.layers.filter(other => other !== close) }
  }

  // An entry outlives its layer, since history.back() could overtake the user's next step. So Back then goes one entry further.
  private leaveEntry(): void {
    const left = this.entry
    const { address, depth } = this.entry = currentEntry()
    if (address !== left.address || depth >= left.depth) return
    const closed = this.layers.splice(depth)
    for (const close of closed) close()
    if (closed.length === 0) history.back()
  }
}

const currentEntry = () => ({ address: location.href, depth: Number(history.state) || 0 })

function roomInAddress(): string {
  const typed = location.hash.slice(1)
  try {
    return decodeURIComponent(typed)
  } catch {
    return typed // it has a % that begins no escape
  }
}
