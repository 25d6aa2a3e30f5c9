// The banned and the muted users of a room, each with a button that lifts the restriction.
import type { Room } from '@madang/chat'
import { nameOf } from '../../ui/content'
import { useTexts, useUi } from '../../ui/context'
import { useChanges } from '../../ui/live'
import { explain } from '../../ui/texts'
import { endOf } from '../../ui/time'
import { moderationTexts } from '../restrict'

const liftedBy = { bans: 'unban', mutes: 'unmute' } as const

export type RestrictionKind = keyof typeof liftedBy

export function RestrictedUsers({ room, kind, close }: { room: Room; kind: RestrictionKind; close: () => void }) {
  const list = room.moderation[kind]
  useChanges(list)
  const t = useTexts()
  const { attempt } = useUi().overlay
  const acts = moderationTexts(t)
  const { title, empty, lift } = acts.lists[kind]
  const { items, problem, hasMore, status } = list
  return (
    <div class="live-reports">
      <h2>{title}</h2>
      {problem && (
        <p class="problem" role="alert">
          {explain(problem, t)}
        </p>
      )}
      {items.length === 0 && !hasMore && !problem && (
        <p class="hint" role="status">
          {status === 'loading' ? t.loadingPart : empty}
        </p>
      )}
      {items.map(({ user, until }) => (
        <div key={user.id} class="live-restricted">
          <div>
            <bdi>{nameOf(user, t)}</bdi>
            <p class="hint">{until === undefined ? acts.untilLifted : acts.until(endOf(until, t))}</p>
          </div>
          <button
            type="button"
            class="button"
            aria-label={`${lift}: ${nameOf(user, t)}`}
            onClick={() => void attempt(() => room.moderation[liftedBy[kind]](user.id))}
          >
            {lift}
          </button>
        </div>
      ))}
      <div class="buttons">
        {hasMore && (
          <button type="button" class="button" onClick={() => void attempt(() => list.more())}>
            {t.more}
          </button>
        )}
        <button type="button" class="button" onClick={close}>
          {t.close}
        </button>
      </div>
    </div>
  )
}
