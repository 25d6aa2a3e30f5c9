import type { Hub } from '../hub.js'
import { personOf } from '../people.js'
import type { Notice, ProfileChange } from '../types/index.js'
import type { Notified, Profile } from '../wire.js'
import { BroadcastList } from './broadcasts.js'
import { BlockList, ContactList } from './contacts.js'
import { DeviceList } from './devices.js'
import { InboxList, isNotice, noticeOf } from './inbox.js'
import { InvitationList } from './invitations.js'
import { Persons } from './persons.js'
import { NamespaceRules } from './rules.js'
import { UserSettings } from './settings.js'

/** AccountOwner is the chat that has the account. */
export interface AccountOwner {
  /** device returns the device of the login, or else the client id. */
  device(): string | undefined
  noticed(notice: Notice): void
}

/** Account has the resources of the user that belong to no room. None loads before the app uses it. */
export class Account {
  readonly blocks: BlockList
  readonly broadcasts: BroadcastList
  readonly contacts: ContactList
  readonly devices: DeviceList
  readonly inbox: InboxList
  readonly invitations: InvitationList
  readonly persons: Persons
  readonly rules: NamespaceRules
  readonly settings: UserSettings
  #noticed: number | undefined // seq of the newest notice

  constructor(readonly hub: Hub, readonly owner: AccountOwner) {
    this.blocks = new BlockList(hub)
    this.broadcasts = new BroadcastList(hub)
    this.contacts = new ContactList(hub)
    this.devices = new DeviceList(hub.resources, () => owner.device())
    this.inbox = new InboxList(hub)
    this.invitations = new InvitationList(hub)
    this.persons = new Persons(hub)
    this.rules = new NamespaceRules(hub.resources)
    this.settings = new UserSettings(hub.resources)
  }

  async setProfile({ name, avatar, attributes, password, oldPassword }: ProfileChange): Promise<void> {
    const { calls, people } = this.hub
    const { user } = await calls.read<{ user: string }>('whoami') // the app may call this before the login
    const changed = avatar === undefined ? attributes : { ...attributes, avatar }
    people.learn(personOf(await calls.call<Profile>('user.set', { user, name, attributes: changed, password, old_password: oldPassword })))
    this.persons.invalidate(user)
  }

  /** reset drops the position in the inbox when the user changes. */
  reset(): void {
    this.#noticed = undefined
  }

  /** catchUp loads the notices up to the head of the inbox that came without a connection. */
  async catchUp(head: number): Promise<void> {
    if (head > (this.#noticed ?? head)) {
      const { entries } = await this.hub.calls.call<{ entries: Notified[] }>('inbox', { after: this.#noticed, limit: 1000 })
      for (const entry of entries) this.received(entry)
    }
    this.#noticed ??= head
  }

  received(entry: Notified): void {
    if (entry.seq <= (this.#noticed ?? 0)) return
    this.#noticed = entry.seq
    this.inbox.invalidate()
    if (entry.type === 'contact') {
      this.contacts.invalidate()
      this.blocks.invalidate()
    } else if (entry.type !== 'mentioned') {
      this.invitations.invalidate()
    }
    if (isNotice(entry)) this.owner.noticed(noticeOf(entry, this.hub.people))
  }
}
