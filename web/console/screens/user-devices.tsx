// The devices of a user, and the action that disconnects one.
import type { Device } from '@madang/chat/api'
import { useConsole, useTexts } from '../context'
import { age, dotted, moment } from '../format'
import { Action, Card, Empty, Loaded, Silent } from '../parts/card'
import { useConfirm } from '../parts/confirm'
import { Lines } from '../parts/table'
import type { Texts } from '../texts'
import { usePoll } from '../use-poll'

// Names with ~ are those of guests and service keys, which have neither a profile nor devices.
export const hasAccount = (user: string): boolean => !user.includes('~')

export function Devices({ user }: { user: string }) {
  const t = useTexts()
  const { api } = useConsole()
  const poll = usePoll(() => api.call('devices.listOf', { user }), [])
  return (
    <Card title={t.devices.title}>
      <Loaded poll={poll}>
        {({ devices, missing }) => (
          <>
            <Silent nodes={missing} />
            {devices.length === 0 && <Empty icon="device" title={t.devices.none} />}
            <ul class="rows">
              {devices.map(device => (
                <li key={device.device}>
                  <div><Lines second={stateOf(device, t)}><i class={device.connected ? 'dot good' : 'dot'} /><b>{device.device}</b></Lines></div>
                  <div class="actions"><Disconnect user={user} device={device.device} isOffline={!device.connected} /></div>
                </li>
              ))}
            </ul>
          </>
        )}
      </Loaded>
    </Card>
  )
}

function stateOf(device: Device, t: Texts): string {
  if (device.connected) return dotted(t.devices.connectedFor(age(device.since, t)), device.node, device.address, device.transport)
  const lastActive = device.last_active ? t.devices.lastActive(moment(device.last_active, t)) : ''
  return dotted(t.devices.offline, lastActive, device.stored && t.devices.storedSession)
}

export function Disconnect({ user, device, isOffline }: { user: string; device: string; isOffline?: boolean }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const words = isOffline ? t.devices.remove(user, device) : t.devices.disconnect(user, device)
  const ask = () => { confirm({ ...words, isDangerous: true, run: () => api.call('devices.kickOf', { user, device }) }) }
  return <Action label={words.action} onClick={ask} />
}
