import type { Chat } from '@madang/chat'

export interface DialogProps {
  chat: Chat
  title: string
  close: () => void
}
