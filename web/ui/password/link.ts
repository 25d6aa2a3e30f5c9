import { keepTrying, loadPart } from '@madang/chat/parts'
import type { Ui } from '../context'

// followPasswordLink shows the form of a password link if the address is one, and else calls start.
export function followPasswordLink(
  ui: Ui,
  logIn: (user: string, password: string) => Promise<void>,
  start: () => void,
): void {
  const tokenInAddress = () => /^#password=(\w*)/.exec(location.hash)?.[1]
  const token = tokenInAddress()
  addEventListener('hashchange', () => {
    if (tokenInAddress() !== token) location.reload()
  })
  if (token === undefined) start()
  else
    keepTrying(
      () => loadPart(() => import('./link-page'), 'showLinkPage'),
      page => {
        page.showLinkPage({ ui, token, logIn })
      },
    )
}
