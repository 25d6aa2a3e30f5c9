/** @jest-environment ./test/environment.js */

import { connect, logIn } from '@madang/chat'
import { screen } from '@testing-library/react-native'
import { ChatApp, RoomView } from '../../src'
import { api, startNode } from '../network'
import { find, gone, hold, newPhone, password, press, sees, show, type, write } from './stage'

const buttons = (name: string | RegExp) => screen.queryAllByRole('button', { name }).length

test('a managed room shows its peer and its name, and offers nothing that the node refuses', async () => {
  const node = await startNode({ set: ['auth.backend_only=chat'] })
  const bea = connect({ url: node.url, login: () => logIn(node.url, 'bea', password) })
  try {
    const { token } = await logIn(node.url, 'admin', password)
    const put = async (...others: string[]) => {
      const members = [{ user: 'bea' }, ...others.map(name => ({ user: name.toLowerCase(), name }))]
      expect(await api(node, token, 'PUT', 'rooms/bike', { name: 'Red bike', members })).toMatchObject({
        changed: true,
      })
    }
    await put('Sam')
    await bea.room('bike').post('Hello')
    await show(<ChatApp />, { as: bea, phone: newPhone({ url: node.url }) })
    await find(/^Sam, Red bike, Hello/)
    await gone('New group')
    await gone('People')

    await press('Account', 'tab')
    await find('Devices')
    expect([buttons('Change name'), buttons('Delete account')]).toEqual([0, 0])
    await press('Chats', 'tab')

    await put('Sam', 'Tom')
    await hold(/^Red bike/)
    await find('Pin')
    expect(buttons('Leave chat')).toBe(0)
    await press('Pin')

    await put('Tom')
    await press(/^Tom, Red bike/)
    await find('Tom', 'heading')
    await write('Is it still for sale?')
    await sees('Is it still for sale?')
    await find('Not read by 1 member', 'img')
    await press('Chat details')
    await press(/^Tom, @tom/)
    await find('Block')
    expect(['Leave chat', 'Invite people', 'Send a message', 'Add contact'].map(buttons)).toEqual([0, 0, 0, 0])
  } finally {
    await bea.forget()
    await node.stop()
  }
})

test('a user writes in a public managed room without joining, within its limits, until it is closed', async () => {
  const node = await startNode({ dev: true })
  const bea = connect({ url: node.url, login: () => logIn(node.url, 'bea', password) })
  try {
    const { token } = await logIn(node.url, 'admin', password)
    const put = async (room: string, fields: object) => {
      expect(await api(node, token, 'PUT', `rooms/${room}`, fields)).toMatchObject({ changed: true })
    }
    const stream = { kind: 'public', members: [{ user: 'host' }], max_length: 5 }
    await put('stream', stream)
    await bea.room('stream').post('Hi')
    const phone = () => newPhone({ url: node.url, pictures: { pick: () => Promise.resolve([]) } })
    await show(<RoomView room="stream" />, { as: bea, phone: phone() })
    await type('Write a message', 'Hello!!')
    await sees('Too long by 2 characters')
    expect(screen.getByRole('button', { name: 'Send' })).toBeDisabled()
    await write('Hey 😀')
    await sees('Hey 😀')
    expect([buttons('Join'), buttons('Send photos')]).toEqual([0, 1])
    await put('stream', { ...stream, no_files: true })
    await gone('Send photos')
    await put('stream', { ...stream, frozen: true })
    await sees('This chat is closed.')

    const order = { name: 'Order', members: [{ user: 'bea' }] }
    await put('order', order)
    await show(<ChatApp />, { as: bea, phone: phone() })
    await find(/^Order/)
    await put('order', { ...order, frozen: true })
    await find(/^Order, Closed/)
  } finally {
    await bea.forget()
    await node.stop()
  }
})
