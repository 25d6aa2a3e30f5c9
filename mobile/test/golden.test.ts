/** @jest-environment ./test/environment.js */
// Today's package opens what the package of each release has saved on a phone. golden/record.ts writes the fixture.

import { screen } from '@testing-library/react-native'
import { until } from './app'
import { golden, nodeOptions, password, startApp } from './golden/app'
import { disk, routeTo } from './golden/system'
import { api, network } from './network'

test.each(golden.releases)('the phone opens the login, messages, draft and outbox of %s', async release => {
  const { node, device, savedAt } = await golden.openFixture(release, 'phone', nodeOptions)
  try {
    jest.spyOn(Date, 'now').mockImplementation(() => savedAt + Math.round(process.uptime() * 1000))
    Object.assign(disk, device)
    routeTo(node)
    network.set('down')
    const app = startApp()
    const texts = ['Fruit', 'Name of bob', 'apple', 'pear', 'unsent', 'unsent with a file']
    await until(() => {
      expect(texts.filter(text => screen.queryByText(text))).toEqual(texts)
    })
    expect(screen.getByDisplayValue('a draft')).toBeOnTheScreen()

    network.set('up')
    app.phone.changeNetwork()
    const bob = (await api(node, '', 'POST', 'auth/login', { user: 'bob', password })).token as string
    await until(async () => {
      expect(await golden.storedMessages(node, bob, 'fruit')).toEqual([
        'bob: apple',
        'ann: pear',
        'ann: unsent',
        'ann: unsent with a file, note.txt: an unsent file',
      ])
      expect(disk.files).toEqual({})
    })
    disk.databases = {}
    screen.unmount()
    await until(() => {
      expect(Object.keys(disk.databases)).toEqual(Object.keys(device.databases))
    })
  } finally {
    await node.stop()
  }
})
