// The writer above a message.
import type { User } from '@madang/chat'
import { isDeletedUser, isService } from '@madang/chat/display'
import { PersonAvatar } from './avatar'
import { nameOf } from './content'
import { useTexts } from './context'
import type { Actions } from './row-props'

export function Writer({ user, actions, isTabStop }: { user: User; actions: Actions; isTabStop: boolean }) {
  const name = nameOf(user, useTexts())
  const { showUser } = actions
  const content = <><PersonAvatar user={{ ...user, name }} small /><span class="writer">{name}</span></>
  if (!showUser || isDeletedUser(user) || isService(user)) return <div class="from">{content}</div>
  return (
    <button type="button" class="from" tabIndex={isTabStop ? 0 : -1} onClick={event => { showUser(user, event.currentTarget) }}>{content}</button>
  )
}
