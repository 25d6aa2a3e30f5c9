// The forms and lists that the account's screen opens.

import type { Problem } from '@madang/chat'
import { useChat, useSnapshot } from '@madang/chat/react'
import { useEffect, useState } from 'react'
import { usePhone, useSession } from '../../session/context'
import { useTexts } from '../look'
import { Avatar } from '../parts/avatar'
import { Button, Label } from '../parts/basics'
import { Field, verbatim } from '../parts/fields'
import { SheetForm } from '../parts/form'
import { Question, useOverlay } from '../parts/overlay'
import { Loaded, Notice, Row, Section } from '../parts/rows'
import type { Texts } from '../texts/en'
import { presenceOf } from '../words'
import { useAccounts } from './accounts'

/** A login refuses a wrong password as unauthenticated, a change of the password as forbidden. */
const wrongPassword = (code: string, t: Texts) => (thrown: unknown) => (thrown as Partial<Problem>).code === code ? t.wrongPassword : undefined

export function NameSheet() {
  const t = useTexts()
  const chat = useChat()
  const [first] = useState(chat.me.name)
  const [name, setName] = useState(first)
  return (
    <SheetForm title={t.editName} button={t.save} action={() => chat.setProfile({ name: name.trim() })} isIncomplete={name.trim() === ''}>
      <Field label={t.displayName} defaultValue={first} onChangeText={setName} autoComplete="name" />
    </SheetForm>
  )
}

export function PasswordSheet() {
  const t = useTexts()
  const chat = useChat()
  const { toast } = useOverlay()
  const [oldPassword, setOldPassword] = useState('')
  const [password, setPassword] = useState('')
  const rule = t.cause.shortPassword(useAccounts().minPasswordLength)
  const save = () => chat.setProfile({ oldPassword, password }).then(() => { toast(t.saved) })
  return (
    <SheetForm title={t.changePassword} button={t.save} action={save} describe={wrongPassword('forbidden', t)} isIncomplete={!oldPassword || !password}>
      <Field label={t.oldPassword} onChangeText={setOldPassword} secureTextEntry autoComplete="current-password" {...verbatim} />
      <Field label={t.newPassword} rule={rule} onChangeText={setPassword} secureTextEntry autoComplete="new-password" {...verbatim} />
    </SheetForm>
  )
}

export function DeleteSheet() {
  const t = useTexts()
  const session = useSession()
  const needsPassword = !usePhone().login
  const [password, setPassword] = useState('')
  return (
    <SheetForm
      title={t.deleteAccount} button={t.deleteAccount} action={() => session.deleteAccount(password || undefined)} describe={wrongPassword('unauthenticated', t)}
      isIncomplete={needsPassword && !password} isDanger
    >
      <Label>{t.deleteAccountAsk}</Label>
      {needsPassword && <Field label={t.password} onChangeText={setPassword} secureTextEntry autoComplete="current-password" {...verbatim} />}
    </SheetForm>
  )
}

export function BlockedSheet() {
  const t = useTexts()
  const { attempt } = useOverlay()
  const blocks = useSnapshot(useChat().blocks)
  return (
    <>
      <Section title={t.blockedUsers} />
      {blocks.items.map(user => (
        <Row key={user.id} title={user.name} note={`@${user.id}`} picture={<Avatar user={user} />}>
          <Button title={t.unblock} label={t.about(t.unblock, user.name)} kind="quiet" isSmall onPress={() => { attempt(() => blocks.remove(user.id)) }} />
        </Row>
      ))}
      {blocks.items.length === 0 && <Loaded resource={blocks}><Notice hint={t.noBlocked} /></Loaded>}
    </>
  )
}

export function DevicesSheet() {
  const t = useTexts()
  const chat = useChat()
  const [chosen, setChosen] = useState<string>()
  const devices = useSnapshot(chat.devices)
  useEffect(() => { chat.devices.reload().catch(() => {}) }, [chat]) // the list has no topic, and shows its own problem
  if (chosen !== undefined) {
    return <Question question={t.logOutDeviceAsk(chosen)} title={t.logOut} action={() => devices.remove(chosen)} onEnd={() => { setChosen(undefined) }} />
  }
  return (
    <>
      <Section title={t.devices} />
      {devices.items.map(({ id, current, connected, lastActiveAt }) => (
        <Row key={id} icon="device" title={id} note={current ? t.thisDevice : presenceOf(connected, lastActiveAt, t)}>
          {!current && <Button title={t.logOut} label={t.about(t.logOut, id)} kind="quiet" isSmall onPress={() => { setChosen(id) }} />}
        </Row>
      ))}
      <Loaded resource={devices} />
    </>
  )
}
