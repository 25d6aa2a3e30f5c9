// Opens the dialog of a report. Its code loads at the first use.
import type { Chat, Message, Room } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import type { useApp } from './context'

export async function showReport({ texts, ui }: ReturnType<typeof useApp>, chat: Chat, room: Room, { seq = 0, from }: Message): Promise<void> {
  const loaded = await loadPart(() => import('./report'), 'Report').catch(() => { ui.overlay.toast(() => texts.value.list.loadFailed) })
  if (!loaded) return
  await ui.overlay.showDialog(texts.value.report, close => <loaded.Report chat={chat} room={room} seq={seq} writer={from} close={close} />)
}
