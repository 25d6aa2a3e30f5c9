// An app that has only a <Madang>, for tests of the session against a real node.

import type { Chat, Problem } from '@madang/chat'
import { render, waitFor } from '@testing-library/react-native'
import { StrictMode } from 'react'
import { Madang, useChat, useNotificationTap, useSession, type Phone, type Session } from '../src'
import { keeperOf } from '../src/session/keeper'

export interface App {
  readonly session: Session
  readonly chat: Chat
  readonly problems: Problem[]
  readonly tapped: string[]
  /** quit returns when the database is closed. */
  quit(): Promise<void>
}

const running = new Set<App>()

/** until waits for assertions to hold. */
export function until(check: () => unknown): Promise<unknown> {
  return waitFor(check, { timeout: 60_000, interval: 20 })
}

export async function online(app: App): Promise<void> {
  await until(() => { expect([app.session.status, app.chat.status]).toEqual(['logged-in', 'online']) })
}

export async function quitAll(): Promise<void> {
  for (const app of running) await app.quit()
}

/** launch starts the app as a new process does: only the data of the phone remains from the last run. */
export async function launch(device: Phone): Promise<App> {
  let open = 0
  const phone: Phone = {
    ...device,
    databases: {
      remove: name => device.databases.remove(name),
      async open(name) {
        const database = await device.databases.open(name)
        expect(++open).toBe(1)
        return { ...database, close: () => database.close().then(() => { open-- }) }
      },
    },
  }
  const app = { problems: [] as Problem[], tapped: [] as string[], quit } as App
  function InChat() {
    useChat()
    useNotificationTap(room => app.tapped.push(room))
    return null
  }
  function Probe() {
    const session = useSession()
    Object.assign(app, { session, chat: keeperOf(phone).state().chat })
    return session.status === 'logged-in' && <InChat />
  }
  const screen = render(<StrictMode><Madang phone={phone} onProblem={problem => app.problems.push(problem)}><Probe /></Madang></StrictMode>)
  async function quit() {
    running.delete(app)
    screen.unmount()
    await until(() => { expect([keeperOf(phone).state().status, open]).toEqual(['starting', 0]) })
  }
  running.add(app)
  // The node decides when states change, so no act can enclose them.
  Object.assign(globalThis, { IS_REACT_ACT_ENVIRONMENT: false })
  await until(() => { expect(app.session.status).not.toBe('starting') })
  return app
}
