// Opens the dialogs of the list and of the account. Their code loads at the first use.
import type { Chat } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useApp } from './context'
import type * as Dialogs from './dialogs/dialogs'

export function useDialogs(chat: Chat): (name: keyof typeof Dialogs, title: string) => Promise<void> {
  const { session, texts, ui: { overlay } } = useApp()
  return async (name, title) => {
    const dialogs = await loadPart(() => import('./dialogs/dialogs'), 'NewGroup').catch(() => { overlay.toast(() => texts.value.list.loadFailed) })
    if (!dialogs || session.chat.value !== chat) return
    const Content = dialogs[name]
    await overlay.showDialog(title, close => <Content chat={chat} title={title} close={close} />)
  }
}
