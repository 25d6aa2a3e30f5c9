import { PagedList } from '../pages.js'
import { ChatError } from '../problem.js'
import type { Resources } from '../resource.js'
import type { Device, Devices } from '../types/index.js'

interface ListedDevice {
  device: string
  current?: boolean
  connected: boolean
  last_active?: number
  address?: string
}

export class DeviceList extends PagedList<Device, Device> implements Devices {
  /** ownName returns the device of this chat's login, or else its client id. */
  constructor(resources: Resources, ownName: () => string | undefined) {
    const pager = async () => {
      const { devices } = await resources.calls.read<{ devices: ListedDevice[] }>('devices.list')
      return { items: devices.map(device => deviceOf(device, ownName())), next: undefined }
    }
    super(resources, pager, device => device)
  }

  remove(id: string): Promise<void> {
    return this.write('devices.kick', { device: id })
  }

  async removeOthers(): Promise<void> {
    await this.reload()
    const { items } = this
    if (!items.some(({ current }) => current)) {
      throw new ChatError('unsupported', 'The node does not say which device this is. Remove the others one by one.')
    }
    for (const { id, current } of items) {
      if (!current) await this.shared.calls.call('devices.kick', { device: id })
    }
    await this.reload()
  }
}

function deviceOf({ device, current, connected, last_active, address }: ListedDevice, ownName: string | undefined): Device {
  return { id: device, current: current === true || ownName === device, connected, lastActiveAt: last_active, address }
}
