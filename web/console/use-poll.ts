import { useLayoutEffect, useMemo } from 'preact/hooks'
import { useConsole } from './context'
import { Poll, type Source } from './poll'

// usePoll polls while its component is shown. It begins again when one of the inputs changes.
export function usePoll<T>(source: Source<T>, inputs: unknown[]): Poll<T> {
  const { polls } = useConsole()
  const poll = useMemo(() => new Poll<T>(), [])
  useLayoutEffect(() => {
    const resume = () => {
      poll.reload()
    }
    const remove = polls.add(poll)
    document.addEventListener('visibilitychange', resume)
    return () => {
      document.removeEventListener('visibilitychange', resume)
      remove()
      poll.stop()
    }
  }, [])
  useLayoutEffect(() => {
    poll.start(source)
  }, inputs)
  return poll
}
