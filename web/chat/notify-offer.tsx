// The offer to turn on push, above the list of rooms. After an answer it returns only with the next login.
import type { Chat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { Icon, IconButton } from '../ui/icons'
import { useChanges } from '../ui/live'
import { useApp, useTexts } from './context'
import { useDialogs } from './dialog'
import { offerKey } from './notify'

export function NotifyOffer({ chat }: { chat: Chat }) {
  useChanges(chat.push)
  const t = useTexts()
  const { notifier, ui } = useApp()
  const show = useDialogs(chat)
  const isAnswered = useSignal(false)
  const { state } = chat.push
  if (!notifier.worker || isAnswered.value || chat.local.get(offerKey) || !['off', 'needs-install'].includes(state)) return null

  const dismiss = () => {
    chat.local.set(offerKey, true)
    isAnswered.value = true
  }
  const explain = () => show('Notifications', t.accountMenu.notifications)
  const accept = async () => {
    if (state === 'off') await notifier.turnOn(chat).catch(() => undefined) // the dialog says what is in the way
    dismiss()
    if (chat.push.state === 'on') ui.overlay.toast(() => t.notifyIsOn)
    else await explain()
  }
  return (
    <div class="offer">
      <Icon name="bell" />
      <p>{t.notifyOffer} <button type="button" class="link" onClick={() => { void accept() }}>{t.notifyOn}</button></p>
      <IconButton icon="close" label={t.notNow} onClick={dismiss} />
    </div>
  )
}
