// The table has a row for each rider, but creates only the visible ones.
import { useSignal, type Signal } from '@preact/signals'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { numberOf, type Order } from './orders'
import { isLost, type Rider } from './riders'
import { t } from './texts'

const rowHeight = 34
const columns = ['rider', 'order', 'position'] as const
type Column = typeof columns[number]

export function RiderTable({ riders, busy, chosen }: { riders: ReadonlyMap<string, Rider>; busy: ReadonlyMap<string, Order>; chosen: Signal<string> }) {
  const scroller = useRef<HTMLDivElement>(null)
  const top = useSignal(0)
  const height = useSignal(0)
  const order = useRef<string[]>([])
  const sortedBy = useSignal<Column>('rider')
  useLayoutEffect(() => {
    const node = scroller.current
    if (!node) return
    const sizes = new ResizeObserver(() => { height.value = node.clientHeight })
    sizes.observe(node)
    return () => { sizes.disconnect() }
  }, [])

  // Rows keep their place until the reader sorts them again; new riders come last.
  const known = new Set(order.current)
  order.current = [...order.current.filter(id => riders.has(id)), ...[...riders.keys()].filter(id => !known.has(id)).sort()]
  if (sortedBy.value === 'rider') order.current.sort()
  const sort = (by: Column) => {
    const value: Record<Column, (id: string) => number> = {
      rider: () => 0,
      order: id => -numberOf(busy.get(id) ?? { key: 'order.0' } as Order),
      position: id => riders.get(id)?.at ?? 0,
    }
    sortedBy.value = by
    order.current = [...order.current].sort((a, b) => value[by](a) - value[by](b) || (a < b ? -1 : 1))
    scroller.current?.scrollTo(0, 0)
  }

  const first = Math.max(0, Math.floor(top.value / rowHeight) - 2)
  const visible = order.current.slice(first, first + Math.ceil(height.value / rowHeight) + 4)
  return (
    <section class="riders" aria-label={t.riders}>
      <div class="rider-table" role="table" aria-label={t.riders} aria-rowcount={order.current.length + 1}>
        <div class="rider-row rider-head" role="row" aria-rowindex={1}>
          {columns.map(name => (
            <span key={name} role="columnheader" aria-sort={sortedBy.value === name ? 'ascending' : 'none'}>
              <button type="button" title={t.sortBy(t[name])} onClick={() => { sort(name) }}>{t[name]}</button>
            </span>
          ))}
        </div>
        <div class="rider-rows" role="rowgroup" ref={scroller} tabIndex={0} onScroll={event => { top.value = event.currentTarget.scrollTop }}>
          <div style={{ height: order.current.length * rowHeight, paddingTop: first * rowHeight }}>
            {visible.map((id, i) => {
              const rider = riders.get(id)
              const job = busy.get(id)
              return rider && (
                <div key={id} class={`rider-row${isLost(rider) ? ' is-lost' : ''}${id === chosen.value ? ' is-chosen' : ''}`} role="row" aria-rowindex={first + i + 2}>
                  <span role="cell">
                    <button type="button" aria-pressed={id === chosen.value} onClick={() => { chosen.value = id === chosen.value ? '' : id }}>{id}</button>
                  </span>
                  <span role="cell">{job ? `${t.goods[job.goods] ?? job.goods} ${numberOf(job)}` : t.free}</span>
                  <span role="cell">{ago(Date.now() - rider.at)}</span>
                </div>
              )
            })}
          </div>
        </div>
      </div>
    </section>
  )
}

function ago(ms: number): string {
  return ms < 5000 ? t.now : ms < 60_000 ? t.seconds(Math.floor(ms / 1000)) : t.minutes(Math.floor(ms / 60_000))
}
