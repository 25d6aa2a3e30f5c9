// The dialog with the devices on which the user is logged in.
import type { Device } from '@madang/chat'
import { useEffect } from 'preact/hooks'
import { Icon } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import { endOf } from '../../ui/time'
import { useApp } from '../context'
import { Action, Entry } from '../entry'
import { LoadState } from '../loading'
import { Sheet } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts, type AccountTexts } from './texts'

// nameOf leaves out the random end of the names that the library gives to browsers.
const nameOf = ({ id }: Device) => id.replace(/^(\w+)(?: on (\w+))? [0-9a-z]{8}$/i, (_, program: string, system?: string) => {
  return system ? `${program} · ${system}` : program
})

function stateOf({ current, connected, lastActiveAt, address }: Device, t: AccountTexts): string {
  const lastActive = lastActiveAt && t.account.lastActive(endOf(lastActiveAt, t))
  const state = current ? t.account.thisDevice : connected ? t.account.activeNow : lastActive
  return [state, address?.replace(/:\d+$/, '')].filter(Boolean).join(' · ')
}

export function Devices({ chat: { devices }, title, close }: DialogProps) {
  useChanges(devices)
  const t = useAccountTexts()
  const { ask } = useApp().ui.overlay
  useEffect(() => { devices.reload().catch(() => undefined) }, [devices]) // LoadState shows the problem
  const sorted = devices.items.toSorted((a, b) => Number(b.current) - Number(a.current) || Number(b.connected) - Number(a.connected))
  const logOut = async (device: Device) => {
    if (await ask(t.account.logOutAsk(nameOf(device)), t.logOut)) await devices.remove(device.id)
  }
  const logOutOthers = async () => {
    if (await ask(t.account.logOutOthersAsk, t.logOut)) await devices.removeOthers()
  }
  return (
    <Sheet title={title} close={close}>
      <ul>
        {sorted.map(device => (
          <Entry
            key={device.id} title={nameOf(device)} note={stateOf(device, t)}
            picture={<span class="avatar avatar-small avatar-icon" aria-hidden="true"><Icon name="device" /></span>}
          >
            {!device.current && <Action label={t.logOut} run={() => logOut(device)} />}
          </Entry>
        ))}
      </ul>
      <LoadState resource={devices} />
      {sorted.length > 1 && <Action label={t.account.logOutOthers} run={logOutOthers} />}
    </Sheet>
  )
}
