import { accounts } from '@madang/chat'
import { defaultPasswordLength } from '@madang/chat/display'
import { useEffect, useState } from 'preact/hooks'
import { useUi } from '../context'

// usePasswordLength returns how many characters the node requires of a new password.
export function usePasswordLength(): number {
  const { url } = useUi().place
  const [length, setLength] = useState<number>()
  useEffect(() => {
    accounts(url).then(
      ways => {
        setLength(ways.minPasswordLength)
      },
      () => undefined, // the node's refusal names the length too
    )
  }, [url])
  return length ?? defaultPasswordLength
}
