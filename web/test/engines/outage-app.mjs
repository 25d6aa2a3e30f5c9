// The app that outage.test.mjs bundles.
import * as library from '@madang/chat'
import { ChatProvider, Conversation } from '@madang/chat/react'
import { createElement as h } from 'react'
import { createRoot } from 'react-dom/client'

window.library = library
window.showChat = () => {
  const url = window.location.origin
  const chat = h(Conversation, { room: 'lobby', fallback: h('p', null, 'Loading the chat') })
  const login = () => library.logIn(url, 'ann', 'x')
  createRoot(document.body).render(h(ChatProvider, { ssr: true, url, user: 'ann', login }, h('h1', null, 'The shop'), chat))
}
