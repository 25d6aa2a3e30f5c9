/** @jest-environment ./test/environment.js */

import { connect, logIn } from '@madang/chat'
import { screen } from '@testing-library/react-native'
import { ChatApp } from '../../src'
import { api, startNode } from '../network'
import { find, gone, hold, newPhone, password, press, sees, show } from './stage'

const buttons = (name: string) => screen.queryAllByRole('button', { name }).length

test('the screens follow a hold, the time limit for edits, and a suspension', async () => {
  const node = await startNode({ dev: true })
  const bea = connect({ url: node.url, login: () => logIn(node.url, 'shop/bea', password) })
  try {
    const { token } = await logIn(node.url, 'shop/admin', password)
    await api(node, token, 'PATCH', 'namespace', { edit_window: 600 })
    const room = await bea.create('case', { kind: 'private', name: 'Case' })
    await room.post('Hello')
    const user = { me: { id: 'shop/bea' } } as typeof bea
    await show(<ChatApp />, { as: user, phone: newPhone({ url: node.url }) })
    await press(/^Case/)
    await hold(/Hello/)
    await find('Edit')
    await api(node, token, 'PUT', 'rooms/case/hold', {})
    await gone('Edit')
    expect([buttons('Reply'), buttons('Delete')]).toEqual([1, 0])
    await press('Reply')
    await press('Chat details')
    await sees(/^This chat is on hold/)
    await api(node, token, 'DELETE', 'rooms/case/hold')
    await gone(/^This chat is on hold/)
    await press('Back')

    const now = Date.now.bind(Date)
    const later = jest.spyOn(Date, 'now').mockImplementation(() => now() + 601_000)
    await hold(/Hello/)
    later.mockRestore()
    await find('Reply')
    expect([buttons('Edit'), buttons('Delete')]).toEqual([0, 0])
    await press('Reply')

    const operator = await logIn(node.url, 'admin', password)
    await api(node, operator.token, 'PUT', 'namespaces/shop', { suspended: true })
    await screen.findAllByText(/^This chat service is suspended/)
  } finally {
    await bea.forget()
    await node.stop()
  }
})
