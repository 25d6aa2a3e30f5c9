// The audit log of a room: who did what, and why.
import type { Audited } from '@madang/chat/api'
import { useConsole, useTexts } from '../context'
import { dotted, duration, moment } from '../format'
import { Empty, Loaded } from '../parts/card'
import { Pager, usePages } from '../parts/controls'
import { UserLink } from '../parts/names'
import { Lines, Table, type Column } from '../parts/table'
import { wordsFor } from '../texts'
import { usePoll } from '../use-poll'

export function Audit({ room }: { room: string }) {
  const t = useTexts()
  const { api } = useConsole()
  const pages = usePages<number>()
  const poll = usePoll(() => api.call('mod.audit', { room, before: pages.cursor, limit: 50 }), [pages.cursor])
  const columns: Column<Audited>[] = [
    { title: t.audit.action, kind: 'main', cell: act => <Act act={act} /> },
    { title: t.audit.by, cell: act => <UserLink user={act.by} /> },
    { title: t.time, cell: act => moment(act.ts, t) },
  ]
  return (
    <Loaded poll={poll}>
      {page => (
        <>
          <Table rows={page.acts} columns={columns} empty={<Empty icon="clock" title={t.audit.none} />} />
          <Pager pages={pages} page={page} />
        </>
      )}
    </Loaded>
  )
}

function Act({ act: { act, user, target, role, seconds, until, reason } }: { act: Audited }) {
  const t = useTexts()
  const interval = act === 'slow' && (seconds ? duration(seconds, t) : t.moderation.off)
  return (
    <Lines second={reason && <bdi>{reason}</bdi>}>
      <b>{wordsFor(t.audit.acts, act)}</b>
      {user && <UserLink user={user} />}
      <span class="soft">{dotted(target ? `#${target}` : '', role && t.roles[role], interval, until ? t.audit.until(moment(until, t)) : '')}</span>
    </Lines>
  )
}
