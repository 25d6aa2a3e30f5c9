import { request } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import type { DeskInfo } from '../wire'
import { useApp } from './context'

// useDeskInfo returns what the node's configuration says about the desk, once that has loaded.
export function useDeskInfo(): DeskInfo | undefined {
  const { ui, namespace } = useApp()
  const [info, setInfo] = useState<DeskInfo>()
  useEffect(() => {
    request<DeskInfo>(ui.node.peek(), `/api/v1/support/${encodeURIComponent(namespace)}`).then(setInfo, () => undefined)
  }, [])
  return info
}
