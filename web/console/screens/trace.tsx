// The packets of a user as they happen, without payloads.
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { useConsole, useTexts } from '../context'
import { bytes, clock, dotted } from '../format'
import { Action, Badge, Card, Silent } from '../parts/card'
import { Table, type Column } from '../parts/table'
import { explain, wordsFor, type Texts } from '../texts'

// A line is a packet, or with event a notice about the trace.
interface Packet {
  at: number
  event?: 'nodes' | 'closed' | 'dropped' | 'ended'
  node?: string
  device?: string
  direction?: 'in' | 'out'
  packet?: string
  id?: number
  topic?: string
  qos?: number
  bytes?: number
  code?: string
  count?: number
  silent?: string[]
}

const seconds = 600 // the most that a node allows
const mostRows = 200
const firstFailure = 0x80 // of the reason codes

// useTrace returns the newest packets of a user while a trace runs. The trace ends with its screen.
function useTrace(user: string) {
  const { api } = useConsole()
  const state = useSignal<'new' | 'starting' | 'running' | 'ended'>('new')
  const packets = useSignal<Packet[]>([])
  const silent = useSignal<string[]>([])
  const error = useSignal<unknown>(undefined)
  const isOn = state.value === 'starting' || state.value === 'running'

  const follow = async (signal: AbortSignal) => {
    packets.value = []
    error.value = undefined
    try {
      for await (const lines of api.stream<Packet>(`/trace?user=${encodeURIComponent(user)}&seconds=${seconds}`, signal)) {
        if (signal.aborted) return
        const nodes = lines.findLast(line => line.event === 'nodes') // the first such line means that the nodes record
        if (nodes) {
          state.value = 'running'
          silent.value = nodes.silent ?? []
        }
        const rows = lines.filter(line => line.event !== 'nodes' && line.event !== 'ended')
        packets.value = [...rows.reverse(), ...packets.value].slice(0, mostRows)
      }
    } catch (thrown) {
      if (!signal.aborted) error.value = thrown
    }
    if (!signal.aborted) state.value = 'ended'
  }
  useEffect(() => {
    const controller = new AbortController()
    if (isOn) void follow(controller.signal)
    return () => { controller.abort() }
  }, [isOn])

  const toggle = () => { state.value = isOn ? 'ended' : 'starting' }
  return { state: state.value, packets: packets.value, silent: silent.value, error: error.value, isOn, toggle }
}

export function Trace({ user }: { user: string }) {
  const t = useTexts()
  const { state, packets, silent, error, isOn, toggle } = useTrace(user)
  const columns: Column<Packet>[] = [
    { title: t.time, cell: packet => `${clock(packet.at, t)}.${String(packet.at % 1000).padStart(3, '0')}` },
    { title: t.trace.packet, cell: packet => <Kind packet={packet} /> },
    { title: t.trace.details, kind: 'main', cell: packet => <Details packet={packet} /> },
    { title: t.trace.size, kind: 'figure', cell: packet => bytes(packet.bytes, t) },
    { title: t.trace.device, cell: packet => dotted(packet.device, packet.node) },
  ]
  const tools = (
    <div class="actions">
      {state === 'running' && <Badge tone="good">{t.trace.running}</Badge>}
      {state === 'ended' && <Badge>{t.trace.ended}</Badge>}
      <Action label={isOn ? t.trace.stop : t.trace.start} onClick={toggle} />
    </div>
  )
  return (
    <Card title={t.trace.title} tools={tools}>
      {error !== undefined && <p class="problem inset" role="alert">{explain(error, t)}</p>}
      <Silent nodes={silent} />
      {packets.length === 0
        ? <p class="hint inset">{isOn ? t.trace.waiting : t.trace.hint}</p>
        : <div class="packets" tabIndex={0}><Table rows={packets} columns={columns} /></div>}
    </Card>
  )
}

function Kind({ packet: { event, direction, packet, count = 0 } }: { packet: Packet }) {
  const t = useTexts()
  if (!direction) return <span class="soft">{event === 'dropped' ? t.trace.dropped(count) : t.events.names['client.disconnected']}</span>
  return <><span class="soft">{t.trace.directions[direction]}</span> <b>{packet}</b></>
}

// reasonOf returns a reason code of MQTT, with its meaning if it is a common one.
function reasonOf(code: string, t: Texts): string {
  const words = wordsFor(t.trace.reasons, code)
  return dotted(code, words !== code && words)
}

function Details({ packet: { topic, id, qos, code } }: { packet: Packet }) {
  const t = useTexts()
  return (
    <div class="first-line">
      {topic && <code>{topic}</code>}
      <span class="hint">{dotted(id ? `#${id}` : '', qos ? `QoS ${qos}` : '')}</span>
      {code && <span class={Number(code) >= firstFailure ? 'trouble' : 'soft'}>{reasonOf(code, t)}</span>}
    </div>
  )
}
