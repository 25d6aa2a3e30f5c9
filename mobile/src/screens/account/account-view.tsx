import type { Privacy } from '@madang/chat'
import { useChat, useSnapshot } from '@madang/chat/react'
import { ScrollView } from 'react-native'
import { usePhone, useSession } from '../../session/context'
import { useTexts, type LookProps } from '../look'
import { Avatar } from '../parts/avatar'
import { useOverlay } from '../parts/overlay'
import { Row, Section, SwitchRow } from '../parts/rows'
import { Header, Page, Screen } from '../parts/screen'
import { Profile } from '../people/person'
import { useEnablePush } from '../push-offer'
import { useAccountRights } from './rights'
import { BlockedSheet, DeleteSheet, DevicesSheet, NameSheet, PasswordSheet } from './sheets'

export interface AccountViewProps extends LookProps {
  onBack?: () => void
}

/** AccountView has the user's profile, privacy and devices. It logs the user out, and deletes the account. */
export function AccountView({ theme, texts, onBack }: AccountViewProps) {
  return <Screen theme={theme} texts={texts}><Account onBack={onBack} /></Screen>
}

function Account({ onBack }: AccountViewProps) {
  const t = useTexts()
  const chat = useChat()
  const phone = usePhone()
  const session = useSession()
  const enablePush = useEnablePush()
  const { attempt, confirm, show } = useOverlay()
  const settings = useSnapshot(chat.settings)
  const { canEditProfile, canDeleteAccount } = useAccountRights()
  const { me } = chat
  const setPrivacy = (change: Partial<Privacy>) => { attempt(() => settings.setPrivacy(change)) }
  const changePicture = async () => {
    const [picture] = await phone.pictures?.pick(1) ?? []
    if (picture) await chat.setAvatar(picture.data)
  }
  const askToLogOut = () => {
    const { unsent } = chat
    confirm(unsent ? t.logoutDropsUnsent(unsent) : t.logOutAsk, unsent ? t.logOutAnyway : t.logOut, () => session.logOut())
  }
  return (
    <Page>
      <Header title={t.account} onBack={onBack} />
      <ScrollView>
        <Profile picture={<Avatar user={me} size={80} />} name={me.name} note={`@${me.id}`} />
        {canEditProfile && <Row icon="edit" title={t.editName} onPress={() => { show(t.editName, <NameSheet />) }} />}
        {canEditProfile && phone.pictures && <Row icon="picture" title={t.changePicture} onPress={() => { attempt(changePicture) }} />}
        {phone.notifications && (session.isPushOn ? <Row icon="bell" title={t.pushIsOn} /> : <Row icon="bellOff" title={t.enablePush} onPress={enablePush} />)}

        <Section title={t.privacy} />
        {settings.status === 'ready' && (
          <>
            <SwitchRow icon="check" title={t.sendReceipts} isOn={!settings.privacy.hideReceipts} onChange={isOn => { setPrivacy({ hideReceipts: !isOn }) }} />
            <SwitchRow icon="person" title={t.showOnline} isOn={!settings.privacy.hidePresence} onChange={isOn => { setPrivacy({ hidePresence: !isOn }) }} />
          </>
        )}
        <Row icon="block" title={t.blockedUsers} onPress={() => { show(t.blockedUsers, <BlockedSheet />) }} />

        <Section title={t.security} />
        <Row icon="device" title={t.devices} onPress={() => { show(t.devices, <DevicesSheet />) }} />
        {!phone.login && <Row icon="lock" title={t.changePassword} onPress={() => { show(t.changePassword, <PasswordSheet />) }} />}
        <Row icon="logOut" title={t.logOut} onPress={askToLogOut} />
        {canDeleteAccount && <Row icon="trash" title={t.deleteAccount} isDanger onPress={() => { show(t.deleteAccount, <DeleteSheet />) }} />}
      </ScrollView>
    </Page>
  )
}
