// The dialog with what others see of the user, the blocked users, and the user's own data.
import type { Chat, Privacy as Choices } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useRef } from 'preact/hooks'
import { useChanges } from '../../ui/live'
import { useApp } from '../context'
import { Action, PersonRow } from '../entry'
import { isEmpty, LoadState } from '../loading'
import { OwnData } from './own-data'
import { Sheet, Switch } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts } from './texts'

export function Privacy({ chat, title, close }: DialogProps) {
  const { blocks } = chat
  useChanges(blocks)
  const t = useAccountTexts().account
  return (
    <Sheet title={title} close={close}>
      <Switches chat={chat} />
      <h3>{t.blocked}</h3>
      <ul>
        {blocks.items.map(user => <PersonRow key={user.id} user={user}><Action label={t.unblock} run={() => blocks.remove(user.id)} /></PersonRow>)}
      </ul>
      <LoadState resource={blocks} />
      {isEmpty(blocks) && <p class="hint">{t.noBlocked}</p>}
      <OwnData chat={chat} />
    </Sheet>
  )
}

function Switches({ chat: { settings } }: { chat: Chat }) {
  useChanges(settings)
  const t = useAccountTexts().account
  const { attempt } = useApp().ui.overlay
  const unsaved = useSignal<Choices | null>(null)
  const saving = useRef(Promise.resolve())
  const shown = unsaved.value ?? settings.privacy
  // Both choices are one setting, so the changes are saved in order.
  const change = (part: Partial<Choices>) => {
    const wanted = unsaved.value = { ...shown, ...part }
    saving.current = saving.current.then(async () => {
      await attempt(() => settings.setPrivacy(part))
      if (unsaved.value === wanted) unsaved.value = null
    })
  }
  if (settings.status !== 'ready') return <LoadState resource={settings} />
  return (
    <>
      <Switch label={t.sendReceipts} hint={t.sendReceiptsHint} isOn={!shown.hideReceipts} change={isOn => { change({ hideReceipts: !isOn }) }} />
      <Switch label={t.showOnline} hint={t.showOnlineHint} isOn={!shown.hidePresence} change={isOn => { change({ hidePresence: !isOn }) }} />
    </>
  )
}
