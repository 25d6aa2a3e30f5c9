// Screens on a mock phone, and other people, all with one real node.

import { connect, logIn, register, type Chat } from '@madang/chat'
import { configure, fireEvent, render, screen, waitFor } from '@testing-library/react-native'
import { useEffect, type ReactNode } from 'react'
import { Madang, useSession, type Language, type Phone } from '../../src'
import { keeperOf } from '../../src/session/keeper'
import { network, startNode, type Node } from '../network'
import { mockPhone, type MockPhone } from '../phone'

export const password = 'correct horse'

let node: Node
let users = 0
const chats: Chat[] = []
let quit: (() => Promise<void>) | undefined

configure({ asyncUtilTimeout: 60_000 })
beforeAll(async () => { node = await startNode({ dev: false, set: ['auth.register=open', 'limits.register_rate=0', 'files.enabled=true'] }) })
afterAll(() => node.stop())
afterEach(async () => {
  network.set('up')
  await quit?.()
  await Promise.all(chats.splice(0).map(chat => chat.forget()))
})

export const until = (check: () => unknown) => waitFor(check, { interval: 50 })
export const newID = (stem: string) => `${stem}-${++users}`
export const newPhone = (parts?: Partial<Phone>) => mockPhone({ url: node.url, ...parts })

/** person registers a user, and returns the chat of their laptop. */
export async function person(name: string): Promise<Chat> {
  const user = newID(name.toLowerCase())
  await register(node.url, { user, password, name })
  const chat = connect({ url: node.url, login: () => logIn(node.url, user, password) })
  chats.push(chat)
  await new Promise<void>(resolve => chat.on('change', () => { if (chat.status === 'online') resolve() }))
  return chat
}

function As({ user, children }: { user: string; children: ReactNode }) {
  const { status, logIn: enter } = useSession()
  useEffect(() => { if (status === 'logged-out') void enter(user, password) }, [status, enter, user])
  return status === 'logged-in' && children
}

/** show starts the app, and ends the one that runs. With a user, it logs in before it mounts the screen. */
export async function show(element: ReactNode, { as, phone = newPhone(), language = 'en' }: { as?: Chat; phone?: MockPhone; language?: Language } = {}) {
  await quit?.()
  const { unmount } = render(<Madang phone={phone} language={language}>{as ? <As user={as.me.id}>{element}</As> : element}</Madang>)
  quit = async () => {
    quit = undefined
    unmount()
    await until(() => { expect(keeperOf(phone).state().status).toBe('starting') })
  }
  // The node decides when states change, so no act can enclose them.
  Object.assign(globalThis, { IS_REACT_ACT_ENVIRONMENT: false })
  return phone
}

type Name = string | RegExp

export const find = (name: Name, role = 'button') => screen.findByRole(role, { name })
export const sees = (text: Name) => screen.findByText(text)
// It compares a number, since Jest needs seconds to print an element at each failed try.
export const gone = (name: Name) => until(() => { expect(screen.queryAllByText(name).length + screen.queryAllByLabelText(name).length).toBe(0) })
export const hold = (name: Name) => until(() => { fireEvent(screen.getByLabelText(name), 'longPress') })
export const type = (label: string, text: string) => until(() => { fireEvent.changeText(screen.getByLabelText(label), text) })

/** press takes the last control with the name, which is that of an open sheet. */
export const press = (name: Name, role = 'button') => until(() => {
  for (const control of screen.getAllByRole(role, { name, disabled: false }).slice(-1)) fireEvent.press(control)
})

export async function write(text: string): Promise<void> {
  await type('Write a message', text)
  await press('Send')
}

/** group returns the id of a new room, once all members have it in their lists. */
export async function group(owner: Chat, name: string, ...members: Chat[]): Promise<string> {
  const { id } = await owner.create(newID('room'), { kind: 'private', name, members: members.map(({ me }) => me.id) })
  await until(() => { expect(members.map(member => member.room(id).role)).not.toContain(undefined) })
  return id
}
