// One user: what happened to them, what they may do now, their devices and their packets.
import { hasCode, type Profile } from '@madang/chat/api'
import { Avatar } from '../../ui/avatar'
import { Icon } from '../../ui/icons'
import type { Api } from '../api'
import { useAddressOf, useConsole, useTexts } from '../context'
import { Action, Badge, Head } from '../parts/card'
import { useConfirm, type Question } from '../parts/confirm'
import { RoomLink } from '../parts/names'
import type { Route } from '../route'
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
    if (hasCode(error, 'not_found', 'bad_payload')) return null
    throw error
  }
}

// hasLoggedIn finds a user without a stored profile. A refused login proves nothing, because its name may be a typo.
export async function hasLoggedIn(api: Api, user: string): Promise<boolean> {
  try {
    const { events } = await api.call('user.events', { user, limit: 200 })
    return events.some(({ event }) => event !== 'login.refused') || (await api.call('devices.listOf', { user })).devices.length > 0
  } catch (error) {
    if (hasCode(error, 'not_found', 'bad_payload')) return false // the text is no valid id
    throw error
  }
}

// isListed finds a user who has neither a profile nor a connection, for example because they only call the HTTP API.
async function isListed(api: Api, user: string): Promise<boolean> {
  const { users } = await api.call('user.search', { q: user.slice(0, 60), limit: 200 })
  return users.some(found => found.user === user)
}

export function User({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const addressOf = useAddressOf()
  const user = route.id
  const isKnown = Boolean(route.query['known']) // any other address may contain a typo
  const { profile, exists } = usePoll(async () => {
    const profile = await loadProfile(api, user)
    return { profile, exists: isKnown || profile !== null || !hasAccount(user) || await hasLoggedIn(api, user) || await isListed(api, user) }
  }, [isKnown]).data.value ?? {}
  const events = usePoll(() => api.call('user.events', { user, limit: 200 }), [])
  const refusedRoom = events.data.value?.events.find(event => event.code && event.room)?.room
  const isUnknown = !isKnown && exists === false
  const held = profile?.removed?.held_rooms
  const about = (
    <>
      {profile?.name && <bdi>{profile.name}</bdi>}
      {profile === null && <span>{isUnknown ? t.user.unknown : t.user.noProfile}</span>}
      {profile?.disabled && <Badge tone="bad">{t.user.disabled}</Badge>}
      {profile?.deleted && <Badge tone="bad">{t.deletedUser}</Badge>}
    </>
  )
  return (
    <>
      <Head title={user} about={about} back={[addressOf('users'), t.screens.users]} picture={<Avatar id={user} name={profile?.name ?? user} />}>
        {isUnknown
          ? <a class="button" href={addressOf('users', user, { known: '1' })}>{t.user.useAnyway}</a>
          : hasAccount(user) && profile !== undefined && !profile?.deleted && <Actions user={user} isDisabled={profile?.disabled ?? false} />}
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
            <Access route={route} room={route.query['access'] ?? route.query['room'] ?? refusedRoom ?? ''} />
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
  const { api, user: me } = useConsole()
  const confirm = useConfirm()
  const warning = user === me && t.user.ownAccount
  const logOut = { ...t.user.logOut(user), isDangerous: true, run: () => api.call('logout', { user, all: true }) }
  const toggle = {
    ...isDisabled ? t.user.enable(user) : t.user.disable(user),
    warning,
    isDangerous: !isDisabled,
    run: () => api.call('user.set', { user, disabled: !isDisabled }),
  }
  const erase: Question = {
    ...t.user.erase(user),
    warning,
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
