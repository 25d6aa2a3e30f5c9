// A bar chart. Each bar has a dark part in front of a light one. A table beside the chart has the same values for screen readers.
import { useState } from 'preact/hooks'
import { ceilingOf } from '../../ui/axis'
import type { Texts } from './texts'

export interface Bar { label: string; dark: number | undefined; light: number | undefined }

const height = 100
const step = 10 // the width of a bar with its gap

export function Bars({ title, bars, names, format, units, t }: {
  title: string
  bars: Bar[]
  names: { dark: string; light: string }
  format: (value: number | undefined) => string
  units: number[] // ascending; the axis ends at a round number of the largest one that fits twice
  t: Texts
}) {
  const [pointed, point] = useState<number>()
  const highest = Math.max(0, ...bars.map(bar => bar.light ?? 0))
  const peak = bars.find(bar => bar.light === highest)
  const unit = units.findLast(size => 2 * size <= highest) ?? units[0] ?? 1
  const top = ceilingOf(Math.max(highest, 2 * unit), unit)
  const width = bars.length * step
  const shown = pointed === undefined ? undefined : bars[pointed]
  const pathOf = (part: 'dark' | 'light') => bars.map((bar, i) => `M${i * step + 1.5} ${height}v${-(bar[part] ?? 0) / top * height}h${step - 3}V${height}z`).join('')
  const follow = (event: PointerEvent) => {
    const box = (event.currentTarget as Element).getBoundingClientRect()
    point(Math.floor((event.clientX - box.left) / box.width * bars.length))
  }
  return (
    <figure class="fig-chart">
      <figcaption><b>{title}</b> <span class="hint">{shown?.label}</span></figcaption>
      <div class="fig-plot">
        <div class="fig-y" aria-hidden="true">{[top, top / 2, 0].map(value => <span key={value}>{value ? format(value) : 0}</span>)}</div>
        <svg
          role="img" aria-label={peak ? t.highest([...new Set([title, names.light])].join(', '), format(highest), peak.label) : title}
          viewBox={`0 0 ${width} ${height}`} preserveAspectRatio="none" onPointerMove={follow} onPointerDown={follow} onPointerLeave={() => { point(undefined) }}
        >
          {shown && <rect class="fig-pointed" x={(pointed ?? 0) * step} width={step} height={height} />}
          <path class="fig-grid" d={`M0 0H${width}M0 ${height / 2}H${width}M0 ${height}H${width}`} />
          <path class="fig-light" d={pathOf('light')} />
          <path class="fig-dark" d={pathOf('dark')} />
        </svg>
        <div class="fig-x" aria-hidden="true">{[0, bars.length >> 1, bars.length - 1].map(i => <span key={i}>{bars[i]?.label}</span>)}</div>
      </div>
      <ul class="fig-legend">
        {(['light', 'dark'] as const).map(part => <li key={part}><i class={`fig-${part}`} />{names[part]} {shown && <b>{format(shown[part])}</b>}</li>)}
      </ul>
    </figure>
  )
}

// Meter is a bar beside a number that says the same.
export function Meter({ share }: { share: number }) {
  return <svg class="fig-meter" aria-hidden="true"><rect class="fig-dark" width={`${share * 100}%`} height="100%" rx="3" /></svg>
}
