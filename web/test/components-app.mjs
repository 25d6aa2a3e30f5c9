// The app of react-components.test.mjs. A server renders it, and a browser hydrates it in StrictMode.
import { ChatProvider, ChatReady, Conversation, Inbox, UnreadBadge, useChat } from '@madang/chat/react'
import { createContext, createElement as h, StrictMode, useContext, useState } from 'react'

const Currency = createContext('?')

function Paid({ message }) {
  const [clicks, setClicks] = useState(0)
  const text = `Paid ${message.data.sum.toFixed(2)} ${useContext(Currency)}, clicked ${clicks}`
  return h('button', { className: 'paid', onClick: () => setClicks(clicks + 1) }, text)
}

const Status = () => h('output', null, `${useChat().me.id} is ${useChat().status}`)

function Page({ view, room: first = null, seq, pictures, hide, features }) {
  const [room, setRoom] = useState(first)
  const [isOpen, setOpen] = useState(true)
  const shared = {
    header: ({ name, attributes }) => h('p', { className: 'order' }, `${name} costs ${attributes.price}`),
    messageTypes: { paid: (props) => Paid(props) },
    memberMessageTypes: { offer: ({ message }) => `Offer of ${message.from.name}` },
    linkTo: ({ room, seq }) => `/orders/${room}${seq ? `?seq=${seq}` : ''}`,
    pictureOrigins: pictures ? [pictures] : [],
    hide: hide?.split(','),
    features: features?.split(','),
    fallback: 'Loading the chat',
    className: 'chat',
    seq: Number(seq),
  }
  const conversation = () => h(Conversation, { ...shared, room, empty: h('p', null, 'Ask the seller') })
  return h('main', null,
    h('button', { onClick: () => { setRoom(null); setOpen(false) } }, 'Close the room'), h('data', null, room ?? 'no room'),
    view === 'inbox' && h(Inbox, { ...shared, room, onRoomChange: setRoom, empty: h('p', null, 'No orders') }),
    view === 'own' && h(Inbox, { hide: shared.hide }),
    view === 'room' && conversation(),
    view === 'twice' && [h(Conversation, { key: 1, room: first }), isOpen && h(Conversation, { key: 2, room: first })],
  )
}

export function App({ url, user: first, ...page }) {
  const [user, setUser] = useState(first)
  const login = async () => (await fetch(`/login?user=${user}`)).json()
  return h(StrictMode, null, h(Currency.Provider, { value: 'EUR' }, h(ChatProvider, { ssr: true, url, user, login },
    h('nav', null,
      'Inbox ', h(UnreadBadge, { style: { margin: 4 } }), h(ChatReady, null, h(Status)),
      h('input', { 'aria-label': 'Note' }), h('button', { onClick: () => setUser(null) }, 'Log out'),
    ),
    h(Page, page),
  )))
}
