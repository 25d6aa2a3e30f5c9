import type { Hub } from '../hub.js'
import { PagedList, pagerOf } from '../pages.js'
import type { Blocks, Contact, Contacts, User } from '../types/index.js'
import type { From, ListedContact } from '../wire.js'

const params = { limit: 1000 }

export class ContactList extends PagedList<ListedContact, Contact> implements Contacts {
  constructor({ resources, calls, people }: Hub) {
    const pager = people.learning(pagerOf<ListedContact>(calls, { method: 'contacts.list', params, items: 'contacts' }))
    super(resources, pager, contact => ({ user: people.of(contact), status: contact.status, since: contact.ts }), Infinity)
  }

  add(user: string): Promise<void> {
    return this.write('contacts.add', { user })
  }

  remove(user: string): Promise<void> {
    return this.write('contacts.remove', { user })
  }
}

export class BlockList extends PagedList<From, User> implements Blocks {
  constructor({ resources, calls, people }: Hub) {
    super(resources, people.learning(pagerOf<From>(calls, { method: 'blocks.list', params, items: 'blocks' })), people.of, Infinity)
  }

  add(user: string): Promise<void> {
    return this.write('blocks.add', { user })
  }

  remove(user: string): Promise<void> {
    return this.write('blocks.remove', { user })
  }
}
