import type { Room } from '@madang/chat'
import type { Signal } from '@preact/signals'
import { assign, finish, numberOf, steps, type Order } from './orders'
import { distance, isLost, nearestFree, type Rider } from './riders'
import { report } from './session'
import { t } from './texts'

export function Orders({ room, orders, riders, busy, chosen, chosenRider }: {
  room: Room
  orders: readonly Order[]
  riders: readonly Rider[]
  busy: ReadonlyMap<string, Order>
  chosen: Signal<string>
  chosenRider: string
}) {
  const choice = riders.find(rider => rider.id === chosenRider && !busy.has(rider.id) && !isLost(rider))
  return (
    <section class="orders" aria-label={t.orders}>
      {steps.map(step => {
        const group = orders.filter(order => order.step === step).sort((a, b) => numberOf(a) - numberOf(b))
        return (
          <div key={step}>
            <h2>{t.steps[step]} <span class="hint">{group.length}</span></h2>
            <ul>
              {group.map(order => (
                <li key={order.key} class="order" data-order={order.key} aria-current={order.key === chosen.value ? 'true' : undefined}>
                  <button type="button" class="order-name" onClick={() => { chosen.value = order.key === chosen.value ? '' : order.key }}>
                    <b>{t.goods[order.goods] ?? order.goods}</b> <span class="hint">{numberOf(order)}{order.rider && `, ${order.rider}`}</span>
                  </button>
                  <Action room={room} order={order} rider={order.step === 'new' ? choice ?? nearestFree(riders, busy, order.from) : undefined} />
                </li>
              ))}
            </ul>
          </div>
        )
      })}
    </section>
  )
}

function Action({ room, order, rider }: { room: Room; order: Order; rider: Rider | undefined }) {
  if (order.step === 'delivered') {
    return <button type="button" class="button" onClick={() => { finish(room, order).catch(report) }}>{t.finish}</button>
  }
  if (!rider) return null
  const away = Math.round(distance(rider, order.from) / 10) * 10
  return (
    <button type="button" class="button" title={t.away(rider.id, away)} onClick={() => { assign(room, order, rider.id).catch(report) }}>
      {t.assign(rider.id)}
    </button>
  )
}
