// The table of the nodes, with drain and transfer.
import type { ClusterNode, ClusterStatus } from '@madang/chat/api'
import { useConsole, useTexts } from '../context'
import { age, bytes, cpu, dotted, number, unknown } from '../format'
import { Action, Badge } from '../parts/card'
import { useConfirm } from '../parts/confirm'
import { Lines, Table, type Column } from '../parts/table'

export function Nodes({ status }: { status: ClusterStatus }) {
  const t = useTexts()
  const { isReadOnly } = useConsole()
  const figure = (title: string, text: (node: ClusterNode) => string): Column<ClusterNode> =>
    ({ title, kind: 'figure', cell: node => node.up ? text(node) : unknown })
  const columns: Column<ClusterNode>[] = [
    { title: t.node, kind: 'main', cell: node => <Name node={node} isLeader={node.node === status.leader} /> },
    figure(t.screens.users, node => number(node.users_online, t)),
    figure(t.status.connections, node => number(node.connections, t)),
    figure(t.status.memory, node => bytes(node.memory_bytes, t)),
    figure(t.status.cpu, node => cpu(node.cpu, t)),
    figure(t.status.lag, node => number(node.lag, t)),
    { title: t.status.disk, kind: 'figure', cell: node => <Disk node={node} /> },
    {
      title: t.status.version,
      cell: node => <Lines second={node.up && node.started_at && t.status.upFor(age(node.started_at, t))}>{node.version ?? unknown}</Lines>,
    },
  ]
  const actions = isReadOnly ? undefined : (node: ClusterNode) => <Actions node={node} leader={status.leader} />
  return <Table rows={status.nodes} keyOf={node => node.node} columns={columns} actions={actions} />
}

function Name({ node, isLeader }: { node: ClusterNode; isLeader: boolean }) {
  const t = useTexts()
  return (
    <Lines second={dotted(node.address, node.zone)}>
      <i class={node.up ? 'dot good' : 'dot bad'} />
      <b>{node.node}</b>
      {isLeader && <Badge tone="good">{t.status.leader}</Badge>}
      {!node.voter && <Badge>{t.status.replica}</Badge>}
      {!node.up && <Badge tone="bad">{t.status.down}</Badge>}
      {node.snapshot_percent !== undefined && <Badge tone="warn">{t.status.receiving(node.snapshot_percent)}</Badge>}
      {node.draining && <Badge tone="warn">{t.status.draining}</Badge>}
      {node.failed?.map(check => <Badge key={check} tone="bad">{t.status.fails(check)}</Badge>)}
      {node.files_lost ? <Badge tone="bad">{t.status.filesLost(node.files_lost)}</Badge> : null}
    </Lines>
  )
}

const nearlyFull = 0.9

function Disk({ node: { up, disk_free_bytes: free = 0, disk_total_bytes: total, store_bytes: stored } }: { node: ClusterNode }) {
  const t = useTexts()
  if (!up || !total) return <>{unknown}</>
  const used = 1 - free / total
  return (
    <span title={t.status.diskDetail(bytes(total, t), bytes(stored, t))}>
      {bytes(free, t)}
      <svg class={used > nearlyFull ? 'meter bad' : 'meter good'} viewBox="0 0 1 1" preserveAspectRatio="none" aria-hidden="true">
        <rect width={used.toFixed(3)} height="1" />
      </svg>
    </span>
  )
}

function Actions({ node: { node, up, voter, draining = false }, leader }: { node: ClusterNode; leader: string }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  if (!up) return null
  const drain = draining ? t.status.endDrain(node) : t.status.drain(node)
  const transfer = t.status.transfer(node)
  const askDrain = () => { confirm({ ...drain, isDangerous: !draining, run: () => api.call('cluster.drain', { node, end: draining }) }) }
  const askTransfer = () => { confirm({ ...transfer, run: () => api.call('cluster.transfer', { node }) }) }
  return (
    <>
      {voter && leader && leader !== node && <Action label={transfer.action} onClick={askTransfer} />}
      <Action label={drain.action} onClick={askDrain} />
    </>
  )
}
