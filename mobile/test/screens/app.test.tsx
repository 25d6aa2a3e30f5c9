/** @jest-environment ./test/environment.js */

import { act, screen } from '@testing-library/react-native'
import { useState } from 'react'
import { BackHandler, DeviceEventEmitter, KeyboardAvoidingView, Text } from 'react-native'
import { SafeAreaInsetsContext } from 'react-native-safe-area-context'
import { AccountView, ChatApp, Layer, LoginView, NewGroupView, PeopleList, RoomList, RoomView, useSession } from '../../src'
import { find, gone, group, hold, newID, password, person, press, sees, show, type, until, write } from './stage'

jest.mock('react-native/Libraries/Utilities/BackHandler', () => jest.requireActual<object>('react-native/Libraries/Utilities/BackHandler.android'))

const pressBack = () => { act(() => { DeviceEventEmitter.emit('hardwareBackPress') }) }

function Status() {
  return <Text>{useSession().status}</Text>
}

test('LoginView explains refusals in Korean, and creates an account', async () => {
  const { me } = await person('Ann')
  await show(<><LoginView /><Status /></>, { language: 'ko' })
  await sees('logged-out')
  await type('아이디', me.id)
  await type('비밀번호', 'wrong password')
  await press('로그인')
  await sees('아이디 또는 비밀번호가 올바르지 않습니다.')

  await press('계정 만들기')
  await sees(/^아이디에는/)
  await sees('비밀번호는 8자 이상이어야 합니다.')
  for (const [user, typed, answer] of [['김 하나', password, /^아이디에는/], ['hana', 'short', /^비밀번호는 8자/], [me.id, password, /^이미 사용 중/]] as const) {
    await type('아이디', user)
    await type('비밀번호', typed)
    await press('계정 만들기')
    await until(() => { expect(screen.getByRole('alert')).toHaveTextContent(answer) })
  }
  await type('아이디', newID('hana'))
  await press('계정 만들기')
  await sees('logged-in')
})

test('the members of a deleted room read that it was deleted', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const id = await group(bob, 'Trip', ann)
  await bob.room(id).post('Hello')
  await show(<RoomView room={id} />, { as: ann })
  await sees('Hello')
  await bob.call('room.delete', { room: id })
  await sees('Trip was deleted')
})

test('a direct room shows neither the name nor the presence of a deleted user', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const room = bob.direct(ann.me.id)
  await room.post('Hello')
  await show(<RoomView room={room.id} />, { as: ann })
  await sees(/^online$/i)
  await bob.call('user.delete', { user: bob.me.id, mode: 'erase' })
  await sees('This account was deleted.')
  await until(() => { expect(screen.queryAllByText(/bob|online|last seen/i)).toHaveLength(0) })
})

test('RoomList has unread counts, a menu, an archive, a search and the offer of push', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const onOpen = jest.fn()
  await show(<RoomList onOpen={onOpen} theme={{ text: '#123456' }} texts={{ chats: 'Inbox' }} />, { as: ann })
  await sees('No chats yet')
  expect(await sees('Inbox')).toHaveStyle({ color: '#123456' })

  const id = await group(bob, 'Trip', ann)
  await bob.room(id).post('Where\nto?')
  await press(/^Trip, 1 unread, Bob: Where to\?/)
  expect(onOpen.mock.calls).toEqual([[id]])
  await bob.direct(ann.me.id).post('Hi')
  await find(/^Bob, 1 unread, Hi/)
  for (const action of ['Mark as read', 'Mute', 'Pin']) {
    await hold(/^Trip/)
    await press(action)
  }
  await find(/^Trip, Muted, Pinned/)
  expect(screen.getAllByText(/^(Trip|Bob)$/)[0]).toHaveTextContent('Trip')

  await hold(/^Trip/)
  await press('Archive')
  await gone('Trip')
  await type('Search chats', 'tri')
  await sees('Trip')
  await press('Clear search')
  await press('Turn on notifications')
  await sees('Notifications are on')
  await press('Archived chats')
  await sees('Trip')
})

test('a sheet does not take the insets that an app has set for its tabs', async () => {
  const insets = { top: 77, bottom: 0, left: 0, right: 0 }
  await show(<SafeAreaInsetsContext.Provider value={insets}><AccountView /></SafeAreaInsetsContext.Provider>, { as: await person('Ann') })
  await press('Change name')
  await find('Close')
  const views = screen.UNSAFE_getAllByType(KeyboardAvoidingView) as { props: { style: object[] } }[]
  expect(views.at(-1)?.props.style).toContainEqual({ paddingTop: 0 })
})

test('a covered Layer closes the sheets of its screens', async () => {
  function Pages() {
    const [isCovered, setCovered] = useState(false)
    return (
      <>
        <Layer isCovered={isCovered}><Layer><RoomList onOpen={jest.fn()} /></Layer></Layer>
        <Text role="button" onPress={() => { setCovered(!isCovered) }}>{isCovered ? 'Uncover' : 'Cover'}</Text>
      </>
    )
  }
  const ann = await person('Ann')
  await group(ann, 'Trip')
  await show(<Pages />, { as: ann })
  await hold(/^Trip/)
  await find('Pin')
  await press('Cover')
  await find('Uncover')
  expect(screen.queryAllByText('Pin', { includeHiddenElements: true }).length).toBe(0)
  await press('Uncover')
  await find('Cover')
  expect(screen.queryAllByText('Pin').length).toBe(0)
})

