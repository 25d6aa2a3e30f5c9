import { accounts, type Accounts } from '@madang/chat'
import { defaultPasswordLength } from '@madang/chat/display'
import { useEffect, useState } from 'react'
import { usePhone } from '../../session/context'

/** useAccounts returns how people can come in. Until the node answers, the form offers both ways, and a refusal says the rest. */
export function useAccounts(): Accounts & { minPasswordLength: number } {
  const { url } = usePhone()
  const [ways, setWays] = useState<Accounts>({ password: 'needed', register: 'open', guest: false })
  useEffect(() => {
    accounts(url).then(setWays, () => {})
  }, [url])
  return { minPasswordLength: defaultPasswordLength, ...ways }
}
