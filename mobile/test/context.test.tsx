import { act, renderHook } from '@testing-library/react-native'
import { StrictMode, type ReactNode } from 'react'
import { NavigationContext, PhoneContext, useIsInForeground, useNotificationTap, useSession, useShownRoom } from '../src/session/context'
import { Navigation } from '../src/session/navigation'
import { mockPhone } from './phone'

function surroundings() {
  const phone = mockPhone()
  const navigation = new Navigation()
  const wrapper = ({ children }: { children: ReactNode }) => (
    <StrictMode><PhoneContext value={phone}><NavigationContext value={navigation}>{children}</NavigationContext></PhoneContext></StrictMode>
  )
  return { phone, navigation, wrapper }
}

test('a tap before the mount arrives once', () => {
  const { navigation, wrapper } = surroundings()
  const open = jest.fn()
  navigation.open('first')
  renderHook(() => { useNotificationTap(open) }, { wrapper })
  navigation.open('second')
  expect(open.mock.calls).toEqual([['first'], ['second']])
})

test('a tap for a list never reaches the callback for rooms, and waits for the mount too', () => {
  const { navigation, wrapper } = surroundings()
  const [open, openList] = [jest.fn(), jest.fn()]
  navigation.open({ list: 'chats' })
  renderHook(() => { useNotificationTap(open, openList) }, { wrapper })
  renderHook(() => { useNotificationTap(open) }, { wrapper })
  navigation.open({ list: 'people' })
  expect([open.mock.calls, openList.mock.calls]).toEqual([[], [['chats'], ['people']]])
})

test('the top screen of a stack is the shown room', () => {
  const { navigation, wrapper } = surroundings()
  renderHook(() => { useShownRoom('lower') }, { wrapper })
  const upper = renderHook(() => { useShownRoom('upper') }, { wrapper })
  expect(navigation.shownRoom()).toBe('upper')
  upper.unmount()
  expect(navigation.shownRoom()).toBe('lower')
})

test('useIsInForeground follows the phone', () => {
  const { phone, wrapper } = surroundings()
  const { result } = renderHook(useIsInForeground, { wrapper })
  expect(result.current).toBe(true)
  act(() => { phone.setForeground(false) })
  expect(result.current).toBe(false)
})

test('a hook outside <Madang> names it', () => {
  expect(() => renderHook(useSession)).toThrow('<Madang>')
})
