// A guest connection that lets a viewer read while the site's token callback fails.
import { connect, type Chat } from '@madang/chat'

export class StandIn {
  guest: Chat | undefined
  #chat: Chat | null = null
  #unfollow: (() => void) | undefined

  // changed is called when guest changes outside of follow.
  constructor(private readonly changed: () => void) {}

  // follow provides a guest for as long as this chat retries its first login.
  follow(chat: Chat | null): void {
    if (chat === this.#chat) return
    this.#unfollow?.()
    this.#chat = chat
    this.#unfollow = chat?.on('change', () => {
      if (this.#update()) this.changed()
    })
    this.#update()
  }

  #update(): boolean {
    const url = this.#chat?.loginFailed ? this.#chat.url : undefined
    if (!url === !this.guest) return false
    void this.guest?.close()
    this.guest = url ? connect({ url, viewer: true }) : undefined
    return true
  }
}
