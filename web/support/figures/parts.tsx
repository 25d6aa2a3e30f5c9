// The cards, tiles and tables of the screen.
import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { Bars } from './bars'
import { csvOf, type Cell } from './csv'
import type { Group } from './summary'
import { duration, number, type Texts } from './texts'

export function Tile({ name, value, hint }: { name: string; value: string; hint?: string }) {
  return <div class="fig-card fig-tile"><dt>{name}</dt><dd class="fig-value">{value}</dd>{hint && <dd class="hint">{hint}</dd>}</div>
}

export interface Sheet { file: string; rows: () => Cell[][] }

export function Download({ title, sheet, t }: { title: string; sheet: Sheet; t: Texts }) {
  const save = () => {
    const href = URL.createObjectURL(new Blob([csvOf(sheet.rows())], { type: 'text/csv;charset=utf-8' }))
    Object.assign(document.createElement('a'), { href, download: sheet.file }).click()
    setTimeout(() => { URL.revokeObjectURL(href) }, 60_000) // Safari reads it after the click
  }
  return <button type="button" class="button fig-download" aria-label={t.download(title)} onClick={save}>CSV</button>
}

export function Card({ title, sheet, t, children }: { title: string; sheet?: Sheet | undefined; t: Texts; children: ComponentChildren }) {
  return (
    <section class="fig-card">
      <div class="fig-head"><h3>{title}</h3>{sheet && <Download title={title} sheet={sheet} t={t} />}</div>
      {children}
    </section>
  )
}

interface Grouped { title: string; column: string; groups: Group[]; t: Texts }

export function GroupTable({ title, column, groups, labelOf, t }: Grouped & { labelOf: (key: string) => ComponentChildren }) {
  const spreads = [t.waited, t.response].flatMap(name => [t.median, t.p90].map(part => <>{name} <small>{part}</small></>))
  return (
    <div class="fig-table" role="group" aria-label={title} tabIndex={0}>
      <table>
        <thead><tr>{[column, t.volume, t.unanswered, ...spreads, t.rating].map((name, i) => <th key={i} scope="col">{name}</th>)}</tr></thead>
        <tbody>
          {groups.map(({ key, summary: { volume, unanswered, waited, response, meanScore } }) => (
            <tr key={key}>
              <th scope="row">{labelOf(key)}</th>
              <td>{number(volume, t)}</td>
              <td>{number(unanswered, t)}</td>
              {[waited?.median, waited?.p90, response?.median, response?.p90].map((ms, i) => <td key={i}>{duration(ms, t)}</td>)}
              <td>{number(meanScore, t)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  )
}

const timeUnits = [1000, 60_000, 3_600_000, 86_400_000]

// Course shows groups that follow each other in time, as charts and on request as a table.
export function Course({ sheet, labelOf, ...grouped }: Grouped & { sheet: Sheet; labelOf: (key: string) => string }) {
  const { title, groups, t } = grouped
  const [hasTable, showTable] = useState(false)
  const labelled = groups.map(({ key, summary }) => ({ label: labelOf(key), ...summary }))
  return (
    <Card title={title} sheet={sheet} t={t}>
      <div class="fig-charts">
        <Bars
          title={t.volume} names={{ light: t.volume, dark: t.unanswered }} format={value => number(value, t)} units={[1]} t={t}
          bars={labelled.map(({ label, volume, unanswered }) => ({ label, light: volume, dark: unanswered }))}
        />
        {(['waited', 'response'] as const).map(time => (
          <Bars
            key={time} title={t[time]} names={{ light: t.p90, dark: t.median }} format={ms => duration(ms, t)} units={timeUnits} t={t}
            bars={labelled.map(group => ({ label: group.label, light: group[time]?.p90, dark: group[time]?.median }))}
          />
        ))}
      </div>
      <details onToggle={event => { showTable(event.currentTarget.open) }}>
        <summary>{t.showTable}</summary>
        {hasTable && <GroupTable {...grouped} labelOf={labelOf} />}
      </details>
    </Card>
  )
}
