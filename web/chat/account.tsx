// The menu of the user: name, language and logout.
import type { Chat } from '@madang/chat'
import { read } from '../ui/form'
import { Icon } from '../ui/icons'
import { canNotify, isNotifying, turnNotifications } from './notify'
import { attempt, closePopup, showPopup, toast } from '../ui/overlay'
import { isGuest, leave } from './session'
import { setLanguage, texts } from './texts'

export function showAccount(button: Element, chat: Chat): void {
  showPopup(button, texts.value.menu, () => <Account chat={chat} />)
}

function Account({ chat }: { chat: Chat }) {
  const t = texts.value
  const rename = (event: SubmitEvent) => {
    event.preventDefault()
    const name = read(event.currentTarget, 'name')
    closePopup()
    if (name && name !== chat.me.name) void attempt(() => chat.call('user.set', { user: chat.me.id, name }))
  }
  const turn = async () => { if (!await turnNotifications(!isNotifying.value)) toast(() => texts.value.notifyBlocked) }
  return (
    <div class="menu">
      {!isGuest.value && (
        <form class="menu-form" onSubmit={rename}>
          <label class="field"><span>{t.displayName}</span><input name="name" defaultValue={chat.me.name} autocomplete="off" /></label>
          <button type="submit" class="button">{t.saveName}</button>
        </form>
      )}
      <button type="button" lang={t.otherLanguageCode} onClick={() => { closePopup(); setLanguage(t.otherLanguageCode) }}>
        <Icon name="globe" />{t.otherLanguage}
      </button>
      {canNotify && (
        <button type="button" onClick={() => { closePopup(); void turn() }}>
          <Icon name="bell" />{isNotifying.value ? t.notifyOff : t.notifyOn}
        </button>
      )}
      <button type="button" onClick={() => { closePopup(); void leave() }}><Icon name="logOut" />{isGuest.value ? t.logIn : t.logOut}</button>
    </div>
  )
}
