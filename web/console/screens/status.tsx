// The first screen: what is wrong, how much is going on, and the state of each node.
import type { ClusterStatus } from '@madang/chat/api'
import { Icon } from '../../ui/icons'
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { dotted, moment, number } from '../format'
import { Badge, Card, Head, Loaded, Silent, type Tone } from '../parts/card'
import { wordsFor, type Texts } from '../texts'
import { usePoll } from '../use-poll'
import { Nodes } from './nodes'
import { Charts, currentTotal, loadSeries, type Series } from './series'

type Alert = Result<'cluster.alerts'>['alerts'][number]

// Each call has its own poll, so that one which waits for a silent node delays no other.
export function Status() {
  const t = useTexts()
  const { api } = useConsole()
  const cluster = usePoll(() => api.call('cluster.status', {}), [])
  const alerts = usePoll(() => api.call('cluster.alerts', {}), [])
  const series = usePoll<Series>(last => loadSeries(api, last), [])
  const status = cluster.data.value
  const open = alerts.data.value?.alerts
  const [tone, verdict] = cluster.isStale.value ? ['warn', t.status.unknown] as const : verdictOf(status, open, t)
  const about = status && (
    <>
      {verdict && <Badge tone={tone}>{verdict}</Badge>}
      <span>{dotted(status.leader && t.status.leaderIs(status.leader), t.status.seenFrom(status.node))}</span>
    </>
  )
  return (
    <>
      <Head title={t.screens.status} about={about} />
      {status && !status.leader && <p class="notice bad" role="alert"><Icon name="alert" />{t.status.noLeaderText}</p>}
      {(Boolean(open?.length) || (status && !open && alerts.error.value !== undefined)) && (
        <Card title={t.status.alerts}>
          <Loaded poll={alerts}>
            {data => <ul class="alerts">{data.alerts.map((alert, index) => <AlertRow key={index} alert={alert} />)}</ul>}
          </Loaded>
        </Card>
      )}
      <Loaded poll={cluster}>
        {data => (
          <div class="stack">
            <Totals status={data} series={series.data.value} />
            <Card title={t.status.nodes}><Nodes status={data} /></Card>
            {data.backup && <Backup backup={data.backup} />}
          </div>
        )}
      </Loaded>
      {status && (
        <section class="charts-section" aria-labelledby="charts">
          <h2 id="charts">{t.status.charts}</h2>
          <Loaded poll={series}>{data => <><Silent nodes={data.silent} /><Charts series={data} nodes={status.nodes} /></>}</Loaded>
        </section>
      )}
    </>
  )
}

// verdictOf says "healthy" only when the alerts are known too. A node that is down counts before its alert opens.
function verdictOf(status: ClusterStatus | undefined, alerts: Alert[] | undefined, t: Texts): [Tone, string] {
  if (!status) return ['plain', '']
  const down = status.nodes.filter(node => !node.up).length
  if (!status.leader) return ['bad', t.status.noLeader]
  if (down > 0) return ['bad', t.status.nodesDown(down, status.nodes.length)]
  if (alerts?.length || status.nodes.some(node => node.failed?.length)) return ['warn', t.status.needsAttention]
  return alerts ? ['good', t.status.healthy] : ['plain', '']
}

function Backup({ backup }: { backup: NonNullable<ClusterStatus['backup']> }) {
  const t = useTexts()
  const { complete_until: complete, checked_until: checked, verified_moment: verified } = backup
  const checkedBadge = checked
    ? <Badge>{t.status.backupChecked(moment(checked, t))}</Badge>
    : <Badge tone="warn">{t.status.backupUnchecked}</Badge>
  const verifiedBadge = verified
    ? <Badge tone="good">{t.status.backupVerified(moment(verified, t))}</Badge>
    : <Badge tone="warn">{t.status.backupUnverified}</Badge>
  return (
    <Card title={t.status.backup} tools={<>{checkedBadge}{verifiedBadge}</>}>
      <div class="inset">
        <p>{complete ? t.status.backupComplete(moment(complete, t)) : t.status.backupEmpty}</p>
        {!verified && <p><Commands text={t.status.backupVerifyNow} /></p>}
        <p class="hint"><Commands text={t.status.backupHint} /></p>
      </div>
    </Card>
  )
}

function AlertRow({ alert }: { alert: Alert }) {
  const t = useTexts()
  return (
    <li>
      <Icon name="alert" />
      <div>
        <p class="first-line">
          <b>{wordsFor(t.alerts, alert.name)}</b>
          <span class="hint">{dotted(alert.node, t.status.since(moment(alert.since, t)))}</span>
        </p>
        <p lang="en"><Commands text={alert.text} /></p>
        {alert.remedy && <p class="remedy">{t.status.remedy} <code>{alert.remedy}</code></p>}
      </div>
    </li>
  )
}

// Commands shows the parts between backticks as code.
function Commands({ text }: { text: string }) {
  return <>{text.split('`').map((part, index) => index % 2 ? <code key={index}>{part}</code> : part)}</>
}

function Totals({ status, series }: { status: ClusterStatus; series: Series | undefined }) {
  const t = useTexts()
  const totals = [
    [t.status.usersOnline, status.users_online],
    [t.status.connections, status.nodes.reduce((sum, node) => sum + (node.up ? node.connections : 0), 0)],
    [t.status.messages, series && currentTotal(series, 'messages')],
    [t.status.refusals, series && currentTotal(series, 'refusals')],
    [t.status.users, status.users],
    [t.screens.rooms, status.rooms],
  ] as const
  return (
    <dl class="totals">
      {totals.map(([label, value]) => <div key={label} class="card"><dt>{label}</dt><dd>{number(value, t)}</dd></div>)}
    </dl>
  )
}
