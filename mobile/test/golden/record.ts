/** @jest-environment ./test/environment.js */
// Writes the fixture of golden.test.ts.

import { fireEvent, screen } from '@testing-library/react-native'
import { until } from '../app'
import { api, network } from '../network'
import { golden, nodeOptions, password, startApp } from './app'
import { disk, routeTo } from './system'

test('record the phone', async () => {
  const node = await golden.startLasting(nodeOptions)
  try {
    routeTo(node)
    for (const user of ['ann', 'bob']) await api(node, '', 'POST', 'users', { user, password, name: `Name of ${user}` })
    const bob = (await api(node, '', 'POST', 'auth/login', { user: 'bob', password })).token as string
    await api(node, bob, 'POST', 'rooms', { room: 'fruit', name: 'Fruit', kind: 'private', members: ['ann'] })
    await api(node, bob, 'POST', 'rooms/fruit/messages', { data: { text: 'apple' } })

    const app = startApp()
    await until(() => {
      expect(app.session.status).toBe('logged-out')
    })
    await app.session.logIn('ann', password)
    await until(() => screen.getByText('apple'))
    const room = app.chat.room('fruit')
    await room.post('pear')
    await until(() => {
      expect(room.timeline.messages.at(-1)).toMatchObject({ status: 'sent', data: { text: 'pear' } })
    })

    network.set('down')
    await until(() => {
      expect(app.chat.status).not.toBe('online')
    })
    const uri = 'file:///cache/picked.txt'
    disk.files[uri] = 'an unsent file'
    room.send('unsent')
    room.send({
      text: 'unsent with a file',
      files: [{ name: 'note.txt', data: { uri, type: 'text/plain', size: 14 } }],
    })
    fireEvent.changeText(screen.getByDisplayValue(''), 'a draft')
    await until(() => {
      expect([app.chat.local.get('draft:fruit'), Object.keys(disk.files).length]).toEqual(['a draft', 2])
    })
    Reflect.deleteProperty(disk.files, uri) // the system empties the cache
    screen.unmount()
    await until(() => {
      expect(Object.keys(disk.databases)).toHaveLength(1)
    })
    await golden.writeFixture('phone', node, disk)
  } finally {
    await node.stop()
  }
})
