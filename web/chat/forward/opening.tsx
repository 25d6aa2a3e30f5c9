// Opens the dialog that forwards a message. Its code loads on first use.
import type { Chat, Message } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import type { AppState } from '../context'

export async function showForward({ session, texts, ui }: AppState, chat: Chat, message: Message): Promise<void> {
  const { userChanges } = chat
  const part = await loadPart(() => import('./forward'), 'Forward').catch(() => {
    ui.overlay.toast(() => texts.value.list.loadFailed)
  })
  if (!part || session.chat.value !== chat || chat.userChanges !== userChanges) return
  await ui.overlay.showDialog(texts.value.forward, close => (
    <part.Forward chat={chat} message={message} close={close} />
  ))
}
