// The field that finds people and invites them to a room.
import type { Chat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { PersonAvatar } from '../ui/avatar'
import { useTexts } from './context'

interface Found { user: string; name?: string }

export function Invite({ chat, invite }: { chat: Chat; invite: (user: string) => Promise<void> }) {
  const t = useTexts()
  const words = useSignal('')
  const found = useSignal<readonly Found[] | null>(null)
  const looked = words.value.trim()

  useEffect(() => {
    let left = false
    found.value = null
    if (!looked) return undefined
    const timer = setTimeout(() => {
      void chat.call<{ users: Found[] }>('user.search', { q: looked, limit: 6 }).then(r => r.users, () => [])
        .then(users => { if (!left) found.value = users })
    }, 250)
    return () => {
      left = true
      clearTimeout(timer)
    }
  }, [looked])

  const choose = (user: string) => {
    words.value = ''
    void invite(user)
  }
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    if (looked) choose(found.value?.[0]?.user ?? looked)
  }
  return (
    <form class="invite" onSubmit={submit}>
      <label class="field">
        <span>{t.invite}</span>
        <input value={words.value} placeholder={t.invitePlaceholder} autocomplete="off" onInput={event => { words.value = event.currentTarget.value }} />
      </label>
      {found.value?.length === 0 && <p class="hint" role="status">{t.notFoundUser(looked)}</p>}
      <ul>
        {found.value?.map(({ user, name = user }) => (
          <li key={user}>
            <button type="button" class="member" onClick={() => { choose(user) }}>
              <PersonAvatar user={{ id: user, name }} small /><span class="member-name">{name}</span><span class="role">{t.invite}</span>
            </button>
          </li>
        ))}
      </ul>
    </form>
  )
}
