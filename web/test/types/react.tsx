// The types of @madang/chat/react.
import { connect, logIn } from '@madang/chat'
import { ChatProvider, Conversation, Inbox, UnreadBadge, useChat, useContacts, useFeed, useRoom, useRooms, useSnapshot, useUserSearch } from '@madang/chat/react'

function Screen() {
  const room = useRoom('lobby')
  const names: (string | undefined)[] = [
    useRooms()[0]?.name,
    room.problem?.title,
    useFeed(room.thread(1)).root?.from.name,
    useContacts().items[0]?.user.name,
    useUserSearch('ann').items[0]?.name,
    useSnapshot(useChat().devices).items[0]?.id,
  ]
  return <button onClick={() => room.send('hello')}>{names}</button>
}

const url = 'http://127.0.0.1:8080'
export const connecting = <ChatProvider url={url} user="ann" login={() => logIn(url, 'ann', 'secret')} fallback="…"><Screen /></ChatProvider>
export const given = <ChatProvider chat={connect()}><Screen /></ChatProvider>
// @ts-expect-error a token is not a login
export const wrong = <ChatProvider url={url} login={() => Promise.resolve('token')} />

export const components = (
  <ChatProvider ssr url={url} user={null}>
    <UnreadBadge room="lobby" />
    <Inbox room={null} onRoomChange={id => id?.length} hide={['contacts']} linkTo={({ room, seq }) => `/${room}/${seq}`} />
    <Conversation room="lobby" header={room => room.name} messageTypes={{ paid: ({ message }) => <b>{message.from.name}</b> }} empty={<p />} />
  </ChatProvider>
)
// @ts-expect-error there is no such part
export const unknownPart = <Inbox hide={['rooms']} />
