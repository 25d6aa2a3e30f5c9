import { useChat, useSnapshot } from '@madang/chat/react'
import { useEffect, useMemo } from 'react'

const key = 'blocked-users'

/** useBlocked returns the ids of the blocked users. It keeps a copy, because saved messages appear before the broker's list. */
export function useBlocked(): ReadonlySet<string> {
  const { blocks, local } = useChat()
  const { status, items } = useSnapshot(blocks)
  const kept = local.get(key)
  const saved = typeof kept === 'string' ? kept : ''
  const ids = status === 'ready' ? items.map(({ id }) => id).join(' ') : saved
  useEffect(() => { if (ids !== saved) local.set(key, ids) }, [local, ids, saved])
  return useMemo(() => new Set(ids.split(' ')), [ids])
}
