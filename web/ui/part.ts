import { keepTrying, loadPart } from '@madang/chat/parts'
import { useEffect, useState } from 'preact/hooks'

// usePart loads a module that has the export name. After a failure it returns 'failed', and tries again by itself.
export function usePart<Module extends object>(
  load: () => Promise<Module>,
  name: keyof Module,
  isWanted = true,
): Module | 'failed' | undefined {
  const [part, setPart] = useState<Module | 'failed'>()
  useEffect(() => {
    if (!isWanted || typeof part === 'object') return undefined
    const fail = () => {
      setPart('failed')
    }
    return keepTrying(() => loadPart(load, name), setPart, fail)
  }, [isWanted])
  return part
}
