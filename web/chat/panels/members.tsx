// The members of a room, each with a menu for moderators.
import type { Chat, Member, Role, Room, User } from '@madang/chat'
import { rankOf } from '@madang/chat/display'
import { useOverlay } from '../../ui/context'
import { read } from '../../ui/form'
import { IconButton } from '../../ui/icons'
import { durationOf } from '../../ui/time'
import { useApp, useTexts } from '../context'
import { DialogForm } from '../dialog-form'
import { MenuItem } from '../../ui/menu-item'
import { handleOf, PersonLine } from '../person'
import { showProfile } from '../profile-card'
import { useRights } from '../rights'
import { MemberSearch } from './member-search'
import { usePanelTexts } from './texts'

const roles = ['owner', 'operator', 'member'] as const
const restrictionSeconds = [600, 3600, 8 * 3600, 24 * 3600]

export function Members({ chat, room }: { chat: Chat; room: Room }) {
  const app = useApp()
  const t = useTexts()
  const own = usePanelTexts()
  const { rank, canModerate } = useRights(chat, room)
  const online = new Set(room.people?.map(({ id }) => id))
  const row = (member: Member) => {
    const { user, role, muted } = member
    const isMe = user.id === chat.me.id
    const note = [isMe && t.you, role !== 'member' && own.role[role], muted && own.isMuted].filter(Boolean).join(' · ')
    const manage = (event: MouseEvent) => {
      app.ui.overlay.showPopup(event.currentTarget as Element, own.manage(user.name), () => <Manage chat={chat} room={room} member={member} />)
    }
    return (
      <li class="member" key={user.id}>
        <button type="button" class="person" onClick={event => { showProfile(app, chat, user, event.currentTarget) }}>
          <PersonLine user={user} note={note || handleOf(user)} online={online.has(user.id)} />
        </button>
        {canModerate && !isMe && rank > rankOf(role) && <IconButton icon="more" label={own.manage(user.name)} onClick={manage} />}
      </li>
    )
  }
  return (
    <>
      <h2 class="panel-heading">{room.members === undefined ? own.members : t.members(room.members)}</h2>
      <MemberSearch room={room} row={row} />
    </>
  )
}

function Manage({ chat, room, member: { user, role, muted } }: { chat: Chat; room: Room; member: Member }) {
  const t = usePanelTexts()
  const { ask, showDialog } = useOverlay()
  const { canManage } = useRights(chat, room)
  const { moderation } = room
  const offered = roles.filter(next => next !== role && !(next === 'owner' && room.managed))
  const appoint = async (next: Role) => {
    if (next !== 'owner' || await ask(t.ownerAsk(user.name), t.make.owner)) await moderation.setRole(user.id, next)
  }
  const remove = async () => {
    if (await ask(t.removeAsk(user.name), t.remove)) await moderation.kick(user.id)
  }
  const restrict = (act: 'mute' | 'ban') => showDialog(t[act].title(user.name), close => <Restrict room={room} user={user} act={act} close={close} />)
  return (
    <div class="menu">
      {canManage && offered.map(next => <MenuItem key={next} icon="person" label={t.make[next]} run={() => appoint(next)} />)}
      {muted
        ? <MenuItem icon="bell" label={t.lists.mutes.lift} run={() => moderation.unmute(user.id)} />
        : <MenuItem icon="bellOff" label={t.mute.action} run={() => restrict('mute')} />}
      <MenuItem icon="logOut" label={t.remove} run={remove} isDanger />
      <MenuItem icon="block" label={t.ban.action} run={() => restrict('ban')} isDanger />
    </div>
  )
}

function Restrict({ room, user, act, close }: { room: Room; user: User; act: 'mute' | 'ban'; close: () => void }) {
  const t = useTexts()
  const own = usePanelTexts()
  const submit = (form: HTMLFormElement) => {
    const seconds = Number(read(form, 'seconds'))
    const reason = read(form, 'reason')
    return room.moderation[act](user.id, { ...seconds > 0 && { seconds }, ...reason && { reason } })
  }
  return (
    <DialogForm title={own[act].title(user.name)} action={own[act].action} submit={submit} close={close} isDanger>
      <p>{own[act].effect}</p>
      <label class="field">
        <span>{own.duration}</span>
        <select name="seconds">
          {(act === 'mute' ? [...restrictionSeconds, 0] : [0, ...restrictionSeconds]).map(seconds => (
            <option key={seconds} value={seconds}>{seconds ? durationOf(seconds, t) : own.untilLifted}</option>
          ))}
        </select>
      </label>
      <label class="field"><span>{own.reason}</span><input name="reason" maxLength={80} autocomplete="off" /></label>
    </DialogForm>
  )
}
