// Explains for each device of a user whether a message has arrived there.
import { read } from '../../ui/form'
import { Icon } from '../../ui/icons'
import type { Result } from '../api'
import { useConsole, useTexts } from '../context'
import { dotted } from '../format'
import { Card, Loaded, Silent } from '../parts/card'
import { RoomLink } from '../parts/names'
import { changed, type Route } from '../route'
import { wordsFor } from '../texts'
import { usePoll } from '../use-poll'

type Device = Result<'message.delivery'>['devices'][number]

export function Delivery({ route }: { route: Route }) {
  const t = useTexts()
  const { room = '', seq = '' } = route.query
  const explain = (event: SubmitEvent) => {
    event.preventDefault()
    const form = event.currentTarget
    location.hash = changed(route, { room: read(form, 'room'), seq: read(form, 'seq') })
  }
  return (
    <Card title={t.delivery.title}>
      <form class="inline-form" onSubmit={explain}>
        <input
          name="room"
          aria-label={t.delivery.room}
          placeholder={t.delivery.room}
          defaultValue={room}
          maxLength={200}
          autocapitalize="off"
          spellcheck={false}
          required
        />
        <input
          name="seq"
          type="number"
          min={1}
          aria-label={t.delivery.seq}
          placeholder="seq"
          defaultValue={seq}
          required
        />
        <button type="submit" class="button">
          {t.delivery.explain}
        </button>
      </form>
      {room && seq ? (
        <Answer key={`${room}/${seq}`} room={room} seq={Number(seq)} user={route.id} />
      ) : (
        <p class="hint inset">{t.delivery.hint}</p>
      )}
    </Card>
  )
}

function Answer(params: { room: string; seq: number; user: string }) {
  const { api } = useConsole()
  const { room, seq, user } = params
  const poll = usePoll(() => api.call('message.delivery', { room, seq, user }), [])
  return (
    <Loaded poll={poll}>
      {({ state, detail, devices, silent }) => (
        <>
          <Silent nodes={silent} />
          <div class="verdicts inset">
            <p class="first-line">
              <RoomLink room={room} />
              <span class="hint">#{seq}</span>
            </p>
            {devices.length === 0 && <State device={{ state, detail, device: '', filters: [] }} />}
            {devices.map(device => (
              <State key={device.device} device={device} />
            ))}
          </div>
        </>
      )}
    </Loaded>
  )
}

function State({ device: { device, node, state, detail, filters } }: { device: Device }) {
  const t = useTexts()
  const isOnItsWay = ['sent', 'unacknowledged', 'waiting', 'unknown'].includes(state)
  const tone = ['read', 'acknowledged'].includes(state) ? 'good' : isOnItsWay ? 'warn' : 'bad'
  return (
    <div class={`verdict ${tone}`}>
      <Icon name={({ good: 'check', warn: 'clock', bad: 'block' } as const)[tone]} />
      <div>
        <b>{wordsFor(t.delivery.states, state)}</b> <bdi>{device && dotted(device, node ?? t.devices.offline)}</bdi>
        <Detail text={detail} />
        {filters.map(({ filter, qos }) => (
          <p key={filter}>
            <code>{filter}</code> QoS {qos}
          </p>
        ))}
      </div>
    </div>
  )
}

// Detail shows the node's explanation. One of a newer node may have no translation.
function Detail({ text }: { text: string }) {
  const [topic = ''] = /\S+\/\S+(?=\.$)/.exec(text) ?? []
  const sentence = text.replace(topic, '')
  const [, translated] = Object.entries(useTexts().delivery.details).find(([phrase]) => sentence.includes(phrase)) ?? []
  return translated ? <p>{translated.replace('{topic}', () => topic)}</p> : <p lang="en">{text}</p>
}
