// One room: its state and actions, and tabs for what it contains.
import { hasCode, type RoomInfo } from '@madang/chat/api'
import { Avatar } from '../../ui/avatar'
import { Icon } from '../../ui/icons'
import { useAddressOf, useConsole, useTexts } from '../context'
import { duration } from '../format'
import { Action, Badge, Head } from '../parts/card'
import { useConfirm } from '../parts/confirm'
import { Tabs } from '../parts/controls'
import { oneOf, type Route } from '../route'
import { usePoll } from '../use-poll'
import { useModeration } from './moderation'
import { Audit } from './room-audit'
import { Messages } from './room-messages'
import { Members, Restricted } from './room-people'

const tabs = ['messages', 'members', 'muted', 'banned', 'audit'] as const

// The tabs do not wait for the room, since its audit log outlives it.
export function Room({ route }: { route: Route }) {
  const t = useTexts()
  const { api } = useConsole()
  const addressOf = useAddressOf()
  const room = route.id
  const tab = oneOf(tabs, route.query['tab'])
  const info = usePoll(() => api.call('room.get', { room }), []).data.value
  const picture = <Avatar id={room} name={info?.name ?? room} room />
  return (
    <>
      <Head title={room} about={info && <About info={info} />} back={[addressOf('rooms'), t.screens.rooms]} picture={picture}>
        {info && <Actions info={info} />}
      </Head>
      {info && info.kind !== 'public' && !info.role && <p class="notice"><Icon name="lock" />{t.rooms.readIsLogged}</p>}
      <div class="toolbar"><Tabs route={route} name="tab" label={t.room} choices={tabs} chosen={tab} titles={t.rooms.tabs} /></div>
      <div class="card" key={tab}>
        {tab === 'messages' && <Messages room={room} isOnHold={info?.hold} />}
        {tab === 'members' && <Members route={route} />}
        {(tab === 'muted' || tab === 'banned') && <Restricted room={room} kind={tab} />}
        {tab === 'audit' && <Audit room={room} />}
      </div>
    </>
  )
}

function About({ info }: { info: RoomInfo }) {
  const t = useTexts()
  return (
    <>
      {info.name && info.name !== info.room && <bdi>{info.name}</bdi>}
      <Badge>{info.managed ? t.rooms.managed : t.rooms.kinds[info.kind]}</Badge>
      {info.frozen && <Badge tone="bad">{t.rooms.frozen}</Badge>}
      {info.hold && <Badge tone="warn">{t.rooms.onHold}</Badge>}
      {info.slow_mode > 0 && <Badge tone="warn">{t.rooms.slowMode(duration(info.slow_mode, t))}</Badge>}
      <span>{t.rooms.members(info.members)}</span>
    </>
  )
}

function Actions({ info: { room, frozen, hold, slow_mode: slowMode } }: { info: RoomInfo }) {
  const t = useTexts()
  const { api, namespace } = useConsole()
  const addressOf = useAddressOf()
  const confirm = useConfirm()
  const moderation = useModeration(room)
  const freeze = moderation.freeze(frozen ? 'unfreeze' : 'freeze')
  const holding = moderation.hold(hold ? 'release' : 'hold')
  const remove = async () => {
    await api.call('room.delete', { room })
    location.hash = addressOf('rooms')
  }
  const deletion = { ...t.moderation.deleteRoom(room), isDangerous: true, mustType: room, run: remove }
  const askToDelete = async () => {
    const isDesk = room === 'desk' && await api.call('support.get', { desk: namespace }).then(() => true, (error: unknown) => !hasCode(error, 'not_found'))
    confirm({ ...deletion, warning: isDesk && t.moderation.wipesDesk })
  }
  return (
    <>
      <Action label={t.moderation.slowMode} onClick={() => { confirm(moderation.slow(slowMode)) }} />
      <Action label={freeze.action} onClick={() => { confirm(freeze) }} />
      <Action label={holding.action} onClick={() => { confirm(holding) }} />
      {!hold && <Action label={deletion.action} isDangerous onClick={() => { void askToDelete() }} />}
    </>
  )
}
