// The operator's own menu: notifications, password, language and logout.
import { PersonAvatar } from '../../ui/avatar'
import { useChanges, useValue } from '../../ui/live'
import { MenuItem } from '../../ui/menu-item'
import { ChangePasswordItem } from '../../ui/password/menu-item'
import { useApp, useDesk, useTexts } from './context'
import type { Desk } from './desk'
import { isMuted, toggleSound } from './sound'

export function AccountButton() {
  const { ui } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const me = useValue(desk.chat, chat => chat?.me) ?? desk.chat.me
  return (
    <button type="button" class="me" onClick={event => { ui.overlay.showPopup(event.currentTarget, t.account, () => <Menu desk={desk} />) }}>
      <PersonAvatar user={me} online={desk.isOnDuty(desk.me)} small />
      <span class="hidden">{t.account}</span>
    </button>
  )
}

function Menu({ desk: { chat } }: { desk: Desk }) {
  const { me, push } = chat
  const { ui, session, worker } = useApp()
  const t = useTexts()
  useChanges(push)
  const { state } = push
  const turnOn = async () => {
    await push.enable({ worker })
    ui.overlay.toast(() => t.pushIsOn)
  }
  return (
    <div class="menu account">
      <p class="hint">{me.name}</p>
      {state === 'off' && <MenuItem icon="bell" label={t.pushOn} run={turnOn} />}
      {state === 'on' && <MenuItem icon="bellOff" label={t.pushOff} run={() => push.disable()} />}
      {state !== 'on' && state !== 'off' && <p class="hint">{t.noPush[state]}</p>}
      <MenuItem icon="megaphone" label={isMuted.value ? t.soundOn : t.soundOff} run={toggleSound} />
      <ChangePasswordItem chat={chat} />
      <MenuItem icon="globe" label={t.otherLanguage} run={() => { ui.chooseLanguage(t.otherLanguageCode) }} />
      <MenuItem icon="logOut" label={t.logOut} run={() => session.askAndLeave()} />
    </div>
  )
}
