// A row with a user, a room or a device, and the buttons that concern it.
import type { User } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import { PersonAvatar } from '../ui/avatar'
import { useOverlay } from '../ui/context'
import { withPhoneNumbers } from '../ui/phone-numbers'
import { handleOf } from './person'

export function PersonRow({ user, note = handleOf(user), children }: { user: User; note?: string | undefined; children?: ComponentChildren }) {
  return <Entry picture={<PersonAvatar user={user} small />} title={user.name} note={note}>{children}</Entry>
}

export function Entry({ picture, title, note, children }: { picture: ComponentChildren; title: string; note: string; children: ComponentChildren }) {
  return (
    <li class="entry">
      {picture}
      <span class="entry-text"><b>{withPhoneNumbers(title)}</b>{note && <span>{note}</span>}</span>
      <span class="entry-actions">{children}</span>
    </li>
  )
}

// Action is a small button that shows why its work has failed.
export function Action({ label, isMain = false, run }: { label: string; isMain?: boolean; run: () => unknown }) {
  const { attempt } = useOverlay()
  return <button type="button" class={`button button-small${isMain ? ' button-main' : ''}`} onClick={() => { void attempt(run) }}>{label}</button>
}
