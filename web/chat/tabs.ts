// A duplicated tab has a copy of the login. Its renewal secret rotates, and the use of an outdated one ends the login.
// So a tab asks the others for a newer copy before it renews, and passes on what it gets.
import type { Login } from '@madang/chat'

// TabLogin has the same id in all its copies.
export interface TabLogin extends Login { id?: string }

const answerTime = 250 // ms

// shareLogin keeps the login of this tab as new as its copies in other tabs. It returns two functions: announce sends
// the login to them, and catchUp waits for their answers.
export function shareLogin(current: () => TabLogin | null, adopt: (newer: TabLogin) => void) {
  const channel = new BroadcastChannel('madang-chat:login')
  const announce = () => { if (current()) channel.postMessage(current()) }
  channel.onmessage = ({ data: theirs }: MessageEvent<TabLogin>) => {
    const own = current()
    if (!own?.id || own.id !== theirs.id) return
    if (theirs.expires_at > own.expires_at) adopt(theirs)
    else if (theirs.expires_at < own.expires_at) announce()
  }
  const catchUp = () => new Promise<void>(resolve => {
    announce()
    setTimeout(resolve, answerTime)
  })
  return { announce, catchUp }
}
