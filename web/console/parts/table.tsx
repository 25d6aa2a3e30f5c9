// A table. In a narrow frame each row becomes a block whose cells have labels.
import type { ComponentChildren } from 'preact'
import { useTexts } from '../context'

export interface Column<Row> {
  title: string
  cell: (row: Row) => ComponentChildren
  // A main cell takes the spare width, and a whole line of a block.
  kind?: 'main' | 'figure' | 'short'
  isSorted?: boolean
}

export function Table<Row>({ rows, columns, keyOf, actions, empty }: {
  rows: readonly Row[]
  columns: Column<Row>[]
  keyOf?: (row: Row) => string | number
  actions?: ((row: Row) => ComponentChildren) | undefined
  empty?: ComponentChildren
}) {
  const t = useTexts()
  if (rows.length === 0) return <>{empty}</>
  const classOf = ({ kind = 'short', isSorted }: Column<Row>) => `cell-${kind}${isSorted ? ' sorted' : ''}`
  return (
    <table>
      <thead>
        <tr>
          {columns.map(column => <th key={column.title} class={classOf(column)} aria-sort={column.isSorted ? 'descending' : undefined}>{column.title}</th>)}
          {actions && <th><span class="hidden">{t.actions}</span></th>}
        </tr>
      </thead>
      <tbody>
        {rows.map((row, index) => (
          <tr key={keyOf?.(row) ?? index}>
            {columns.map(column => <td key={column.title} class={classOf(column)} data-label={column.title}>{column.cell(row)}</td>)}
            {actions && <td class="cell-actions"><div class="actions">{actions(row)}</div></td>}
          </tr>
        ))}
      </tbody>
    </table>
  )
}

// Lines is a cell with a second, quieter line.
export function Lines({ second, children }: { second: ComponentChildren; children: ComponentChildren }) {
  return (
    <>
      <div class="first-line">{children}</div>
      {second && <div class="hint">{second}</div>}
    </>
  )
}
