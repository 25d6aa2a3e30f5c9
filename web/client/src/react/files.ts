import { useEffect, useState } from 'react'
import type { FileLink, MessageFile, Problem } from '../index.js'
import { useProvidedChat } from './provider.js'

/** LinkState has the addresses of a file once they are known, or the reason why there are none. */
export interface LinkState extends Partial<FileLink> {
  readonly problem?: Problem | undefined
}

const unknown: LinkState = {}

/** useFileLink returns the addresses of a file in a room, and renews them. A file has none before its upload. */
export function useFileLink(room: string, { id }: Pick<MessageFile, 'id'>): LinkState {
  const source = useProvidedChat().room(room)
  const [found, setFound] = useState<{ source: unknown; id: string; state: LinkState }>()
  useEffect(() => {
    if (id === undefined) return undefined
    return source.followLink(id, (link, problem) => { setFound({ source, id, state: link ?? { problem } }) })
  }, [source, id])
  return found?.source === source && found.id === id ? found.state : unknown
}
