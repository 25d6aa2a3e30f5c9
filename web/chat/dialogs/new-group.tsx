// The dialog that creates a room with its members.
import type { User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { read } from '../../ui/form'
import { useChanges } from '../../ui/live'
import { useApp, useTexts } from '../context'
import { DialogForm } from '../dialog-form'
import { PeoplePicker } from '../people-picker'
import { notBlank } from './parts'
import type { DialogProps } from './props'

// newId returns an id that nobody has, with the words of the name where ids can have them.
function newId(name: string): string {
  const words = name.toLowerCase().match(/[a-z0-9]+/g)?.join('-').slice(0, 60) ?? 'room'
  const [random = 0] = crypto.getRandomValues(new Uint32Array(1))
  return `${words}-${random.toString(36)}`
}

export function NewGroup({ chat, title, close }: DialogProps) {
  useChanges(chat.rules)
  const t = useTexts()
  const { route } = useApp()
  const members = useSignal<readonly User[]>([])
  const create = async (form: HTMLFormElement) => {
    const name = read(form, 'name')
    const kind = read(form, 'kind') === 'public' ? 'public' : 'private'
    const room = await chat.create(newId(name), { kind, name, members: members.value.map(({ id }) => id) })
    route.go(room.id)
  }
  return (
    <DialogForm title={title} action={t.create} submit={create} close={close}>
      <label class="field"><span>{t.list.groupName}</span><input name="name" required pattern={notBlank} autocomplete="off" /></label>
      <div class="options">
        <label class="option">
          <input type="radio" name="kind" value="private" defaultChecked />
          <span>{t.list.isPrivate}<small>{t.list.privateHint}</small></span>
        </label>
        <label class="option">
          <input type="radio" name="kind" value="public" />
          <span>{t.list.isPublic}<small>{t.list.publicHint}</small></span>
        </label>
      </div>
      <PeoplePicker chat={chat} label={t.list.groupMembers} chosen={members} />
      {chat.rules.values.acceptInvitations && members.value.length > 0 && <p class="hint">{t.list.mustAccept}</p>}
    </DialogForm>
  )
}
