// One user: what happened to them, what they may do now, their devices and their packets.
import { hasCode, type Profile } from '@madang/chat/api'
import { Avatar } from '../../ui/avatar'
import { Icon } from '../../ui/icons'
import type { Api } from '../api'
import { useConsole, useTexts } from '../context'
import { Action, Badge, Head } from '../parts/card'
import { useConfirm, type Question } from '../parts/confirm'
import { RoomLink } from '../parts/names'
import { addressOf, type Route } from '../route'
import { usePoll } from '../use-poll'
import { Trace } from './trace'
import { Access } from './user-access'
import { Delivery } from './user-delivery'
import { Devices, hasAccount } from './user-devices'
import { Events } from './user-events'
import { ResetPassword } from './user-links'

// loadProfile returns null for a user who is not stored.
async function loadProfile(api: Api, user: string): Promise<Profile | null> {
  try {
    return hasAccount(user) ? await api.call('user.get', { user }) : null
  } catch (error) {
    if (hasCode(error, 'not_found')) return null
    throw error
  }
}

export function User({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const user = route.id
  const profile = usePoll(() => loadProfile(api, user), []).data.value
  const events = usePoll(() => api.call('user.events', { user, limit: 200 }), [])
  const refusedRoom = events.data.value?.events.find(event => event.code && event.room)?.room
  const held = profile?.removed?.held_rooms
  const about = (
    <>
      {profile?.name && <bdi>{profile.name}</bdi>}
      {profile === null && <span>{t.user.noProfile}</span>}
      {profile?.disabled && <Badge tone="bad">{t.user.disabled}</Badge>}
      {profile?.deleted && <Badge tone="bad">{t.deletedUser}</Badge>}
    </>
  )
  return (
    <>
      <Head title={user} about={about} back={[addressOf('users'), t.screens.users]} picture={<Avatar id={user} name={profile?.name ?? user} />}>
        {hasAccount(user) && profile !== undefined && !profile?.deleted && <Actions user={user} isDisabled={profile?.disabled ?? false} />}
      </Head>
      {held && (
        <p class="notice">
          <Icon name="clock" />
          <span class="first-line">{t.user.waitsForHolds}{held.map(room => <RoomLink key={room} room={room} />)}</span>
        </p>
      )}
      <div class="columns">
        <Events route={route} poll={events} />
        {hasAccount(user) && (
          <div class="stack">
            <Access route={route} room={route.query['room'] ?? refusedRoom ?? ''} />
            <Delivery route={route} />
            <Devices user={user} />
          </div>
        )}
      </div>
      <Trace user={user} />
    </>
  )
}

function Actions({ user, isDisabled }: { user: string; isDisabled: boolean }) {
  const t = useTexts()
  const { api } = useConsole()
  const confirm = useConfirm()
  const logOut = { ...t.user.logOut(user), isDangerous: true, run: () => api.call('logout', { user, all: true }) }
  const toggle = {
    ...isDisabled ? t.user.enable(user) : t.user.disable(user),
    isDangerous: !isDisabled,
    run: () => api.call('user.set', { user, disabled: !isDisabled }),
  }
  const erase: Question = {
    ...t.user.erase(user),
    isDangerous: true,
    option: t.user.keepMessages,
    mustType: user,
    run: ({ hasOption }) => api.call('user.delete', { user, mode: hasOption ? 'anonymise' : 'erase' }),
  }
  return (
    <>
      {!isDisabled && <ResetPassword user={user} />}
      <Action label={logOut.action} onClick={() => { confirm(logOut) }} />
      <Action label={toggle.action} isDangerous={!isDisabled} onClick={() => { confirm(toggle) }} />
      <Action label={erase.action} isDangerous onClick={() => { confirm(erase) }} />
    </>
  )
}
