/** @jest-environment ./test/environment.js */

import { connect, logIn, type Feed, type Message, type Room } from '@madang/chat'
import { useChat, useFeed, useSnapshot } from '@madang/chat/react'
import { fireEvent, screen } from '@testing-library/react-native'
import { Linking, Text } from 'react-native'
import { RoomList, RoomView, type RoomViewProps } from '../../src'
import { useReadMark } from '../../src/screens/room/reading'
import { keeperOf } from '../../src/session/keeper'
import { network, startNode } from '../network'
import { find, gone, group, hold, newPhone, person, press, sees, show, type, until, write } from './stage'

/** Live shows that a room has finished opening. Its first rows appear earlier. */
function Live({ id }: { id: string }) {
  const chat = useChat()
  const { role } = useSnapshot(chat.room(id))
  const { status } = useFeed(chat.room(id).timeline)
  return role !== undefined && status === 'ready' && chat.status === 'online' && <Text>live</Text>
}

/** trip returns a room of Bob, with Ann as a member. theirs is Bob's view of it. */
async function trip() {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const id = await group(bob, 'Trip', ann)
  const theirs = bob.room(id)
  await theirs.open()
  const open = (props?: Partial<RoomViewProps>, phone = newPhone()) => show(<RoomView room={id} {...props} />, { as: ann, phone })
  const watch = async (phone = newPhone()) => {
    await show(<><RoomView room={id} /><Live id={id} /></>, { as: ann, phone })
    await sees('live')
    await sees('Bob invited Ann')
    return phone
  }
  return { ann, bob, id, theirs, open, watch }
}

function scrollTo(y: number): void {
  const nativeEvent = { contentOffset: { x: 0, y }, contentSize: { width: 360, height: 2000 }, layoutMeasurement: { width: 360, height: 500 } }
  fireEvent.scroll(screen.getByLabelText('Messages'), { nativeEvent })
}

const lastOf = (room: Room, expected: object) => until(() => { expect(room.messages.at(-1)).toMatchObject(expected) })

test('an answer grows, and its asker stops it', async () => {
  const { ann, id, theirs, watch } = await trip()
  await watch()
  const { seq = 0 } = await ann.room(id).post('Where to?')
  const result = theirs.stream(async function* (signal) {
    yield 'To the'
    await new Promise(resolve => { signal.addEventListener('abort', resolve) })
  }, { replyTo: seq })
  await sees('To the ▍')
  expect(ann.room(id).readUntil).toBeLessThanOrEqual(seq)
  await press('Stop')
  await sees('stopped')
  expect(await result).toMatchObject({ stream: 'stopped', data: { text: 'To the' } })
  await until(() => { expect(ann.room(id).readUntil).toBeGreaterThan(seq) })
  expect(screen.queryByText('edited')).toBeNull()
})

test('a forward cannot be edited', async () => {
  const { ann, id, watch } = await trip()
  await watch()
  await ann.room(id).post({ text: 'A copy', meta: { forwarded: true } })
  await hold(/A copy/)
  await find('Delete')
  expect(screen.queryByRole('button', { name: 'Edit' })).toBeNull()
})

test('a message is answered, edited and deleted, with receipts, typing and reactions', async () => {
  const { theirs, open } = await trip()
  const { seq } = await theirs.post('Where to?')
  const phone = await open()
  await sees('Bob invited Ann')
  await sees('New messages')
  await lastOf(theirs, { unreadCount: 0 })

  await hold('Bob: Where to?')
  await press('React with 👍', 'checkbox')
  await lastOf(theirs, { reactions: [{ emoji: '👍', count: 1 }] })
  await press('👍 1 reaction', 'checkbox')
  await lastOf(theirs, { reactions: [] })
  await hold('Bob: Where to?')
  await press('Copy text')
  await until(() => { expect(phone.system.clipboard).toBe('Where to?') })

  await hold('Bob: Where to?')
  await press('Reply')
  await write(' Jeju ')
  await lastOf(theirs, { data: { text: 'Jeju' }, replyTo: seq })
  await find('Not read by 1 member', 'img')
  theirs.markRead(theirs.messages.at(-1)?.seq)
  await gone('Not read by 1 member')
  await find('Read', 'img')
  theirs.startTyping()
  await sees('Bob is typing…')

  await hold('You: Jeju')
  await press('Edit')
  expect(screen.getByLabelText('Write a message')).toHaveProp('defaultValue', 'Jeju')
  await type('Write a message', 'Busan')
  await press('Save')
  await lastOf(theirs, { data: { text: 'Busan' }, edited: true })
  await hold('You: Busan')
  await press('Delete')
  await sees('Delete this message for everyone?')
  await press('Delete')
  await lastOf(theirs, { deleted: true })
  await sees('This message was deleted.')
})

