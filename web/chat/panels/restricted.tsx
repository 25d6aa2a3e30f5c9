// The banned, muted or invited users of a room, each with a button that ends this state.
import type { Restricted, User } from '@madang/chat'
import { useOverlay } from '../../ui/context'
import { endOf } from '../../ui/time'
import { useTexts } from '../context'
import { PanelFrame, type PanelProps } from '../panel-frame'
import { PersonLine } from '../person'
import { Paged } from './paged'
import { usePanelTexts } from './texts'

const liftedBy = { bans: 'unban', mutes: 'unmute', invited: 'kick' } as const

export function RestrictedUsers({ room, panel, kind }: PanelProps & { kind: keyof typeof liftedBy }) {
  const t = useTexts()
  const own = usePanelTexts()
  const { attempt } = useOverlay()
  const { moderation } = room
  const { title, empty, lift } = own.lists[kind]
  const row = (user: User, note?: string) => (
    <li class="member" key={user.id}>
      <div class="person"><PersonLine user={user} note={note} /></div>
      <button type="button" class="button" aria-label={`${lift}: ${user.name}`} onClick={() => { void attempt(() => moderation[liftedBy[kind]](user.id)) }}>
        {lift}
      </button>
    </li>
  )
  const rowWithEnd = ({ user, until }: Restricted) => row(user, until === undefined ? own.untilLifted : own.until(endOf(until, t)))
  return (
    <PanelFrame title={title} panel={panel} parent={{ kind: 'details' }}>
      <div class="panel-body">
        {kind === 'invited'
          ? <Paged list={moderation.invited} empty={empty} row={user => row(user)} />
          : <Paged list={moderation[kind]} empty={empty} row={rowWithEnd} />}
      </div>
    </PanelFrame>
  )
}
