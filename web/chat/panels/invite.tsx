// The dialog that invites people to a room. A moderator can lift a ban that stands in the way.
import type { Chat, Problem, Room, User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useOverlay } from '../../ui/context'
import { DialogForm } from '../dialog-form'
import { PeoplePicker } from '../people-picker'
import { useRights } from '../rights'
import { usePanelTexts } from './texts'

function isBecauseOfBan(err: unknown): boolean {
  const { code, title = '' } = err as Partial<Problem>
  return code === 'conflict' && title.includes('is banned')
}

export function Invite({ chat, room, close }: { chat: Chat; room: Room; close: () => void }) {
  const t = usePanelTexts()
  const { toast } = useOverlay()
  const { canModerate } = useRights(chat, room)
  const chosen = useSignal<readonly User[]>([])
  const refused = useSignal<readonly User[]>([])
  const banned = refused.value.filter(user => chosen.value.includes(user))
  const liftsBans = canModerate && banned.length > 0

  const invite = async (user: User) => {
    if (liftsBans && banned.includes(user)) await room.moderation.unban(user.id)
    try {
      await room.invite(user.id)
      chosen.value = chosen.value.filter(other => other !== user)
    } catch (err) {
      if (!isBecauseOfBan(err)) throw err
      refused.value = [...new Set([...refused.value, user])]
    }
  }
  // The chips that remain are those of the users who are not invited yet.
  const inviteAll = async () => {
    const users = chosen.value
    for (const user of users) await invite(user)
    const invited = users.length - chosen.value.length
    if (invited > 0) toast(() => chat.rules.values.acceptInvitations ? t.invitationsSent(invited) : t.added(invited))
    return chosen.value.length === 0
  }
  return (
    <DialogForm title={t.invitePeople} action={liftsBans ? t.unbanAndInvite : t.invite} submit={inviteAll} close={close} isIncomplete={!chosen.value.length}>
      <PeoplePicker chat={chat} label={t.whomToInvite} chosen={chosen} except={room.memberList.items.map(({ user }) => user.id)} />
      {banned.length > 0 && (
        <p class="problem" role="alert">{t.areBanned(banned.map(({ name }) => name))} {canModerate ? t.liftBan : t.askToLiftBan}</p>
      )}
    </DialogForm>
  )
}
