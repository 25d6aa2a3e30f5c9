// A list of the library with its states: loading, failed, empty, and with further pages.
import type { List } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import { useOverlay } from '../../ui/context'
import { useChanges } from '../../ui/live'
import { explain } from '../../ui/texts'
import { useTexts } from '../context'

export function Paged<Item>({ list, empty, row }: { list: List<Item>; empty: string; row: (item: Item) => ComponentChildren }) {
  useChanges(list)
  const t = useTexts()
  const { attempt } = useOverlay()
  const { items, problem, hasMore } = list
  const isEmpty = items.length === 0 && !hasMore && !problem
  return (
    <>
      <ul>{items.map(row)}</ul>
      {isEmpty && <p class="panel-note" role="status">{list.status === 'loading' ? t.loading : empty}</p>}
      {problem && <p class="problem" role="alert">{explain(problem, t)}</p>}
      {problem && <button type="button" class="button" onClick={() => { void attempt(() => list.reload()) }}>{t.retry}</button>}
      {hasMore && <button type="button" class="button" onClick={() => { void attempt(() => list.more()) }}>{t.more}</button>}
    </>
  )
}
