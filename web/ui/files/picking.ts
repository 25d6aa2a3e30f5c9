// Joins the tray of files to a composer.
import type { Attachment } from '@madang/chat'
import type { Picked } from '../drafts'
import { usePart } from '../part'
import type { Tray } from './tray'

const filesPerMessage = 10

// groupsOf returns the files for each of the messages that they need.
export async function groupsOf(picked: readonly Picked[]): Promise<Attachment[][]> {
  const rest = await Promise.all(picked.map(({ attachment }) => attachment))
  return Array.from({ length: Math.ceil(rest.length / filesPerMessage) }, () => rest.splice(0, filesPerMessage))
}

// useTray loads the tray as soon as files can be sent, since it cannot load later without a network.
export function useTray(isWanted: boolean): typeof Tray | 'failed' | undefined {
  const loaded = usePart(() => import('./tray'), 'Tray', isWanted)
  return typeof loaded === 'object' ? loaded.Tray : loaded
}
