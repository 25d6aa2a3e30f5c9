// A user in a line: picture, name and a note such as their presence.
import type { Person, User } from '@madang/chat'
import { useEffect, useState } from 'preact/hooks'
import { PersonAvatar } from '../ui/avatar'
import { useUi } from '../ui/context'
import { useChanges } from '../ui/live'
import { userFor } from '../ui/names'
import { withPhoneNumbers } from '../ui/phone-numbers'
import { shortTime } from '../ui/time'
import { useTexts } from './context'
import type { Texts } from './texts'

const minute = 60_000

// handleOf returns the user's id where it says more than the name.
export const handleOf = ({ id, name }: User): string => id === name || id === userFor(name) ? '' : id

// PersonLine is the content of an element of the class "person".
export function PersonLine({ user, note = handleOf(user), online = false }: { user: User; note?: string | undefined; online?: boolean }) {
  return (
    <>
      <PersonAvatar user={user} online={online} small />
      <span class="person-text"><span>{withPhoneNumbers(user.name)}</span>{note && <small>{note}</small>}</span>
    </>
  )
}

function timeSince(at: number, now: number, t: Texts): string {
  const minutes = Math.floor((now - at) / minute)
  const relative = new Intl.RelativeTimeFormat(t.locale)
  if (minutes < 1) return t.justNow
  if (minutes < 60) return relative.format(-minutes, 'minute')
  return minutes < 24 * 60 ? relative.format(-Math.floor(minutes / 60), 'hour') : shortTime(at, t)
}

// usePresence returns "online" or "last seen …". It is empty if the user's presence is hidden or unknown.
export function usePresence(person: Person | null): string {
  useChanges(person)
  const t = useTexts()
  const { clock } = useUi()
  const [, setNow] = useState(0)
  useEffect(() => {
    const timer = setInterval(() => { setNow(clock.now()) }, minute)
    return () => { clearInterval(timer) }
  }, [])
  if (person?.online) return t.isOnline
  return person?.lastActiveAt ? t.lastSeen(timeSince(person.lastActiveAt, clock.now(), t)) : ''
}
