// The members of a room, each with a menu for moderators.
import type { Chat, Member, Role, Room } from '@madang/chat'
import { rankOf } from '@madang/chat/display'
import { useUi } from '../../ui/context'
import { IconButton } from '../../ui/icons'
import { useApp, useTexts } from '../context'
import { MenuItem } from '../../ui/menu-item'
import { handleOf, PersonLine } from '../person'
import { showProfile } from '../profile-card'
import { showRestrict } from '../restrict'
import { useRights } from '../rights'
import { MemberSearch } from './member-search'
import { usePanelTexts } from './texts'

const roles = ['owner', 'operator', 'member'] as const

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
  const ui = useUi()
  const { ask } = ui.overlay
  const { canManage } = useRights(chat, room)
  const { moderation } = room
  const offered = roles.filter(next => next !== role && !(next === 'owner' && room.managed))
  const appoint = async (next: Role) => {
    if (next !== 'owner' || await ask(t.ownerAsk(user.name), t.make.owner)) await moderation.setRole(user.id, next)
  }
  const remove = async () => {
    if (await ask(t.removeAsk(user.name), t.remove)) await moderation.kick(user.id)
  }
  const restrict = (act: 'mute' | 'ban') => showRestrict(ui, { room, user, act })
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
