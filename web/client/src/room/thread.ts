import { hasCode } from '../problem.js'
import type { Draft, Message, TextDraft, Thread } from '../types/index.js'
import type { ThreadMark } from '../wire.js'
import { ChatFeed, type FeedOwner } from './feed.js'
import { ThreadHistory } from './history.js'
import { rowOf, type Row } from './row.js'
import { draftOf, type Sender } from './sender.js'

export interface ThreadOwner extends FeedOwner {
  readonly sender: Sender
  threadMarked(mark: ThreadMark): void
}

/** ChatThread is the view of the answers to one message. */
export class ChatThread extends ChatFeed implements Thread {
  #read = 0 // the mark that this device has set; the broker may not have it yet

  constructor(protected override readonly owner: ThreadOwner, readonly seq: number) {
    super(owner, new ThreadHistory(owner.channel, seq))
  }

  get root(): Message | undefined {
    const { root } = this.log
    return root && this.isVisible(root) ? this.shown.message(root, this.items, this.owner.scene) : undefined
  }

  get unread(): number {
    const answers = this.log.root?.answers
    return answers && this.#read < answers.last.seq ? answers.unread ?? 0 : 0
  }

  get readUntil(): number {
    return Math.max(this.#read, this.log.root?.answers?.read ?? 0)
  }

  send(message: string | Draft | TextDraft): Message {
    return this.owner.sender.send({ ...draftOf(message), thread: this.seq })
  }

  async post(message: string | Draft | TextDraft): Promise<Message> {
    return this.owner.sender.post({ ...draftOf(message), thread: this.seq })
  }

  markRead(seq = Math.max(this.log.root?.answers?.last.seq ?? 0, this.log.rows.at(-1)?.entry.seq ?? 0)): void {
    if (!Number.isSafeInteger(seq) || seq <= this.readUntil) return
    this.#read = seq
    this.changed()
    void this.#sendMark(seq)
  }

  override reset(): () => void {
    this.#read = 0
    return super.reset()
  }

  /** isVisible leaves out deleted answers, as the broker's pages do. */
  protected override isVisible(row: Row): boolean {
    return super.isVisible(row) && (!row.deleted || row === this.log.root)
  }

  protected override async loadFirst(around: number | undefined): Promise<void> {
    await super.loadFirst(around) // first, because the log skips all entries up to the head of this page
    await this.load(() => this.history.one(this.seq), ({ messages: [entry], head }) => {
      this.log.root = entry && rowOf(entry, head)
    })
  }

  async #sendMark(seq: number): Promise<void> {
    const { channel } = this.owner
    try {
      // A repeat after a lost connection is harmless, because marks only move forward.
      this.owner.threadMarked(await channel.read<ThreadMark>('threads.read', { thread: this.seq, seq }))
    } catch (error) {
      const hasNoMarks = hasCode(error, 'not_member', 'guest_read_only') // a visitor
      if (!hasNoMarks && this.#read === seq) this.#read = 0 // the next markRead tries again
    }
  }
}
