// The room "desk" as one operator sees it: tickets, duty, settings and records, and the changes to them.
import type { Chat, Message, Room, User } from '@madang/chat'
import { batch, computed, signal } from '@preact/signals'
import { deskRoom, jobUser, talkPrefix, ticketPrefix, visitorPrefix, type Canned as CannedList, type Duty, type Settings, type Ticket } from '../wire'

export type Canned = CannedList[number]

const mostTries = 10

export const conversationOf = (room: string): string => room.startsWith(talkPrefix) ? room.slice(talkPrefix.length) : ''
export const isVisitor = (user: string): boolean => user.startsWith(visitorPrefix)
export const hasCode = (error: unknown, code: string): boolean => (error as { code?: unknown } | null)?.code === code

export const fieldsOf = (value: unknown): Record<string, unknown> => typeof value === 'object' && value ? { ...value } : {}
export const textIn = (value: unknown, field: string): string => {
  const text = fieldsOf(value)[field]
  return typeof text === 'string' ? text : ''
}

// isFree reports whether an operator may claim a conversation without taking it from a colleague.
export const isFree = (ticket: Ticket | undefined): boolean => ticket?.status === 'waiting' || ticket?.status === 'bot'
export const isActive = (ticket: Ticket | undefined): ticket is Ticket => isFree(ticket) || ticket?.status === 'open'

const isCanned = (value: unknown): value is Canned => textIn(value, 'key') !== '' && textIn(value, 'text') !== ''

export class Desk {
  readonly room: Room
  readonly me: string
  readonly isLoaded = signal(false)
  readonly problem = signal<unknown>(undefined)
  readonly messages = signal<readonly Message[]>([]) // the newest notes and records
  readonly members = signal<readonly User[]>([])
  readonly erased = signal<ReadonlyMap<string, number>>(new Map()) // by id, the newest seq of the desk when this page erased it
  private readonly state = signal<ReadonlyMap<string, unknown>>(new Map())

  readonly tickets = computed<Record<string, Ticket>>(() => Object.fromEntries(
    [...this.state.value]
      .filter(([key, data]) => key.startsWith(ticketPrefix) && textIn(data, 'status'))
      .map(([key, data]) => [key.slice(ticketPrefix.length), data as Ticket]),
  ))

  // active has the conversations that are not closed, oldest first.
  readonly active = computed(() => Object.entries(this.tickets.value)
    .filter(([, ticket]) => isActive(ticket))
    .sort(([a, first], [b, second]) => (first.queued ?? Infinity) - (second.queued ?? Infinity) || a.localeCompare(b)))

  readonly waiting = computed(() => this.active.value.filter(([, { status }]) => status === 'waiting'))
  readonly mine = computed(() => this.active.value.filter(([, ticket]) => this.isMine(ticket)))
  readonly duty = computed(() => fieldsOf(this.state.value.get('duty')) as Duty)
  readonly settings = computed(() => fieldsOf(this.state.value.get('settings')) as Settings)
  readonly canned = computed(() => [this.state.value.get('canned')].flat().filter(isCanned))

  constructor(readonly chat: Chat) {
    this.room = chat.room(deskRoom)
    this.me = chat.me.id
  }

  // follow keeps the signals current. It returns a function that stops.
  follow(): () => void {
    const { room, room: { memberList } } = this
    const read = () => {
      batch(() => {
        const old = this.state.peek()
        const isSame = old.size === room.state.size && [...room.state].every(([key, { data }]) => old.get(key) === data)
        if (!isSame) this.state.value = new Map([...room.state].map(([key, { data }]) => [key, data]))
        this.messages.value = room.messages
      })
    }
    const readMembers = () => {
      this.members.value = memberList.items.map(({ user }) => user).filter(({ id }) => id !== jobUser)
      if (memberList.hasMore && memberList.status === 'ready') memberList.more().catch(() => undefined) // a reconnect loads them again
    }
    const { opened, release } = room.hold()
    opened.then(() => {
      read()
      this.isLoaded.value = true
    }, (error: unknown) => { this.problem.value = error })
    const stops = [release, room.on('change', read), memberList.on('change', readMembers)]
    readMembers()
    return () => { for (const stop of stops) stop() }
  }

