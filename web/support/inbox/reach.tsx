// Whether an answer reaches the visitor: in the chat, or by mail.
import type { Chat } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { exactTime } from '../../ui/time'
import { roomOf, visitorOf, type MailState } from '../wire'
import { useDesk, useTexts } from './context'
import { hasCode } from './desk'
import { useIsOnline } from './loading'

const refreshEvery = 5000 // only the operator of a conversation may subscribe to it

interface Found {
  hasLeft?: boolean
  mail?: MailState | undefined
}

async function load(chat: Chat, id: string): Promise<Found> {
  const room = roomOf(id)
  const [{ online }, state] = await Promise.all([
    chat.call<{ online: { user: string }[] }>('presence.list', { room }),
    chat.call<{ data?: MailState }>('state.get', { room, key: 'mail' }).catch((error: unknown) => {
      if (!hasCode(error, 'not_found')) throw error
    }),
  ])
  return { hasLeft: !online.some(({ user }) => user === visitorOf(id)), mail: state?.data }
}

export function useReach(id: string): Found {
  const { chat } = useDesk()
  const isOnline = useIsOnline()
  const [found, setFound] = useState<Found>({})
  useEffect(() => {
    const refresh = () => {
      if (isOnline && !document.hidden) load(chat, id).then(setFound, () => undefined) // the transcript shows what is wrong
    }
    refresh()
    const timer = setInterval(refresh, refreshEvery)
    return () => {
      clearInterval(timer)
    }
  }, [isOnline])
  return found
}

export function Reach({ hasLeft, mail }: Found) {
  const t = useTexts()
  const mailed =
    mail?.status === 'sent' ? t.mailSent(exactTime(mail.at ?? 0, t)) : mail?.status && t.mailNotSent[mail.status]
  return (
    <p class="hint reach" aria-live="polite">
      {[hasLeft && t.visitorLeft, mailed].filter(Boolean).join(' ')}
    </p>
  )
}
