// The dialog in which users change their name and picture. A node without uploads takes the address of a picture.
import { useSignal } from '@preact/signals'
import { ownPicture, PersonAvatar } from '../../ui/avatar'
import { AvatarChoice } from '../../ui/files/avatar-choice'
import { useFileLimits } from '../../ui/files/hooks'
import { useChanges } from '../../ui/live'
import { useApp } from '../context'
import { DialogForm } from '../dialog-form'
import { notBlank } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts } from './texts'

export function Profile({ chat, title, close }: DialogProps) {
  const t = useAccountTexts()
  const { url } = useApp().ui.place
  useChanges(chat)
  const canUpload = useFileLimits(chat) !== undefined
  const { me } = chat
  const typedName = useSignal(me.name)
  const typedPicture = useSignal(me.avatar ?? '')
  const name = typedName.value.trim()
  const avatar = canUpload ? me.avatar ?? '' : typedPicture.value.trim()
  // Unchanged fields are not sent, so that those from a token's claims keep following the issuer.
  const save = async () => {
    const change = { ...name !== me.name && { name }, ...avatar !== (me.avatar ?? '') && { avatar: avatar || null } }
    if (Object.keys(change).length > 0) await chat.setProfile(change)
  }
  const typePicture = (field: HTMLInputElement) => {
    const address = field.value.trim()
    const canSave = !address || address === me.avatar || ownPicture(address, url)
    field.setCustomValidity(canSave ? '' : t.account.pictureHint(new URL(url).host))
    typedPicture.value = field.value
  }
  return (
    <DialogForm title={title} action={t.save} submit={save} close={close}>
      <div class="own-profile">
        <PersonAvatar user={{ id: me.id, name, avatar }} />
        <p class="hint">{t.userName}<b>{me.id}</b></p>
      </div>
      {canUpload && <AvatarChoice owner={chat} hasPicture={avatar !== ''} />}
      <label class="field">
        <span>{t.displayName}</span>
        <input required pattern={notBlank} autocomplete="name" value={typedName.value} onInput={event => { typedName.value = event.currentTarget.value }} />
      </label>
      {!canUpload && (
        <label class="field">
          <span>{t.account.picture}</span>
          <input inputMode="url" autocomplete="off" autocapitalize="off" value={typedPicture.value} onInput={event => { typePicture(event.currentTarget) }} />
          <span>{t.account.pictureHint(new URL(url).host)}</span>
        </label>
      )}
    </DialogForm>
  )
}
