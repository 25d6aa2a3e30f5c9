// The panel beside a room: who belongs to it, and what its owners and operators can do.
import type { Chat, Room, User } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { PersonAvatar } from '../ui/avatar'
import { useOverlay } from '../ui/context'
import { Icon, IconButton } from '../ui/icons'
import { useChanges } from '../ui/live'
import { useApp, useTexts } from './context'
import { Invite } from './invite'

type Role = 'owner' | 'operator' | 'member'
interface Member { user: string; name?: string; avatar?: string; role: Role; muted_until?: number }
interface Page { members: Member[]; total: number; next?: string; more: boolean }

const asUser = ({ user, name, avatar }: Member): User => ({ id: user, name: name ?? user, ...avatar && { avatar } })
const rank = { owner: 2, operator: 1, member: 0 }

export function Members({ chat, room, close }: { chat: Chat; room: Room; close: () => void }) {
  useChanges(room)
  const t = useTexts()
  const { route } = useApp()
  const { ask, attempt, showPopup } = useOverlay()
  const page = useSignal<Page>({ members: [], total: 0, more: false })
  const load = async (after?: string) => {
    const next = await chat.call<Page>('members', { room: room.id, limit: 100, ...after && { after } })
    page.value = after ? { ...next, members: [...page.value.members, ...next.members] } : next
  }
  useEffect(() => { void attempt(load) }, [room, room.role, room.members, room.online])

  // act makes a call of a moderator and shows the members as they are then.
  const act = (method: string, params: object = {}) => attempt(async () => {
    await chat.call(method, { room: room.id, ...params })
    await load()
  })
  const online = new Set(room.people?.map(u => u.id))
  const mine = rank[room.role as Role | undefined ?? 'member']
  const leave = async () => {
    if (await ask(t.leaveAsk(room.name), t.leave)) await attempt(() => room.leave().then(() => { route.go('') }))
  }
  const manage = (member: Member) => (event: MouseEvent) => {
    showPopup(event.currentTarget as Element, t.manage(member.name ?? member.user), () => <Manage chat={chat} member={member} mine={mine} act={act} />)
  }
  return (
    <section
      class="details" aria-label={t.details}
      onKeyDown={event => { if (event.key === 'Escape') close() }}
    >
      <header class="bar">
        <h2>{t.members(page.value.total)}</h2>
        <IconButton icon="close" label={t.close} onClick={close} />
      </header>
      <div class="list">
        {mine > 0 && <Invite chat={chat} invite={user => attempt(() => room.invite(user).then(() => load()))} />}
        <ul>
          {page.value.members.map(member => {
            const user = asUser(member)
            return (
              <li class="member" key={user.id}>
                <PersonAvatar user={user} online={online.has(user.id)} small />
                <span class="member-name">{user.name}{user.id === chat.me.id && ` (${t.you})`}</span>
                {member.role !== 'member' && <span class="role">{t.role[member.role]}</span>}
                {user.id !== chat.me.id && <IconButton icon="more" label={t.manage(user.name)} onClick={manage(member)} />}
              </li>
            )
          })}
        </ul>
        {page.value.more && <button type="button" class="button" onClick={() => { void attempt(() => load(page.value.next)) }}>{t.more}</button>}
        {mine > 0 && <Settings room={room} act={act} />}
        {room.role && <button type="button" class="button button-danger" onClick={() => { void leave() }}>{t.leave}</button>}
      </div>
    </section>
  )
}

type Act = (method: string, params?: object) => Promise<void>

function Settings({ room, act }: { room: Room; act: Act }) {
  useChanges(room)
  const t = useTexts()
  return (
    <div class="settings">
      <button type="button" class="button" onClick={() => { void act(room.frozen ? 'mod.unfreeze' : 'mod.freeze') }}>
        <Icon name="lock" />{room.frozen ? t.unfreeze : t.freeze}
      </button>
      <label class="field field-row">
        <span>{t.slow}</span>
        <select value={room.slowMode} onChange={event => { void act('mod.slow', { seconds: Number(event.currentTarget.value) }) }}>
          {[...new Set([0, 5, 10, 30, 60, room.slowMode])].map(n => <option key={n} value={n}>{n ? t.seconds(n) : t.slowOff}</option>)}
        </select>
      </label>
    </div>
  )
}

function Manage({ chat, member, mine, act }: { chat: Chat; member: Member; mine: number; act: Act }) {
  const t = useTexts()
  const { route } = useApp()
  const { ask, closePopup } = useOverlay()
  const { user, name = user, role } = member
  const item = (label: string, run: () => unknown) => (
    <button type="button" key={label} onClick={() => { closePopup(); void run() }}>{label}</button>
  )
  const ban = async () => { if (await ask(t.banAsk(name), t.ban)) await act('mod.ban', { user }) }
  return (
    <div class="menu">
      {!route.onlyRoom.value && item(t.message, () => { route.go(chat.direct(user).id) })}
      {mine === rank.owner && role === 'member' && item(t.makeOperator, () => act('mod.role', { user, role: 'operator' }))}
      {mine === rank.owner && role === 'operator' && item(t.makeMember, () => act('mod.role', { user, role: 'member' }))}
      {mine > rank[role] && [
        item(t.mute, () => act('mod.mute', { user, seconds: 600 })),
        item(t.unmute, () => act('mod.unmute', { user })),
        item(t.kick, () => act('mod.kick', { user })),
        item(t.ban, ban),
      ]}
    </div>
  )
}