test('the field has neither value nor maxLength, and a draft and an unsent message survive a restart', async () => {
  const { theirs, bob, open, watch } = await trip()
  const phone = await watch()
  network.set('down')
  await sees(/^No connection/)
  await write('on the train')
  await find('Waiting to be sent', 'img')
  await type('Write a message', '안녕하세')
  expect(screen.getByLabelText('Write a message')).not.toHaveProp('value')
  expect(screen.getByLabelText('Write a message')).not.toHaveProp('maxLength')

  await open({}, phone)
  await sees('on the train')
  expect(await screen.findByLabelText('Write a message')).toHaveProp('defaultValue', '안녕하세')
  network.set('up')
  phone.changeNetwork()
  bob.reconnect()
  await until(() => { expect(theirs.messages.map(({ data }) => data as unknown)).toEqual([{ text: 'on the train' }]) })
})

test('a cancelled message is never sent', async () => {
  const { theirs, bob, watch } = await trip()
  const phone = await watch()
  network.set('down')
  await sees(/^No connection/)
  await write('regretted')
  await hold('You: regretted')
  await press('Cancel sending')
  await gone('You: regretted')
  await write('meant')
  network.set('up')
  phone.changeNetwork()
  bob.reconnect()
  await until(() => { expect(theirs.messages.map(({ data }) => data as unknown)).toEqual([{ text: 'meant' }]) })
})

test.each([['ko', '1명 안 읽음', '1'], ['ar', 'لم يقرأها عضو واحد', '']] as const)('only Korean counts unread members: %s', async (language, label, shown) => {
  const { ann, id } = await trip()
  await ann.room(id).post('رقمي 050 123 4567')
  await show(<RoomView room={id} />, { as: ann, language })
  expect(await find(label, 'img')).toHaveTextContent(shown)
  await sees('رقمي \u2066\u202d050 123 4567\u202c\u2069')
})

test('any data is shown as text, links open, and an expired message leaves', async () => {
  const { theirs, open } = await trip()
  await theirs.post({ type: 'poll', data: { text: { not: 'text' } } })
  await theirs.post({ type: 'card', data: { text: 'ace' } })
  await theirs.post('See www.example.com/a.')
  await theirs.post({ type: 'paid', data: { text: 'not from the backend' } })
  await open({ renderMessage: ({ type }, bubble) => ['card', 'paid'].includes(type) ? <Text>A {type}</Text> : bubble, memberTypes: ['card'] })
  await sees('not from the backend')
  await sees('Unsupported message')
  await sees('A card')
  await press('www.example.com/a', 'link')
  expect(jest.mocked(Linking).openURL.mock.calls).toEqual([['https://www.example.com/a']])

  const { seq } = await theirs.post({ text: 'secret', ttl: 1 })
  await theirs.post({ text: 'an answer', replyTo: seq })
  await sees('an answer')
  await sees('Earlier message')
  await gone('secret')
})

test('a room is marked as read only while its end is on the screen', async () => {
  const { ann, id, theirs, watch } = await trip()
  await watch()
  scrollTo(400)
  await theirs.post('below')
  await until(() => { expect(screen.getByLabelText('Jump to latest')).toHaveTextContent('1') })
  expect(ann.room(id).readUntil).toBeLessThan(theirs.messages.at(-1)?.seq ?? 0)
  scrollTo(0)
  await lastOf(theirs, { unreadCount: 0 })
  expect(screen.queryByText('New messages')).toBeNull()
})

test('the mark stays at the saved messages while newer ones are missing, and then passes the answers of a thread', async () => {
  const { ann, id, theirs } = await trip()
  const [saved, missing] = [await theirs.post('saved'), await theirs.post('missing')]
  const answer = await theirs.thread(saved.seq ?? 0).post('in a thread')
  function Reader({ messages }: { messages: Message[] }) {
    useReadMark(useSnapshot(useChat().room(id)), { messages }, true)
    return null
  }
  const phone = await show(<Reader messages={[saved]} />, { as: ann })
  await until(() => { expect([ann.room(id).readUntil, ann.room(id).unread]).toEqual([saved.seq, 2]) })
  await show(<Reader messages={[saved, missing]} />, { as: ann, phone })
  await until(() => { expect([ann.room(id).readUntil, ann.room(id).unread]).toEqual([answer.seq, 0]) })
})

