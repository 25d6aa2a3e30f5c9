// The menu of the user: name, language and logout.
import type { Chat } from '@madang/chat'
import { PersonAvatar } from '../ui/avatar'
import { useOverlay } from '../ui/context'
import { read } from '../ui/form'
import { Icon } from '../ui/icons'
import { useValue } from '../ui/live'
import { useApp, useTexts } from './context'
import { canNotify } from './notify'

export function AccountButton({ chat }: { chat: Chat }) {
  const t = useTexts()
  const { showPopup } = useOverlay()
  const me = useValue(chat, () => chat.me)
  return (
    <button
      type="button" class="me" aria-label={t.menu} title={t.menu}
      onClick={event => { showPopup(event.currentTarget, t.menu, () => <Account chat={chat} />) }}
    ><PersonAvatar user={me} small /></button>
  )
}

function Account({ chat }: { chat: Chat }) {
  const t = useTexts()
  const { session, notifier, ui } = useApp()
  const { attempt, closePopup, toast } = useOverlay()
  const rename = (event: SubmitEvent) => {
    event.preventDefault()
    const name = read(event.currentTarget, 'name')
    closePopup()
    if (name && name !== chat.me.name) void attempt(() => chat.call('user.set', { user: chat.me.id, name }))
  }
  const turn = async () => { if (!await notifier.turn(!notifier.isOn.value)) toast(() => t.notifyBlocked) }
  return (
    <div class="menu">
      {!session.isGuest.value && (
        <form class="menu-form" onSubmit={rename}>
          <label class="field"><span>{t.displayName}</span><input name="name" defaultValue={chat.me.name} autocomplete="off" /></label>
          <button type="submit" class="button">{t.saveName}</button>
        </form>
      )}
      <button type="button" lang={t.otherLanguageCode} onClick={() => { closePopup(); ui.chooseLanguage(t.otherLanguageCode) }}>
        <Icon name="globe" />{t.otherLanguage}
      </button>
      {canNotify && (
        <button type="button" onClick={() => { closePopup(); void turn() }}>
          <Icon name="bell" />{notifier.isOn.value ? t.notifyOff : t.notifyOn}
        </button>
      )}
      {!session.isHosted.value && (
        <button type="button" onClick={() => { closePopup(); void session.leave() }}>
          <Icon name="logOut" />{session.isGuest.value ? t.logIn : t.logOut}
        </button>
      )}
    </div>
  )
}
