// What a list shows beside its items: that it loads, or why it has failed.
import type { List, Resource } from '@madang/chat'
import { useChanges } from '../ui/live'
import { explain } from '../ui/texts'
import { useTexts } from './context'
import { Action } from './entry'

export function LoadState({ resource }: { resource: Resource }) {
  useChanges(resource)
  const t = useTexts()
  if (resource.status === 'loading') return <p class="hint" role="status">{t.loadingPart}</p>
  if (!resource.problem) return null
  return (
    <div class="problem load-problem" role="alert">
      {explain(resource.problem, t)}
      <Action label={t.retry} run={() => resource.reload().catch(() => undefined)} />
    </div>
  )
}

export const isEmpty = (list: List<unknown>): boolean => list.status === 'ready' && !list.items.length && !list.hasMore
