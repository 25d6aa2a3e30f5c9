import { useCallback, useInsertionEffect, useRef } from 'react'

/** useStable returns a handler that keeps its identity. Memoized rows then do not render again with their list. */
export function useStable<Args extends unknown[]>(handler: (...args: Args) => void): (...args: Args) => void {
  const latest = useRef(handler)
  useInsertionEffect(() => { latest.current = handler })
  return useCallback((...args) => { latest.current(...args) }, [])
}