test('PeopleList finds, adds, accepts and blocks people', async () => {
  const [ann, bob, cy] = await Promise.all([person('Ann'), person('Bob'), person('Cy')])
  const onOpen = jest.fn()
  await show(<PeopleList onOpen={onOpen} />, { as: ann })
  await sees('No contacts yet')
  await type('Search people', bob.me.id)
  await press('Add contact: Bob')
  await find('Bob, Request sent')
  await bob.contacts.add(ann.me.id)
  await press('Clear search')
  await press('Bob, Online')
  expect(onOpen.mock.calls).toEqual([[ann.direct(bob.me.id).id]])

  await cy.contacts.add(ann.me.id)
  await press('Accept: Cy')
  await find('Cy, Online')
  await press('Options for Cy')
  await press('Block')
  await sees(/^Block Cy\?/)
  await press('Block')
  await sees('You blocked Cy.')
  await type('Search people', cy.me.id)
  await press('Unblock: Cy')
  await find('Cy, Online')
})

test('PeopleList picks people, and NewGroupView names a room after them', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  await bob.direct(ann.me.id).post('Hi')
  const done = jest.fn()
  const phone = await show(<PeopleList onPick={done} />, { as: ann })
  await press(/^Bob/, 'checkbox')
  await press('Done')
  expect(done.mock.calls).toEqual([[[bob.me.id]]])

  await show(<NewGroupView onOpen={done} />, { as: ann, phone })
  expect(await find('Create')).toBeDisabled()
  await press(/^Bob/, 'checkbox')
  await press('Create')
  await until(() => { expect(done).toHaveBeenLastCalledWith(bob.rooms.find(({ name }) => name === 'Ann, Bob')?.id) })
})

test('AccountView changes the profile and privacy, and logs another device out', async () => {
  const ann = await person('Ann')
  await show(<AccountView />, { as: ann })
  await press('Change name')
  await type('Display name', 'Anna')
  await press('Save')
  await sees('Anna')
  await press('Send read receipts', 'switch')
  await screen.findByRole('switch', { name: 'Send read receipts', checked: false })
  await press('Change password')
  await type('Current password', 'wrong password')
  await type('New password', 'another horse')
  await press('Save')
  await sees('Incorrect password.')
  await press('Cancel')

  await press('Devices')
  await sees('This device')
  const sheet: unknown = screen.getByLabelText('Close')
  await press(/^Log out: /)
  await sees(/^Log out “/)
  await press('Log out')
  await sees('This device')
  await gone(/^Log out: /)
  expect(screen.getByLabelText('Close') === sheet).toBe(true) // iOS cannot open a second Modal while the first one closes
})

test('a tap on an invitation or a contact request opens its list, unless it is for another user', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const [user, id] = [ann.me.id, await group(bob, 'Trip', ann)]
  await group(bob, 'Work', ann)
  await bob.contacts.add(user)
  const phone = await show(<ChatApp />, { as: ann })
  await type('Search chats', 'Tr')
  phone.tap({ user, room: id })
  await screen.findByLabelText('Write a message')
  phone.tap({ user: bob.me.id, room: '', list: 'people' })
  await write('Still here')
  await sees('Still here')

  phone.tap({ user, room: '', list: 'chats' })
  await find(/^Work/) // the search is gone, since it would hide invitations
  await gone('Write a message')
  phone.tap({ user, room: '', list: 'people' })
  await find(/^Accept.*Bob/)
  expect(await find(/^People/, 'tab')).toBeSelected()
})

test('ChatApp follows taps on notifications and the back button, and ends with the account', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const id = await group(bob, 'Trip', ann)
  const exitApp = jest.spyOn(BackHandler, 'exitApp').mockImplementation(() => {})
  const phone = await show(<ChatApp />)
  await type('User name', ann.me.id)
  await type('Password', password)
  await press('Log in')
  await bob.contacts.add(ann.me.id)
  await press('People, 1 request', 'tab')

  const target = { user: ann.me.id, room: id }
  phone.tap(target)
  await write('Hello')
  await sees('Hello')
  expect(phone.showsBanner(target)).toBe(false)
  await type('Write a message', 'And')
  await press('Chat details')
  await sees('Leave chat')
  pressBack()
  await screen.findByLabelText('Write a message')
  pressBack()
  await find(/^Trip, Draft: And/)
  expect(phone.showsBanner(target)).toBe(true)
  await press('Account', 'tab')
  pressBack()
  expect(await find('Chats', 'tab')).toBeSelected()
  expect(exitApp).not.toHaveBeenCalled()
  pressBack()
  expect(exitApp).toHaveBeenCalledTimes(1)

  await press('Account', 'tab')
  await press('Delete account')
  await type('Password', password)
  await press('Delete account')
  await find('Log in')
  await until(() => { expect([...phone.files.keys()]).toEqual([]) })
})
