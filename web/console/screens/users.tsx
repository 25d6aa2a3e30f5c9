// The search for a user. Any id can be opened, because a user who logs in with a JWT has no stored profile.
import type { Profile } from '@madang/chat/api'
import { Avatar } from '../../ui/avatar'
import { useOverlay } from '../../ui/context'
import { useAddressOf, useConsole, useTexts } from '../context'
import { moment } from '../format'
import { Badge, Empty, Head, Loaded } from '../parts/card'
import { Pager, Search, usePages } from '../parts/controls'
import { UserLink } from '../parts/names'
import { Table, type Column } from '../parts/table'
import { changed, type Route } from '../route'
import { usePoll } from '../use-poll'
import { hasLoggedIn } from './user'
import { Invite } from './user-links'

export function Users({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const addressOf = useAddressOf()
  const q = route.query['q']
  const pages = usePages<string>(q)
  const poll = usePoll(() => api.call('user.search', { q, after: pages.cursor, limit: 50 }), [q, pages.cursor])
  const overlay = useOverlay()
  // An exact id wins over another spelling or a display name. Several matches stay in the list.
  const open = (typed: string) => void overlay.attempt(async () => {
    const { users } = await api.call('user.search', { q: typed, limit: 200 })
    const [match, second] = users.filter(({ user, name }) => [user, name].some(text => text?.toLowerCase() === typed.toLowerCase()))
    const isExact = !match || users.some(({ user }) => user === typed) || await hasLoggedIn(api, typed)
    location.hash = isExact ? addressOf('users', typed) : second ? changed(route, { q: typed }) : addressOf('users', match.user)
  })
  const columns: Column<Profile>[] = [
    { title: t.user.user, kind: 'main', cell: profile => <Person profile={profile} /> },
    { title: t.user.created, cell: profile => moment(profile.created_at, t) },
  ]
  return (
    <>
      <Head title={t.screens.users} about={t.user.about}><Invite route={route} /></Head>
      <div class="toolbar toolbar-start">
        <Search route={route} label={t.user.search} onEnter={open} />
        {q && <a class="button" href={addressOf('users', q)}>{t.user.open(q)}</a>}
      </div>
      <div class="card">
        <Loaded poll={poll}>
          {page => (
            <>
              <Table
                rows={page.users} columns={columns} keyOf={profile => profile.user}
                empty={<Empty icon="person" title={q ? t.noMatch : t.user.none} hint={t.user.withoutProfile} />}
              />
              <Pager pages={pages} page={page} />
            </>
          )}
        </Loaded>
      </div>
    </>
  )
}

function Person({ profile: { user, name, disabled } }: { profile: Profile }) {
  const t = useTexts()
  return (
    <div class="named">
      <Avatar id={user} name={name ?? user} small />
      <UserLink user={user} name={name} />
      {disabled && <Badge tone="bad">{t.user.disabled}</Badge>}
    </div>
  )
}