test('a refused message can be sent again, and a mute, a freeze and a ban replace the field', async () => {
  const { ann, theirs, open } = await trip()
  await open()
  await sees('Bob invited Ann')
  await write('x'.repeat(300_000))
  await press('Not sent')
  await press('Send again')
  await press('Not sent')
  await press('Discard')
  await gone(/^xxx/)

  await theirs.moderation.mute(ann.me.id)
  await sees('You’re muted in this chat.')
  await theirs.moderation.unmute(ann.me.id)
  await theirs.moderation.freeze(true)
  await sees(/^This chat is frozen/)
  await theirs.moderation.ban(ann.me.id)
  await find('Try again')
  expect([screen.queryByLabelText('Write a message'), screen.queryByText('Bob invited Ann')]).toEqual([null, null])
  await theirs.moderation.unban(ann.me.id)
  await theirs.invite(ann.me.id)
  await sees('Bob unbanned Ann')
})

test('a text that was written offline before a ban can be seen and discarded, also after a restart', async () => {
  const { ann, id, theirs, open, watch } = await trip()
  const phone = await watch()
  phone.setForeground(false)
  await until(() => { expect(keeperOf(phone).state().chat?.status).toBe('offline') })
  await write('my last words')
  await theirs.moderation.ban(ann.me.id)
  phone.setForeground(true)
  await find('Discard')
  await sees('my last words')
  await gone('Bob invited Ann')

  const onOpen = jest.fn()
  await show(<RoomList onOpen={onOpen} />, { as: ann, phone })
  await press(/Not sent$/)
  expect(onOpen).toHaveBeenCalledWith(id)
  await open({}, phone)
  await press('Discard')
  await gone('my last words')
  expect(keeperOf(phone).state().chat?.unsent).toBe(0)
})

test('an erased user leaves an open direct room, and the field closes', async () => {
  const [ann, bob] = await Promise.all([person('Ann'), person('Bob')])
  const { room: id } = await bob.direct(ann.me.id).post('secret words')
  await show(<><RoomView room={id} /><Live id={id} /></>, { as: ann })
  await sees('live')
  await sees('secret words')
  await bob.call('user.delete', { user: bob.me.id, mode: 'erase' })
  await gone(/secret words|Bob/)
  await gone('Write a message')
})

test('a report reaches the owner, and a block hides the writer', async () => {
  const { ann, bob, id, theirs, open } = await trip()
  const eve = await person('Eve')
  await theirs.invite(eve.me.id)
  await eve.room(id).post('Buy now')
  await open()
  await hold('Eve: Buy now')
  await press('Report')
  await press('Spam or scam', 'radio')
  await press('Also block Eve', 'checkbox')
  await press('Report')
  await sees('Message from a blocked user')
  expect(await bob.call('reports.list', { room: id })).toMatchObject({ reports: [{ room: id }] })
  await ann.blocks.reload()
  expect(ann.blocks.items).toMatchObject([{ id: eve.me.id }])

  await press('Options for Eve')
  await press('Unblock')
  await sees('Buy now')
  await press('Options for Eve')
  const sheet: unknown = await find('Close')
  await press('Report')
  await sees('Report Eve')
  expect(screen.getByLabelText('Close') === sheet).toBe(true) // iOS cannot open a second Modal while the first one closes
})

test('the text of a blocked user is in no quote, menu or list, also after a start without a network', async () => {
  const { ann, id, theirs, open } = await trip()
  const eve = await person('Eve')
  await theirs.invite(eve.me.id)
  await ann.blocks.add(eve.me.id)
  const { seq } = await eve.room(id).post('Buy at www.example.com')
  await theirs.post({ text: 'No', replyTo: seq })
  await eve.room(id).post('Buy now')
  const phone = await show(<RoomList onOpen={() => {}} />, { as: ann })
  await find(/^Trip, .*Message from a blocked user/)
  await open({}, phone)
  await sees('No')
  await gone(/Buy/)

  network.set('down')
  await open({}, phone)
  await sees('No')
  fireEvent(screen.getAllByLabelText('Eve: Message from a blocked user').at(-1) ?? screen.root, 'longPress')
  await find('Report')
  expect(screen.queryAllByText(/Buy|example/).length).toBe(0)
})

