// The menu of the user.
import type { Chat } from '@madang/chat'
import { PersonAvatar } from '../ui/avatar'
import { useOverlay } from '../ui/context'
import { Icon } from '../ui/icons'
import { useChanges, useValue } from '../ui/live'
import { ChangePasswordItem } from '../ui/password/menu-item'
import { ConsoleItem } from './admin'
import { useApp, useTexts } from './context'
import { useDialogs } from './dialog'
import { PersonRow } from './entry'
import { MenuItem } from '../ui/menu-item'
import { useOffers } from './rights'

export function AccountButton({ chat }: { chat: Chat }) {
  const t = useTexts()
  const { showPopup } = useOverlay()
  const me = useValue(chat, () => chat.me)
  if (!useApp().host.shows('account')) return null
  return (
    <button
      type="button" class="me" aria-label={t.menu} title={t.menu}
      onClick={event => { showPopup(event.currentTarget, t.menu, () => <Account chat={chat} />) }}
    ><PersonAvatar user={me} small /></button>
  )
}

function Account({ chat }: { chat: Chat }) {
  const t = useTexts()
  const { session, ui } = useApp()
  const { closePopup } = useOverlay()
  return (
    <div class="menu account-menu">
      {!session.isGuest.value && <UserItems chat={chat} />}
      {!t.own && (
        <button type="button" lang={t.otherLanguageCode} onClick={() => { closePopup(); ui.chooseLanguage(t.otherLanguageCode) }}>
          <Icon name="globe" />{t.otherLanguage}
        </button>
      )}
      {!session.isHosted.value && <MenuItem icon="logOut" label={session.isGuest.value ? t.logIn : t.logOut} run={() => session.askAndLeave()} />}
    </div>
  )
}

// UserItems are the parts of the menu that a guest does not have.
function UserItems({ chat }: { chat: Chat }) {
  useChanges(chat.rules)
  const t = useTexts().accountMenu
  const show = useDialogs(chat)
  const { host, session } = useApp()
  const { canEditProfile, canRequestContacts } = useOffers(chat)
  return (
    <>
      <ul><PersonRow user={chat.me} /></ul>
      <hr />
      {canEditProfile && <MenuItem icon="person" label={t.profile} run={() => show('Profile', t.profile)} />}
      {canRequestContacts && <MenuItem icon="people" label={t.contacts} run={() => show('Contacts', t.contacts)} />}
      <MenuItem icon="bell" label={t.notifications} run={() => show('Notifications', t.notifications)} />
      <MenuItem icon="lock" label={t.privacy} run={() => show('Privacy', t.privacy)} />
      {host.shows('devices') && <MenuItem icon="device" label={t.devices} run={() => show('Devices', t.devices)} />}
      {!session.isHosted.value && !session.isTrial.value && <ChangePasswordItem chat={chat} />}
      {chat.rules.isAdmin && <MenuItem icon="sliders" label={t.rules} run={() => show('Rules', t.rules)} />}
      <ConsoleItem chat={chat} />
      <hr />
    </>
  )
}
