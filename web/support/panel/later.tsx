import { keepTrying } from '@madang/chat/parts'
import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'

// later returns a component that loads its code when it is first shown. It is empty until an attempt succeeds.
export function later<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  return function Later(props: Props) {
    const [loaded, setLoaded] = useState<{ Part: ComponentType<Props> }>()
    useEffect(() => keepTrying(async () => ({ Part: await load() }), setLoaded), [])
    return loaded ? <loaded.Part {...props} /> : null
  }
}
