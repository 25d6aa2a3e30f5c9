import type { ComponentType } from 'preact'
import { useEffect, useState } from 'preact/hooks'

// later returns a component that loads its code when it is first shown. After a failure it is empty, and its next use tries again.
export function later<Props extends object>(load: () => Promise<ComponentType<Props>>): ComponentType<Props> {
  return function Later(props: Props) {
    const [loaded, setLoaded] = useState<{ Part: ComponentType<Props> }>()
    useEffect(() => {
      load().then(
        Part => {
          setLoaded({ Part })
        },
        () => undefined,
      )
    }, [])
    return loaded ? <loaded.Part {...props} /> : null
  }
}
