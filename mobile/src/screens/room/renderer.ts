import { isService } from '@madang/chat/display'
import { useMemo } from 'react'
import type { RenderMessage } from './context'

const builtInTypes = ['text', 'voice']

/** useRenderer keeps the unlisted types of members from the app's renderer, or anybody could fake a payment. */
export function useRenderer(
  render: RenderMessage | undefined,
  memberTypes: readonly string[] = [],
): RenderMessage | undefined {
  const listed = memberTypes.join('/') // No type has a slash. A new array with the same types renders no row again.
  return useMemo(() => {
    if (!render) return undefined
    const types = new Set([...builtInTypes, ...listed.split('/')])
    return (message, bubble) => (types.has(message.type) || isService(message.from) ? render(message, bubble) : bubble)
  }, [render, listed])
}
