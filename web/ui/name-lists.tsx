// The lists of the users who have read a message or reacted to it. They load at the first click.
import type { Feed, Message, Room, User } from '@madang/chat'
import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import { PersonAvatar } from './avatar'
import { nameOf } from './content'
import { useOverlay, useTexts } from './context'
import { useChanges } from './live'
import { explain } from './texts'

// Readers lists the members who have read a message and those who have not. It follows new receipts.
export function Readers({ message, view }: { message: Message; view: Feed }) {
  useChanges(view)
  const t = useTexts()
  const { readBy, unreadBy } = view.messages.find(({ key }) => key === message.key) ?? message
  return (
    <div class="name-list" tabIndex={0} role="group" aria-label={t.receipt.title}>
      <Group title={t.receipt.unread} users={unreadBy} />
      <Group title={t.receipt.read} users={readBy} />
    </div>
  )
}

function Group({ title, users }: { title: string; users: readonly User[] }) {
  if (!users.length) return null
  return (
    <>
      <h2>
        {title} <span>{users.length}</span>
      </h2>
      <ul aria-label={title}>
        {users.map(user => (
          <PersonItem key={user.id} user={user} />
        ))}
      </ul>
    </>
  )
}

export function Reactors({ message, room }: { message: Message; room: Room }) {
  const t = useTexts()
  const { attempt } = useOverlay()
  const list = useMemo(() => room.whoReacted(message), [room, message.seq])
  useChanges(list)
  return (
    <div class="name-list" tabIndex={0} role="group" aria-label={t.whoGave}>
      <h2>{t.reactionsTitle}</h2>
      {list.status === 'loading' && (
        <p class="hint" role="status">
          {t.loadingPart}
        </p>
      )}
      {list.problem && (
        <p class="problem" role="alert">
          {explain(list.problem, t)}
        </p>
      )}
      <ul>
        {list.items.map(({ user, emoji }) => (
          <PersonItem key={`${user.id}/${emoji}`} user={user}>
            <span class="name-list-emoji">{emoji}</span>
          </PersonItem>
        ))}
      </ul>
      {list.hasMore && (
        <button
          type="button"
          class="link"
          onClick={() => {
            void attempt(() => list.more())
          }}
        >
          {t.more}
        </button>
      )}
    </div>
  )
}

function PersonItem({ user, children }: { user: User; children?: ComponentChildren }) {
  const name = nameOf(user, useTexts())
  return (
    <li>
      <PersonAvatar user={{ ...user, name }} small />
      <span class="name-list-name">{name}</span>
      {children}
    </li>
  )
}
