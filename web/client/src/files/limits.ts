import { ChatError, hasCode } from '../problem.js'
import type { FileLimits, MessageFile } from '../types/index.js'
import type { Host } from './host.js'

const mostFiles = 10 // of one message

interface Quota {
  enabled: boolean
  max_size: number
  used: number
  quota: number
}

/** limitsOf waits for a connection. Guests get limits that allow nothing. */
export async function limitsOf({ calls }: Host): Promise<FileLimits> {
  try {
    const { enabled, max_size, used, quota } = await calls.read<Quota>('files.quota')
    return { enabled, maxSize: max_size, used, quota }
  } catch (error) {
    if (!hasCode(error, 'guest_read_only')) throw error
    return { enabled: false, maxSize: 0, used: 0, quota: 0 }
  }
}

/** checkLimits refuses files before their upload. The node's early refusal of a large body often looks like a lost connection. */
export function checkLimits({ enabled, maxSize, used, quota }: FileLimits, files: readonly MessageFile[]): void {
  if (!enabled) throw new ChatError('unsupported', 'The server accepts no files from this user. It needs files.enabled and a login.')
  if (files.length > mostFiles) throw new ChatError('bad_payload', `A message can have ${mostFiles} files. Send the others in another one.`)
  const unsent = files.filter(({ id }) => !id)
  const large = unsent.find(({ size }) => maxSize > 0 && size > maxSize)
  if (large) throw new ChatError('too_large', `${large.name} has ${large.size} bytes, and the server accepts ${maxSize} (limits.file).`)
  const needed = unsent.reduce((sum, { size }) => sum + size, used)
  if (quota > 0 && needed > quota) {
    throw new ChatError('limit', `A user's files can take ${quota} bytes (limits.file_bytes_per_user). Delete messages with files first.`)
  }
}
