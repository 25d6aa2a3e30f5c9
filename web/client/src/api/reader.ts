import { People } from '../people.js'
import { foundMessage } from '../room/messages.js'
import type { Chat, Message } from '../types/index.js'
import type { Entry } from '../wire.js'

/** createMessageReader returns a function that turns an entry of history into a Message. It loads no profiles. */
export function createMessageReader(chat: Chat): (entry: Entry) => Message {
  const people = new People(
    () => Promise.resolve({ users: [] }),
    () => undefined,
  )
  return entry => foundMessage(entry, { me: chat.me, people })
}
