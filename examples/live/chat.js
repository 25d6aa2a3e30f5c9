import { logIn } from './site.js'

const chat = /** @type {import('@madang/chat/live-element').ChatElement} */ (document.querySelector('madang-chat'))
async function login() {
  const response = await fetch('/chat-token')
  if (!response.ok) throw new Error(`The site responded with ${response.status}.`)
  return response.json()
}
chat.login = login
chat.addEventListener('madang-login', () => logIn().then(() => (chat.login = login)))
