// All rooms of the namespace, the busiest first.
import { Avatar } from '../../ui/avatar'
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { number } from '../format'
import { Badge, Empty, Head, Loaded } from '../parts/card'
import { Pager, Search, usePages } from '../parts/controls'
import { RoomLink } from '../parts/names'
import { Lines, Table, type Column } from '../parts/table'
import type { Route } from '../route'
import { usePoll } from '../use-poll'

type Listed = Result<'rooms.list'>['rooms'][number]

export function Rooms({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const q = route.query['q']
  const pages = usePages<string>(q)
  const poll = usePoll(() => api.call('rooms.list', { all: true, q, after: pages.cursor, limit: 50 }), [q, pages.cursor])
  const columns: Column<Listed>[] = [
    { title: t.room, kind: 'main', cell: room => <Name room={room} /> },
    { title: t.rooms.kind, cell: room => <Badge>{room.managed ? t.rooms.managed : t.rooms.kinds[room.kind]}</Badge> },
    { title: t.rooms.tabs.members, kind: 'figure', cell: room => number(room.members, t) },
    { title: t.rooms.tabs.messages, kind: 'figure', cell: room => number(room.n, t) },
    { title: t.rooms.recent, kind: 'figure', isSorted: true, cell: room => number(room.recent ?? 0, t) },
  ]
  return (
    <>
      <Head title={t.screens.rooms} about={t.rooms.about} />
      <div class="toolbar"><Search route={route} label={t.rooms.search} /></div>
      <div class="card">
        <Loaded poll={poll}>
          {page => (
            <>
              <Table rows={page.rooms} columns={columns} keyOf={room => room.room} empty={<Empty icon="bubble" title={q ? t.noMatch : t.rooms.none} />} />
              <Pager pages={pages} page={page} />
            </>
          )}
        </Loaded>
      </div>
    </>
  )
}

function Name({ room: { room, name, hold } }: { room: Listed }) {
  const t = useTexts()
  return (
    <div class="named">
      <Avatar id={room} name={name} room small />
      <div><Lines second={name && name !== room && <bdi>{name}</bdi>}><RoomLink room={room} /></Lines></div>
      {hold && <Badge tone="warn">{t.rooms.onHold}</Badge>}
    </div>
  )
}
