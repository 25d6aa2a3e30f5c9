// An app that shows the room fruit, and saves through the entry /expo.

import { url, type Disk } from './system'
import type { Chat } from '@madang/chat'
import { render } from '@testing-library/react-native'
import { Madang, RoomView, useChat, useFeed, useSession, type Session } from '../../src'
import { expoPhone } from '../../src/expo'
import type { Node } from '../network'
import { mockPhone } from '../phone'

/** Golden is web/test/golden/fixtures.mjs. */
interface Golden {
  releases: string[]
  startLasting(options: object): Promise<Node>
  writeFixture(name: string, node: Node, device: Disk): Promise<void>
  openFixture(release: string, name: string, options: object): Promise<{ node: Node; device: Disk; savedAt: number }>
  storedMessages(node: Node, token: string, room: string): Promise<string[]>
}

export const { golden } = (globalThis as unknown as { outside: { golden: Golden } }).outside
export const nodeOptions = { dev: false, set: ['auth.register=open', 'limits.register_rate=0'] }
export const password = 'correct horse'

export function startApp() {
  const { databases, secrets, pictures } = expoPhone({ url, model: 'Mock' })
  const phone = mockPhone({ url, databases, secrets, pictures })
  const app = { phone } as { phone: typeof phone; session: Session; chat: Chat }
  function Room() {
    app.chat = useChat()
    // Without a layout, the list keeps the rows of its first render.
    return useFeed(app.chat.room('fruit').timeline).status === 'ready' && <RoomView room="fruit" />
  }
  function Screen() {
    app.session = useSession()
    return app.session.status === 'logged-in' && <Room />
  }
  render(
    <Madang phone={phone} language="en">
      <Screen />
    </Madang>,
  )
  Object.assign(globalThis, { IS_REACT_ACT_ENVIRONMENT: false }) // the node decides when states change
  return app
}
