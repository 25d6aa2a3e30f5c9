// Single sign-on for the node's own pages. Its code loads only where a node offers it.
import type { Login } from '@madang/chat'
import { keepTrying, loadPart } from '@madang/chat/parts'
import { usePart } from '../part'
import type { SignOnProps } from './form'

// followSignOn calls start, after it has finished a login if the browser has returned from the provider.
export function followSignOn(url: string, enter: (login: Login) => void | Promise<void>, start: () => void): void {
  if (!/^#(code|error)=.*&sso=/.test(location.hash)) start()
  else
    keepTrying(
      () => loadPart(() => import('./form'), 'finishSignOn'),
      part => void part.finishSignOn(url, enter).finally(start),
    )
}

export function SignOn(props: SignOnProps) {
  const part = usePart(() => import('./form'), 'SignOnForm')
  return typeof part === 'object' ? <part.SignOnForm {...props} /> : null
}
