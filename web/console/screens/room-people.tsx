// The members of a room, and the users who are muted or banned there.
import type { ListedMember, RoomUser } from '@madang/chat/api'
import { Avatar } from '../../ui/avatar'
import { useConsole, useTexts } from '../context'
import { moment } from '../format'
import { Action, Badge, Empty, Loaded } from '../parts/card'
import { useConfirm } from '../parts/confirm'
import { Pager, Search, usePages } from '../parts/controls'
import { UserLink } from '../parts/names'
import { Table, type Column } from '../parts/table'
import type { Route } from '../route'
import { usePoll } from '../use-poll'
import { useModeration } from './moderation'

const limit = 50

function Person({ user, name, isMuted }: { user: string; name: string | undefined; isMuted?: boolean }) {
  const t = useTexts()
  return (
    <div class="named">
      <Avatar id={user} name={name ?? user} small />
      <UserLink user={user} name={name} />
      {isMuted && <Badge tone="warn">{t.rooms.tabs.muted}</Badge>}
    </div>
  )
}

export function Members({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const room = route.id
  const moderation = useModeration(room)
  const q = route.query['q']
  const pages = usePages<string>(q)
  const poll = usePoll(() => api.call('members', { room, q, after: pages.cursor, limit }), [q, pages.cursor])
  const isMuted = (member: ListedMember) => member.muted_until !== undefined
  const columns: Column<ListedMember>[] = [
    { title: t.user.user, kind: 'main', cell: member => <Person user={member.user} name={member.name} isMuted={isMuted(member)} /> },
    { title: t.rooms.role, cell: member => t.roles[member.role] },
    { title: t.rooms.joined, cell: member => moment(member.joined_at, t) },
  ]
  const actions = (member: ListedMember) => [
    isMuted(member) ? moderation.lift('unmute', member.user) : moderation.restrict('mute', member.user),
    moderation.restrict('ban', member.user),
  ].map((question, index) => <Action key={index} label={question.action} onClick={() => { confirm(question) }} />)
  return (
    <>
      <div class="card-head"><Search route={route} label={t.rooms.searchMembers} /></div>
      <Loaded poll={poll}>
        {page => (
          <>
            <Table
              rows={page.members} columns={columns} keyOf={member => member.user} actions={actions}
              empty={<Empty icon="people" title={q ? t.noMatch : t.rooms.noMembers} />}
            />
            <Pager pages={pages} page={page} />
          </>
        )}
      </Loaded>
    </>
  )
}

export function Restricted({ room, kind }: { room: string; kind: 'muted' | 'banned' }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const moderation = useModeration(room)
  const pages = usePages<string>()
  const poll = usePoll(() => api.call(kind === 'muted' ? 'mod.mutes' : 'mod.bans', { room, after: pages.cursor, limit }), [pages.cursor])
  const columns: Column<RoomUser>[] = [
    { title: t.user.user, kind: 'main', cell: ({ user, name }) => <Person user={user} name={name} /> },
    { title: t.rooms.ends, cell: ({ until }) => until ? moment(until, t) : t.moderation.untilLifted },
  ]
  const actions = ({ user }: RoomUser) => {
    const question = moderation.lift(kind === 'muted' ? 'unmute' : 'unban', user)
    return <Action label={question.action} onClick={() => { confirm(question) }} />
  }
  return (
    <Loaded poll={poll}>
      {page => (
        <>
          <Table
            rows={page.users} columns={columns} keyOf={({ user }) => user} actions={actions}
            empty={<Empty icon="check" title={page.more ? t.rooms.noneOnPage : t.rooms.nobody[kind]} />}
          />
          <Pager pages={pages} page={page} />
        </>
      )}
    </Loaded>
  )
}
