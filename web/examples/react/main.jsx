import { ChatProvider, useChat, useRoom, useRooms, useUserSearch } from '@madang/chat/react'
import { StrictMode, useEffect, useState } from 'react'
import { createRoot } from 'react-dom/client'

function Messenger() {
  const chat = useChat()
  const rooms = useRooms()
  const [roomId, setRoomId] = useState()
  const [search, setSearch] = useState('')
  const people = useUserSearch(search)
  return <>
    <nav style={{ display: 'grid', alignContent: 'start' }}>
      <h1>{chat.me.name} ({chat.status})</h1>
      {rooms.map((room) => <button key={room.id} onClick={() => setRoomId(room.id)}>{room.name} ({room.unread})</button>)}
      <input aria-label="Find a person" placeholder="Find a person" value={search} onChange={(event) => setSearch(event.target.value)} />
      {people.items.map((user) => <button key={user.id} onClick={() => setRoomId(chat.direct(user.id).id)}>{user.name}</button>)}
    </nav>
    {roomId && <Conversation key={roomId} id={roomId} />}
  </>
}

function Conversation({ id }) {
  const room = useRoom(id)
  useEffect(() => room.markRead(), [room.markRead, room.messages])
  return <main>
    <h2>{room.name}</h2>
    {room.hasOlder && <button onClick={() => room.older()}>Older messages</button>}
    {room.messages.map(({ key, from, data, problem }) => <p key={key}><b>{from.name}:</b> {String(data?.text ?? '')} {problem?.title}</p>)}
    <p role="status">{room.problem?.title ?? room.typing.map((user) => `${user.name} is typing. `)}</p>
    <form action={(form) => room.send(form.get('text'))}>
      <input name="text" aria-label="Message" placeholder="Message" autoComplete="off" required onChange={() => room.startTyping()} />
    </form>
  </main>
}

const login = () => fetch(`/token${location.search}`).then((answer) => answer.json())
createRoot(document.getElementById('root')).render(
  <StrictMode><ChatProvider url="http://127.0.0.1:8080" login={login} onProblem={console.error}><Messenger /></ChatProvider></StrictMode>,
)
