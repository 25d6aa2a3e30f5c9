/** @jest-environment ./test/environment.js */

import { useChat, useSnapshot } from '@madang/chat/react'
import { screen } from '@testing-library/react-native'
import { useState } from 'react'
import { Text } from 'react-native'
import { Layer, RoomView } from '../../src'
import { completeTheme } from '../../src/screens/colors'
import { lightTheme } from '../../src/screens/theme'
import { group, person, press, sees, show, until } from './stage'

function Pages({ id }: { id: string }) {
  const [isCovered, setCovered] = useState(true)
  const { unread } = useSnapshot(useChat().room(id))
  return (
    <>
      <Layer isCovered={isCovered}>
        <RoomView room={id} />
      </Layer>
      <Text
        role="button"
        onPress={() => {
          setCovered(false)
        }}
      >
        Uncover
      </Text>
      <Text>{unread} unread</Text>
    </>
  )
}

test('a room below a page of the app reads nothing until it shows', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const id = await group(bob, 'Trip', ann)
  await show(<Pages id={id} />, { as: ann })
  for (const text of ['first', 'second']) {
    await bob.room(id).post(text)
    await until(() => {
      expect(screen.queryAllByText(text, { includeHiddenElements: true }).length).toBe(1)
    })
  }
  await sees('2 unread')
  await press('Uncover')
  await sees('0 unread')
})

test('text is readable on the colours of an app, and its own colours of text stay', () => {
  expect(completeTheme({ ownBubble: '#fee500' }, false).onOwnBubble).toBe('rgb(26, 26, 26)')
  expect(completeTheme({ ownBubble: 'navy' }, false).onOwnBubble).toBe(lightTheme.onOwnBubble)
  expect(completeTheme({ ownBubble: '#fee500', onOwnBubble: 'white' }, false).onOwnBubble).toBe('white')
  expect(completeTheme({ background: 'ivory' }, true).text).toBe(lightTheme.text)
})
