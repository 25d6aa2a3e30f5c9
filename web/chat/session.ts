// The further ways into the chat app: by a host page, by a name alone, with a new account, or as a guest.
import { connect, logIn, register, type Chat } from '@madang/chat'
import { endsLogin } from '@madang/chat/login'
import { isGuestId, userFor } from '../ui/names'
import { parseAddress } from '../ui/parse-address'
import { Session } from '../ui/session'
import { askHost, type LoginSource } from './host-login'

// With this storage each login is a new device. Two logins of one device would replace each other's renewal secret.
const noStorage: Storage = {
  length: 0,
  key: () => null,
  getItem: () => null,
  setItem() {},
  removeItem() {},
  clear() {},
}

export class ChatSession extends Session {
  // host connects with the logins of the host page. Without a source the app waits for one.
  // If the rooms were saved under the same identity, they show before the node has named the user. It must contain no secret.
  host(source: LoginSource | null, user = '', identity = ''): void {
    void this.disconnect()
    this.login.current = null
    this.isHosted.value = true
    this.isTrial.value = this.isGuest.value = false
    if (!source) return
    this.hostedUser = user
    const login: LoginSource = async (last, url) => {
      const next = await askHost(source, last, url).catch((error: unknown) => {
        // After a refused renewal, the library asks again without the last login.
        if (!last && endsLogin(error) && this.chat.value === chat) this.forgetTraces()
        throw error
      })
      if (this.chat.value !== chat) throw new Error('This chat is closing, and the login may be that of the next user.')
      this.isGuest.value = !next
      if (!next) this.forgetTraces()
      if (next?.user) this.hostedUser = next.user
      return next
    }
    const owner = identity && this.saved?.owner?.login === identity ? { user: this.saved.owner.user } : {}
    const chat: Chat = connect({ url: this.url, login, ...owner, ...this.saved?.optionsFor(identity) })
    chat.on('problem', ({ isRevoked }) => {
      if (isRevoked && this.chat.value === chat) this.forgetTraces()
    })
    let confirmed = ''
    chat.on('change', () => {
      if (this.chat.value !== chat || chat.status !== 'online' || chat.me.id === confirmed) return
      confirmed = chat.me.id
      this.ui.drafts.keepOnly(confirmed)
    })
    this.use(chat)
  }

  // forgetTraces deletes the drafts and saved rooms when nobody is logged in to the host page any more. The page may
  // have been loaded after the logout, and then does not know the last user.
  forgetTraces(): void {
    this.ui.drafts.keepOnly()
    void this.saved?.forget()
  }

  // borrow uses a chat of the host page, until the returned function is called. The session never closes that chat.
  borrow(chat: Chat): () => void {
    this.login.close() // a logout in the form of another tab does not concern this chat
    this.isBorrowed = this.isHosted.value = true
    this.chat.value = this.ui.clock = chat
    const follow = () => {
      this.isGuest.value = isGuestId(chat.me.id)
      if (parseAddress(chat.url)) this.ui.node.value = chat.url
    }
    follow()
    const stops = [chat.on('change', follow), this.followUser(chat)]
    return () => {
      for (const stop of stops) stop()
    }
  }

  // enterByName logs in on a node for development, which accepts any password, and opens the room that each such node has.
  async enterByName(name: string): Promise<void> {
    const user = userFor(name)
    const chat = this.start(await logIn(this.url, user, '', { storage: noStorage }), true)
    await chat?.setProfile({ name: name.trim() })
    if (!chat || this.route.openRoom.value) return
    const lobby = chat.room('lobby')
    if (!lobby.role) await lobby.join()
    this.route.go(lobby.id)
  }

  async signUp(user: string, password: string, name: string, token: string): Promise<void> {
    await register(this.url, { user, password, ...(name && { name }), ...(token && { token }) })
    await this.enter(user, password)
  }

  lookAround(): void {
    this.start(null)
  }
}
