// Joins the library's events to the components.
import type { Events } from '@madang/chat'
import { useLayoutEffect, useReducer, useState } from 'preact/hooks'

// useChanges renders the component again after each change of source. Each component that reads a room or the chat needs it, because
// a component whose properties are the same objects as before is not rendered with its parent.
export function useChanges(source: Events<{ change: void }> | null): void {
  const [, again] = useReducer<number, undefined>(n => n + 1, 0)
  useLayoutEffect(() => source?.on('change', () => { again(undefined) }), [source])
}

// useValue returns a value of source and renders the component again only when that value changes.
export function useValue<S extends Events<{ change: void }>, T>(source: S | null, read: (source: S | null) => T): T {
  const [value, set] = useState(() => read(source))
  useLayoutEffect(() => {
    const update = () => { set(() => read(source)) }
    update()
    return source?.on('change', update)
  }, [source])
  return value
}
