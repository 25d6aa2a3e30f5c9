// The figures of the last 15 minutes, and their charts.
import type { ClusterNode } from '@madang/chat/api'
import type { Api, Result } from '../api'
import { useTexts } from '../context'
import { bytes, cpu, latency, number } from '../format'
import { Empty } from '../parts/card'
import { Chart } from '../parts/chart'

export type Series = Result<'cluster.series'>
type Points = Series['nodes'][number]['points']
type Figure = Exclude<keyof Points[number], 'at'>

const longestSpan = 15 * 60_000
const shortestSpan = 60_000

const newestOf = (points: Points): number => points.at(-1)?.at ?? 0
const answering = (series: Series) => series.nodes.filter(({ node }) => !series.silent.includes(node))

// loadSeries asks only for the points that the last answer lacks. A silent node keeps the points that it had.
export async function loadSeries(api: Api, last: Series | undefined): Promise<Series> {
  const known = last ? answering(last) : []
  const since = known.length > 0 ? Math.min(...known.map(({ points }) => newestOf(points))) : 0
  let answer = await api.call('cluster.series', { since: since || undefined })
  const hasReturned = answer.nodes.some(({ node }) => !known.some(other => other.node === node))
  if (since && hasReturned) answer = await api.call('cluster.series', {})

  const nodes = answer.nodes.map(({ node, points }) => {
    const earlier = last?.nodes.find(other => other.node === node)?.points ?? []
    const all = [...earlier, ...points.filter(point => point.at > newestOf(earlier))]
    return { node, points: all.filter(point => point.at >= newestOf(all) - longestSpan) }
  })
  const silent = last?.nodes.filter(({ node }) => answer.silent.includes(node)) ?? []
  return { ...answer, nodes: [...nodes, ...silent] }
}

// currentTotal adds the newest values of the nodes that have answered.
export function currentTotal(series: Series, figure: Figure): number {
  return answering(series).reduce((sum, { points }) => sum + (points.at(-1)?.[figure] ?? 0), 0)
}

export function Charts({ series, nodes }: { series: Series; nodes: ClusterNode[] }) {
  const t = useTexts()
  const times = series.nodes.flatMap(({ points }) => points.map(point => point.at))
  if (times.length === 0) return <div class="card"><Empty icon="pulse" title={t.status.noPoints} /></div>
  const to = Math.max(...times)
  const length = Math.min(Math.max(to - Math.min(...times), shortestSpan), longestSpan)
  const span = { from: to - length, to, gap: 2.5 * series.step_seconds * 1000 }

  // All members have a line, so that a node keeps its colour while another is silent.
  const linesOf = (figure: Figure) => nodes.map(({ node }) => {
    const points = series.nodes.find(other => other.node === node)?.points ?? []
    return { name: node, points: points.filter(point => point.at >= span.from).map(point => ({ at: point.at, value: point[figure] })) }
  })
  const charts = [
    { figure: 'users', title: t.status.usersOnline, format: number, least: 2 },
    { figure: 'messages', title: t.status.messages, format: number, least: 2 },
    { figure: 'publish_p99', title: t.status.latency, format: latency, least: 0.01 },
    { figure: 'refusals', title: t.status.refusals, format: number, least: 2 },
    { figure: 'cpu', title: t.status.cpuOfCore, format: cpu, least: 0.1 },
    { figure: 'memory_bytes', title: t.status.memory, format: bytes, least: 2 ** 20 },
  ] as const
  return (
    <div class="charts">
      {charts.map(({ figure, title, format, least }) => (
        <Chart key={figure} title={title} lines={linesOf(figure)} span={span} least={least} isBytes={format === bytes} format={value => format(value, t)} />
      ))}
    </div>
  )
}