  isMine(ticket: Ticket | undefined): boolean { return ticket?.status === 'open' && ticket.operator === this.me }
  isOnDuty(user: string): boolean { return Object.hasOwn(this.duty.value, user) && Boolean(this.duty.value[user]) }
  nameOf(user: string | undefined): string { return this.members.value.find(({ id }) => id === user)?.name ?? user ?? '' }

  async setDuty(isOn: boolean, user = this.me): Promise<void> {
    await this.update('duty', old => {
      const others = Object.entries(fieldsOf(old)).filter(([id]) => id !== user)
      return Object.fromEntries(isOn ? [...others, [user, true]] : others)
    })
  }

  // claimNext claims the oldest waiting conversation that no other operator gets first. It returns its id, if there is one.
  async claimNext(): Promise<string | undefined> {
    const tried = new Set<string>()
    for (;;) {
      const [id] = this.waiting.value.find(([id]) => !tried.has(id)) ?? []
      if (id === undefined || await this.claim(id, ticket => ticket?.status === 'waiting')) return id
      tried.add(id)
    }
  }

  // claim makes the user the operator if the ticket is as expected. It puts them on duty, or the job would undo the claim.
  async claim(id: string, isExpected: (ticket: Ticket | undefined) => boolean): Promise<boolean> {
    if (!this.isOnDuty(this.me)) await this.setDuty(true)
    return this.changeTicket(id, isExpected, { status: 'open', operator: this.me })
  }

  // changeTicket returns false and changes nothing if the ticket is not as expected.
  changeTicket(id: string, isExpected: (ticket: Ticket | undefined) => boolean, change: { [K in keyof Ticket]?: Ticket[K] | undefined }): Promise<boolean> {
    return this.update(ticketPrefix + id, old => isExpected(old as Ticket | undefined) ? { ...fieldsOf(old), ...change } : undefined)
  }

  async erase(id: string): Promise<void> {
    await this.changeTicket(id, () => true, { status: 'erase' })
    this.erased.value = new Map(this.erased.value).set(id, this.room.messages.findLast(({ seq }) => seq)?.seq ?? 0)
  }

  // changeCanned replaces the canned answers with the given keys by one new answer, or by none.
  async changeCanned(keys: string[], ...added: Canned[]): Promise<void> {
    await this.update('canned', old => (
      [...[old].flat().filter(isCanned).filter(({ key }) => !keys.includes(key)), ...added].sort((a, b) => a.key.localeCompare(b.key))
    ))
  }

  async changeSettings(change: { [K in keyof Settings]?: Settings[K] | undefined }): Promise<void> {
    await this.update('settings', old => ({ ...fieldsOf(old), ...change }))
  }

  // update writes a state key with if_ver, and starts again after a conflict. It returns false if change returns undefined.
  private async update(key: string, change: (old: unknown) => unknown): Promise<boolean> {
    let old: { data?: unknown; version?: number } | undefined = this.room.state.get(key)
    for (let tries = 1; ; tries++) {
      const data = change(old?.data)
      if (data === undefined) return false
      try {
        await this.room.setState(key, data, old?.version ?? 0)
        return true
      } catch (error) {
        if (!hasCode(error, 'conflict') || tries === mostTries) throw error
      }
      await new Promise(resolve => setTimeout(resolve, 20 * (tries - 1) ** 2)) // this node may not have the newer value yet
      old = await this.readState(key)
    }
  }

  private async readState(key: string): Promise<{ data: unknown; version: number } | undefined> {
    try {
      const { data, ver } = await this.chat.call<{ data: unknown; ver: number }>('state.get', { room: deskRoom, key })
      return { data, version: ver }
    } catch (error) {
      if (hasCode(error, 'not_found')) return undefined
      throw error
    }
  }
}