test('the details list the members, invite and leave', async () => {
  const [ann, bob, cy] = await Promise.all([person('Ann'), person('Bob'), person('Cy')])
  const id = await group(ann, 'Choir', bob)
  const onBack = jest.fn()
  await show(<RoomView room={id} onBack={onBack} />, { as: ann })
  await press('Chat details')
  await find('Ann, You · Owner')
  await press('Notifications', 'switch')
  await until(() => { expect(ann.room(id).notify).toBe('none') })
  await press('Invite people')
  await type('Search people', cy.me.id)
  await press(`Cy, @${cy.me.id}`, 'checkbox')
  await press('Invite')
  await find(`Cy, @${cy.me.id}`)
  await press('Leave chat')
  await sees('Leave “Choir”?')
  await press('Leave chat')
  await until(() => { expect([onBack.mock.calls.length, ann.room(id).role]).toEqual([1, undefined]) })
})

test('an unsent picture is shown from the phone, in the viewer too, and can be discarded', async () => {
  const { watch } = await trip()
  const data = { uri: 'file:///cache/a.jpg', type: 'image/jpeg', size: 1000 }
  await watch(newPhone({ pictures: { pick: () => Promise.resolve([{ data, name: 'a.jpg', width: 4, height: 3 }]) } }))
  network.set('down')
  await sees(/^No connection/)
  await press('Send photos')
  await press('Photo')
  expect(await screen.findByLabelText('a.jpg')).toHaveProp('source', { uri: data.uri })
  await press('Close')
  await hold('Photo')
  await press('Discard')
  await gone('Photo')
})

test('an admin who is a plain member writes in a frozen room, also when muted', async () => {
  const node = await startNode({ dev: true })
  const chatOf = (user: string) => connect({ url: node.url, login: () => logIn(node.url, user, 'x') })
  const [admin, bob] = [chatOf('admin'), chatOf('bob')]
  try {
    await until(() => { expect(admin.status).toBe('online') })
    const theirs = bob.room(await group(bob, 'Trip', admin))
    await theirs.open()
    await theirs.moderation.freeze(true)
    await theirs.moderation.mute('admin')
    await show(<><RoomView room={theirs.id} /><Live id={theirs.id} /></>, { as: admin, phone: newPhone({ url: node.url }) })
    await sees('live')
    await write('Calm down')
    await lastOf(theirs, { from: { id: 'admin' }, data: { text: 'Calm down' } })
  } finally {
    await Promise.all([admin.forget(), bob.forget()])
    await node.stop()
  }
})

test('a moderator mutes and bans the writer of a message, and a member gets no such offer', async () => {
  const { ann, bob, id, theirs, watch } = await trip()
  await ann.room(id).post('Buy coins')
  await theirs.post('Stop that')
  await watch()
  await hold('Bob: Stop that')
  await find('Report')
  expect(screen.queryAllByRole('button', { name: /^(Mute|Ban)$/ }).length).toBe(0)

  await show(<><RoomView room={id} /><Live id={id} /></>, { as: bob })
  await sees('live')
  await hold('Ann: Buy coins')
  await press('Mute')
  await find('Mute Ann?', 'heading')
  expect(screen.getAllByText('Buy coins').length).toBe(2)
  await press('Mute')
  await sees('Bob muted Ann')
  await gone('Mute Ann?')
  const [muted] = (await bob.call<{ messages: { ts: number; data: unknown }[] }>('history', { room: id, view: 'timeline', limit: 1 })).messages
  expect(muted?.data).toMatchObject({ event: 'muted', until: (muted?.ts ?? 0) + 600_000 })

  await hold('Ann: Buy coins')
  await press('Ban')
  await press('7 days', 'radio')
  await press('Ban')
  await sees('Bob banned Ann')
  await sees('This message was deleted.')
})

test('a message of many short lines is folded', async () => {
  const { theirs, watch } = await trip()
  await theirs.post('a\n'.repeat(1399) + 'z')
  await watch()
  await sees(/^(a\s){29}a$/)
  await press('Show more')
  await sees(/^(a\s){1399}z$/)
})

test('the room keeps the place of a reader only while they are above its end', async () => {
  const { theirs, watch } = await trip()
  const { seq } = await theirs.post('here')
  const places = new Set<object>()
  const keepPlace = jest.spyOn(Object.getPrototypeOf(theirs.timeline) as Feed, 'keepPlace').mockImplementation(kept => {
    const place = { seq: kept }
    places.add(place)
    return () => places.delete(place)
  })
  try {
    await watch()
    fireEvent(screen.getByLabelText('Messages'), 'viewableItemsChanged', { viewableItems: [{ item: { message: { seq } } }] })
    expect([...places]).toEqual([])
    scrollTo(400)
    await until(() => { expect([...places]).toEqual([{ seq }]) })
    scrollTo(0)
    await until(() => { expect([...places]).toEqual([]) })
  } finally {
    keepPlace.mockRestore()
  }
})
