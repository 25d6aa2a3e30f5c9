import type { Chat, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useEffect, useLayoutEffect, useMemo, useReducer, useRef } from 'preact/hooks'
import { read } from '../../ui/form'
import { Fleet, isLocal } from './fleet'
import { TownMap } from './map'
import { Orders } from './order-list'
import { ordersOf } from './orders'
import { RiderTable } from './rider-table'
import { busyRiders, isLost, Riders } from './riders'
import { access, broker, chat, enter, lastUser, leave, problem, report } from './session'
import { t } from './texts'

export function App() {
  const now = chat.value
  return (
    <>
      {!now ? <LogIn /> : access.value === 'open' ? <Board chat={now} room={now.room('deliveries')} /> : <Waiting chat={now} />}
      {problem.value && (
        <p class="toast problem" role="alert">
          {problem.value} <button type="button" class="link" onClick={() => { problem.value = '' }}>{t.close}</button>
        </p>
      )}
    </>
  )
}

function LogIn() {
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    problem.value = ''
    enter(read(event.currentTarget, 'user'), read(event.currentTarget, 'password')).catch(report)
  }
  return (
    <main class="log-in">
      <form class="log-in-card" onSubmit={submit}>
        <h1>{t.title}</h1>
        <p>{t.intro}</p>
        <label class="field">{t.user}<input name="user" defaultValue={lastUser()} autocomplete="username" autocapitalize="off" required maxLength={60} /></label>
        <label class="field">{t.password}<input name="password" type="password" autocomplete="current-password" /></label>
        {isLocal && <p class="hint">{t.anyName}</p>}
        <button type="submit" class="button button-main">{t.open}</button>
      </form>
    </main>
  )
}

function Waiting({ chat }: { chat: Chat }) {
  return (
    <main class="log-in">
      <div class="log-in-card">
        <h1>{t.title}</h1>
        {access.value === 'opening'
          ? <p role="status">{t.opening}</p>
          : <p role="status">{t.notInvited(chat.me.id)}</p>}
        <button type="button" class="link" onClick={() => { leave().catch(report) }}>{t.logOut}</button>
      </div>
    </main>
  )
}

// useTurns renders the component after changes of the room, at most 4 times a second, and once a second without any.
function useTurns(room: Room): number {
  const [turn, next] = useReducer<number, undefined>(n => n + 1, 0)
  useEffect(() => {
    let changed = true
    let last = 0
    const stop = room.on('change', () => { changed = true })
    const timer = setInterval(() => {
      if (!changed && Date.now() - last < 1000) return
      changed = false
      last = Date.now()
      next(undefined)
    }, 250)
    return () => {
      stop()
      clearInterval(timer)
    }
  }, [room])
  return turn
}

const views = ['orders', 'map', 'riders'] as const

function Board({ chat, room }: { chat: Chat; room: Room }) {
  const turn = useTurns(room)
  const riders = useMemo(() => new Riders(), [room])
  const canvas = useRef<HTMLCanvasElement>(null)
  const map = useRef<TownMap | undefined>(undefined)
  const chosenKey = useSignal('')
  const chosenRider = useSignal('')
  const view = useSignal<typeof views[number]>('map')

  const orders = ordersOf(room)
  const busy = busyRiders(orders)
  const chosen = orders.find(({ key }) => key === chosenKey.value)
  useLayoutEffect(() => {
    if (!canvas.current) return
    const town = map.current ??= new TownMap(canvas.current)
    riders.read(room, rider => { town.moved(rider) })
    town.draw([...riders.all.values()], busy, chosen, chosenRider.value)
  }, [turn, chosenKey.value, chosenRider.value, view.value])
  const chooseOnMap = ({ clientX, clientY }: MouseEvent) => {
    chosenRider.value = map.current?.riderAt([...riders.all.values()], clientX, clientY)?.id ?? ''
  }

  const all = [...riders.all.values()]
  const lost = all.filter(isLost).length
  const working = all.filter(rider => busy.has(rider.id) && !isLost(rider)).length
  return (
    <main class="board" data-view={view.value}>
      <header class="bar">
        <h1>{t.title}</h1>
        <p class="counts" role={chat.status === 'online' ? undefined : 'status'}>{chat.status === 'online' ? t.counts(all.length - lost, orders.length) : t.connecting}</p>
        <Demo room={room} running={all.length > lost} />
        <Invite room={room} />
        <button type="button" class="button" onClick={() => { leave().catch(report) }}>{t.logOut}</button>
      </header>
      <nav class="views" aria-label={t.views}>
        {views.map(name => <button key={name} type="button" aria-pressed={view.value === name} onClick={() => { view.value = name }}>{t[name]}</button>)}
      </nav>
      <Orders room={room} orders={orders} riders={all} busy={busy} chosen={chosenKey} chosenRider={chosenRider.value} />
      <section class="map" aria-label={t.map}>
        <canvas ref={canvas} role="img" aria-label={t.mapOf(all.length)} onClick={chooseOnMap} />
        <p class="legend"><span class="free">{t.free} {all.length - lost - working}</span><span class="busy">{t.busy} {working}</span><span class="lost">{t.silent} {lost}</span></p>
      </section>
      <RiderTable riders={riders.all} busy={busy} chosen={chosenRider} />
    </main>
  )
}

// Demo has the button that sends out riders, unless others are on their way. Only owners and operators can invite the depots.
function Demo({ room, running }: { room: Room; running: boolean }) {
  const fleet = useRef<Fleet | undefined>(undefined)
  const busy = useSignal(false)
  useEffect(() => {
    const stop = () => { fleet.current?.stop().catch(report) }
    window.addEventListener('pagehide', stop) // a DISCONNECT ends the positions at once, so that the demo can start again
    return () => {
      window.removeEventListener('pagehide', stop)
      stop()
    }
  }, [room])
  const toggle = async () => {
    const old = fleet.current
    fleet.current = undefined
    busy.value = true
    try {
      if (old) await old.stop()
      else fleet.current = await Fleet.start(broker, room)
    } catch (error) {
      report(error)
    } finally {
      busy.value = false
    }
  }
  if (!isLocal || room.role === 'member' || running && !fleet.current) return null
  return (
    <button type="button" class="button button-main" aria-busy={busy.value} disabled={busy.value} onClick={() => { void toggle() }}>
      {fleet.current ? t.stopDemo : t.startDemo}
    </button>
  )
}

function Invite({ room }: { room: Room }) {
  const isOpen = useSignal(false)
  const submit = (event: SubmitEvent) => {
    event.preventDefault()
    room.invite(read(event.currentTarget, 'user')).then(() => { isOpen.value = false }, report)
  }
  if (room.role === 'member') return null
  return (
    <>
      <button type="button" class="button" aria-expanded={isOpen.value} onClick={() => { isOpen.value = !isOpen.value }}>{t.invite}</button>
      {isOpen.value && (
        <form id="invite" class="invite" onSubmit={submit}>
          <label class="field">{t.dispatcher}<input name="user" autocomplete="off" autocapitalize="off" required /></label>
          <button type="submit" class="button button-main">{t.invite}</button>
        </form>
      )}
    </>
  )
}
