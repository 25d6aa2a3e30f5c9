// A line chart with one line for each node. The legend has the newest values, or those under the pointer.
import { useSignal } from '@preact/signals'
import { ceilingOf } from '../../ui/axis'
import { useTexts } from '../context'
import { clock, unknown } from '../format'

export interface Line { name: string; points: { at: number; value: number }[] }

// The times that all charts of a screen show, in ms. Points that are further apart than gap are not joined.
export interface Span { from: number; to: number; gap: number }

const width = 600
const height = 100
const colours = 6

// runsOf splits a line where its node was silent.
function runsOf(points: Line['points'], gap: number): Line['points'][] {
  const runs: Line['points'][] = []
  let last = -Infinity
  for (const point of points) {
    if (point.at - last > gap) runs.push([])
    runs.at(-1)?.push(point)
    last = point.at
  }
  return runs
}

function valueAt({ points }: Line, at: number, gap: number): number | undefined {
  const point = points.findLast(other => other.at <= at)
  return point && at - point.at <= gap ? point.value : undefined
}

export function Chart({ title, lines, span, format, least, isBytes }: {
  title: string
  lines: Line[]
  span: Span
  format: (value: number) => string
  least: number // the lowest top of the axis, so that noise stays flat
  isBytes: boolean
}) {
  const t = useTexts()
  const pointer = useSignal<number | null>(null) // from 0 at the left to 1 at the right
  const highest = Math.max(least, ...lines.flatMap(line => line.points.map(point => point.value)))
  const top = ceilingOf(highest, isBytes ? 1024 ** Math.floor(Math.log2(highest) / 10) : 1)
  const x = (at: number) => ((at - span.from) / (span.to - span.from) * width).toFixed(1)
  const y = (value: number) => (height - value / top * height).toFixed(1)
  const pathOf = (run: Line['points']) => `M${run.map(point => `${x(point.at)} ${y(point.value)}`).join('L')}h0`
  const areaOf = (run: Line['points']) => `${pathOf(run)}V${height}H${x(run[0]?.at ?? 0)}z`
  const shownAt = span.from + (pointer.value ?? 1) * (span.to - span.from)

  const follow = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect()
    pointer.value = Math.min(Math.max((event.clientX - box.left) / box.width, 0), 1)
  }
  return (
    <figure class="card chart">
      <figcaption>
        <span class="strong">{title}</span>
        {pointer.value !== null && <span class="hint">{clock(shownAt, t)}</span>}
      </figcaption>
      <div class="plot" aria-hidden="true">
        <div class="y-axis">{[top, top / 2, 0].map(value => <span key={value}>{value ? format(value) : 0}</span>)}</div>
        <svg viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" onPointerMove={follow} onPointerDown={follow} onPointerLeave={() => { pointer.value = null }}>
          <path class="grid" d={`M0 0H${width}M0 ${height / 2}H${width}M0 ${height}H${width}`} />
          {lines.map((line, index) => {
            const runs = runsOf(line.points, span.gap)
            return (
              <g key={line.name} class={`series-${index % colours}`}>
                <path class="area" d={runs.map(areaOf).join('')} />
                <path class="line" d={runs.map(pathOf).join('')} />
              </g>
            )
          })}
          {pointer.value !== null && <path class="cursor" d={`M${x(shownAt)} 0V${height}`} />}
        </svg>
        <div class="x-axis"><span>{clock(span.from, t)}</span><span>{clock(span.to, t)}</span></div>
      </div>
      <ul class="legend">
        {lines.map((line, index) => {
          const value = valueAt(line, shownAt, span.gap)
          return <li key={line.name}><i class={`series-${index % colours}`} />{line.name} <b>{value === undefined ? unknown : format(value)}</b></li>
        })}
      </ul>
    </figure>
  )
}
