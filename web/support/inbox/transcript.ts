// The messages of one conversation. Its operator follows the room. Other operators may not subscribe, and read it through calls.
import type { Chat, Feed, Hold, Message, Room } from '@madang/chat'
import { createMessageReader, Emitter, type Entry, type Page } from '@madang/chat/api'

const pageSize = 100

// Reader is a view of a room that loads only when it is asked to.
class Reader extends Emitter {
  messages: readonly Message[] = []
  hasOlder = false
  hasNewer = false
  places = 0 // It counts the feeds whose reader has scrolled up.
  private readonly messageOf: (entry: Entry) => Message
  private turn: Promise<unknown> = Promise.resolve()

  constructor(private readonly chat: Chat, private readonly room: string) {
    super()
    this.messageOf = createMessageReader(chat)
  }

  // open loads the newest page. It keeps the older messages if no gap lies between them and the page.
  // After a gap, a refresh leaves the messages in place for a reader who has scrolled up.
  open(isRefresh = false): Promise<void> {
    return this.load(() => ({}), (page, more) => {
      const start = more ? this.messages.findIndex(({ seq }) => seq === page[0]?.seq) : -1
      this.hasNewer = isRefresh && more && start < 0 && this.places > 0
      if (this.hasNewer) return
      this.messages = [...this.messages.slice(0, Math.max(start, 0)), ...page]
      if (start < 0) this.hasOlder = more
    })
  }

  older(): Promise<void> {
    return this.load(() => ({ before: this.messages[0]?.seq }), (page, more) => {
      this.messages = [...page, ...this.messages]
      this.hasOlder = more
    })
  }

  newer(): Promise<void> {
    return this.load(() => ({ after: this.messages.at(-1)?.seq }), (page, more) => {
      this.messages = [...this.messages, ...page]
      this.hasNewer = more
    })
  }

  private load(where: () => object, put: (page: Message[], more: boolean) => void): Promise<void> {
    const loaded = this.turn.then(async () => {
      const { messages, more } = await this.chat.call<Page>('history', { room: this.room, limit: pageSize, ...where() })
      put(messages.map(this.messageOf), more)
      this.changed()
    })
    this.turn = loaded.catch(() => undefined) // the caller handles the error
    return loaded
  }
}

// Transcript changes between the two ways of reading without an empty screen in between. It leaves out the events of the room.
export class Transcript extends Emitter implements Feed {
  isLoaded = false
  problem: unknown
  private readonly reader: Reader
  private source: Reader | Feed
  private cached: { from: readonly Message[]; shown: readonly Message[] } | undefined
  private forms = new WeakMap<Message, Message>()
  private present = (message: Message) => message

  constructor(chat: Chat, private readonly room: Room) {
    super()
    this.source = this.reader = new Reader(chat, room.id)
    this.reader.on('change', () => { this.changed() })
  }

  // stored has the messages as they were written.
  get stored(): readonly Message[] { return this.source.messages }
  get hasOlder(): boolean { return this.source.hasOlder }
  get hasNewer(): boolean { return this.source.hasNewer }

  get messages(): readonly Message[] {
    const from = this.stored
    if (this.cached?.from !== from) this.cached = { from, shown: from.filter(({ event }) => !event).map(message => this.formOf(message)) }
    return this.cached.shown
  }

  // presentWith sets the function that gives each message the form in which the feed shows it.
  presentWith(present: (message: Message) => Message): void {
    this.present = present
    this.forms = new WeakMap()
    this.cached = undefined
    this.changed()
  }

  // read loads the newest messages through a call.
  read(): void { this.report(this.reader.open(true)) }

  // hold follows the room until the release. The user must be a member.
  hold(): Hold {
    const { timeline } = this.room
    const { opened, release } = timeline.hold()
    const stop = timeline.on('change', () => { this.changed() })
    let isHeld = true
    this.report(opened.then(() => { if (isHeld) this.source = timeline }))
    const leave = () => {
      isHeld = false
      if (this.source === timeline) this.reader.messages = timeline.messages.filter(({ seq }) => seq !== undefined)
      this.source = this.reader
      stop()
      release()
    }
    return { opened, release: leave }
  }

  keepPlace(seq: number): () => void {
    const release = this.room.timeline.keepPlace(seq)
    this.reader.places++
    return () => {
      this.reader.places--
      release()
    }
  }

  open(): Promise<void> { return this.source.open() }
  older(): Promise<void> { return this.source.older() }
  newer(): Promise<void> { return this.source.newer() }
  close(): void { this.source = this.reader }

  private formOf(message: Message): Message {
    const form = this.forms.get(message) ?? this.present(message)
    this.forms.set(message, form)
    return form
  }

  private report(load: Promise<void>): void {
    load.then(() => {
      this.isLoaded = true
      this.problem = undefined
    }, (error: unknown) => { this.problem = error }).finally(() => { this.changed() })
  }
}
