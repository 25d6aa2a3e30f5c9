// Who uses this tab, and the room that the board shows.
import { connect, logIn, type Chat, type ChatError, type Room } from '@madang/chat'
import { signal } from '@preact/signals'
import { keep, kept } from '../../ui/memory'
import { SharedLogin, type TabLogin } from '../../ui/shared-login'
import { t } from './texts'

// The page is two levels below the API, also if a proxy serves both under a longer path.
export const broker = new URL('../..', location.href).href.replace(/\/$/, '')
const roomID = 'deliveries'
const login = new SharedLogin(broker, 'board')

export type Access = 'opening' | 'open' | 'not-invited'
export const chat = signal<Chat | null>(null)
export const access = signal<Access>('opening')
export const problem = signal('')

export const codeOf = (error: unknown): string => (error as Partial<ChatError>).code ?? ''

// report shows why something did not work.
export function report(error: unknown): void {
  problem.value = codeOf(error) === 'conflict' ? t.changed : (error as Error).message
}

// lastUser is who last used the board in this browser: only they, and those whom they invited, can open it.
export const lastUser = (): string => kept('board-user') ?? ''

// resume continues after a reload. The login belongs to the tab, so two tabs can be two dispatchers.
export function resume(): void {
  const stored = login.stored()
  // A login of release 0.3.0 has no id. Its copies in duplicated tabs must get the same one.
  if (stored) start({ id: (stored.renewal ?? stored.token).slice(-12), ...stored })
}

export async function enter(user: string, password: string): Promise<void> {
  start(await logIn(broker, user, password))
  keep('board-user', user)
}

function start(first: TabLogin): void {
  login.begin(first, true)
  const now = connect({ url: broker, login: login.source() })
  chat.value = now
  access.value = 'opening'
  openBoard(now).catch(report)
}

export async function leave(): Promise<void> {
  login.drop()
  const old = chat.value
  chat.value = null
  await old?.close()
}

// openBoard opens the room. The first dispatcher creates it; others wait until they are invited.
async function openBoard(now: Chat): Promise<void> {
  const room = now.room(roomID)
  for (;;) {
    try {
      await room.open()
      access.value = 'open'
      return
    } catch (error) {
      if (codeOf(error) === 'not_found') await createBoard(now)
      else if (['not_member', 'forbidden'].includes(codeOf(error))) {
        access.value = 'not-invited'
        await joined(now, room)
      } else throw error
    }
  }
}

async function createBoard(now: Chat): Promise<void> {
  try {
    await now.create(roomID, { kind: 'private', name: t.title })
    // The broker sends the positions of one interval together. All 500 at once would take the page longer than a frame.
    await now.call('room.set', { room: roomID, live_interval_ms: 250 })
  } catch (error) {
    if (codeOf(error) !== 'conflict') throw error // another dispatcher was faster
  }
}

function joined(now: Chat, room: Room): Promise<void> {
  return new Promise(resolve => {
    const check = () => {
      if (!now.rooms.includes(room)) return
      stop()
      resolve()
    }
    const stop = now.on('change', check)
    check()
  })
}
