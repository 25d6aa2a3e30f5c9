/** @jest-environment ./test/environment.js */

import { connect, logIn, type Chat } from '@madang/chat'
import { screen } from '@testing-library/react-native'
import { Linking } from 'react-native'
import { ChatApp, RoomView } from '../../src'
import { startNode, type Node } from '../network'
import { find, gone, hold, newPhone, password, press, sees, show, type, until, write } from './stage'

let node: Node
let admin: Chat, ann: Chat, bea: Chat
beforeAll(async () => {
  node = await startNode({ dev: true })
  const chatOf = (user: string) => connect({ url: node.url, login: () => logIn(node.url, user, password) })
  ;[admin, ann, bea] = [chatOf('admin'), chatOf('ann'), chatOf('bea')]
  const members = [{ user: 'ann', role: 'operator' }, { user: 'bea' }]
  await admin.call<unknown>('room.put', { room: 'club', name: 'Club', members })
  await admin.call('room.put', { room: 'general', name: 'General', parent: 'club' })
  await admin.call('room.put', { room: 'news', name: 'News', parent: 'club', mention_all: 'operators' })
  await Promise.all([ann.call('whoami'), bea.call('whoami')])
})
afterAll(async () => {
  await Promise.all([admin, ann, bea].map(chat => chat.forget()))
  await node.stop()
})

const phone = () => newPhone({ url: node.url })
const holds = (read: () => unknown, wanted: unknown) =>
  until(() => {
    expect(read()).toEqual(wanted)
  })

test('a parent folds, sums its children, and stays folded after a restart', async () => {
  const own = await show(<ChatApp />, { as: bea, phone: phone() })
  await ann.room('general').post('One')
  await ann.room('news').post({ text: '@all Two', mentions: ['all~'] })
  await find(/^News, Club, 1 unread, You were mentioned/)
  await press('Chats in Club')
  await gone(/^News/)
  await show(<ChatApp />, { as: bea, phone: own })
  await hold(/^Club, 2 unread, You were mentioned/)
  expect(screen.getByLabelText('Chats in Club')).toBeCollapsed()
  await press('Mark as read')
  await holds(() => [bea.room('general').unread, bea.room('news').mentions], [0, 0])
  await type('Search chats', 'new')
  await find(/^News, Club/)
})

test('@all is offered, sent, kept by an edit and ended by one, where the user may use it', async () => {
  const theirs = ann.room('general')
  await theirs.open()
  const last = () => [theirs.messages.at(-1)?.data as unknown, theirs.messages.at(-1)?.mentions, theirs.mentions]
  const edit = async (from: string, to: string) => {
    await hold(`You: ${from}`)
    await press('Edit')
    await find('Save')
    await type('Write a message', to)
    await press('Save')
  }
  await show(<RoomView room="general" />, { as: bea, phone: phone() })
  await type('Write a message', 'Hi @a')
  await press('@all, Notify everyone')
  expect(screen.getByLabelText('Write a message')).toHaveProp('defaultValue', 'Hi @all ')
  await press('Send')
  await holds(last, [{ text: 'Hi @all' }, ['all~'], 1])
  expect(await sees('@all')).toHaveStyle({ fontWeight: '700' })
  await edit('Hi @all', 'Hello @all')
  await holds(last, [{ text: 'Hello @all' }, ['all~'], 1])
  await edit('Hello @all', 'Hello')
  await holds(last, [{ text: 'Hello' }, [], 0])
  await edit('Hello', 'Again @all')
  await holds(last, [{ text: 'Again @all' }, [], 0])

  await show(<RoomView room="news" />, { as: bea, phone: phone() })
  await type('Write a message', '@a')
  expect(screen.queryByText('Notify everyone')).toBeNull()
  await write('@all psst')
  await holds(() => ann.room('news').last?.text, '@all psst')
  expect(ann.room('news').mentions).toBe(0)
})

test('a link card appears live, opens its address, and ends with an edit', async () => {
  const openURL = jest.spyOn(Linking, 'openURL').mockResolvedValue(undefined)
  await show(<RoomView room="general" />, { as: bea, phone: phone() })
  const message = await ann.room('general').post('Look')
  await sees('Look')
  const annotate = (link: unknown) =>
    admin.call('message.annotate', { room: 'general', seq: message.seq ?? 0, annotations: { link } })
  await annotate({ url: 'tel:110', title: 'No link', description: [1] })
  await sees('No link')
  expect(screen.queryAllByRole('link').length).toBe(0)
  await annotate({ url: 'https://example.com/tea', title: 'Tea' })
  await press(/Tea/, 'link')
  await holds(() => openURL.mock.calls, [['https://example.com/tea']])
  ann.room('general').edit(message, { text: 'Never mind' })
  await gone('Tea')
})
