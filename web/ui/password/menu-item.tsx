import type { Chat } from '@madang/chat'
import { loadPart } from '@madang/chat/parts'
import { useUi } from '../context'
import { MenuItem } from '../menu-item'

export function ChangePasswordItem({ chat }: { chat: Chat }) {
  const ui = useUi()
  const open = async () =>
    (await loadPart(() => import('./change-password'), 'showChangePassword')).showChangePassword(
      ui,
      chat.me.id,
      params => chat.call('user.set', params),
    )
  return <MenuItem icon="key" label={ui.texts.value.changePassword} run={open} />
}
