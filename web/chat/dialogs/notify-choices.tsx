// What notifications show, and when they are silent. These choices apply to all devices of the user.
import type { Push, PushChoices } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useChanges } from '../../ui/live'
import { endOf } from '../../ui/time'
import { useApp } from '../context'
import { Switch } from './parts'
import { useAccountTexts } from './texts'

type Change = Parameters<Push['choose']>[0]
type Quiet = NonNullable<PushChoices['quiet']>

const contents = ['text', 'sender', 'none'] as const
const pauseHours = [1, 8, 24]
const hour = 3_600_000 // ms

const ownZone = () => Intl.DateTimeFormat().resolvedOptions().timeZone

export function NotifyChoices({ push }: { push: Push }) {
  useChanges(push)
  const t = useAccountTexts().account.notify
  const { attempt } = useApp().ui.overlay
  const unsaved = useSignal<Change>({})
  const { content, pausedUntil, quiet } = { ...push.choices, ...unsaved.value }
  const choose = (change: Change) => {
    const wanted = unsaved.value = { ...unsaved.value, ...change }
    void attempt(() => push.choose(change)).then(() => { if (unsaved.value === wanted) unsaved.value = {} })
  }
  const turnQuiet = (isOn: boolean) => { choose({ quiet: isOn ? { from: '22:00', to: '07:00', zone: ownZone() } : null }) }
  return (
    <>
      <h3>{t.everywhere}</h3>
      <label class="field">
        <span>{t.content}</span>
        <select value={content ?? 'text'} onChange={event => { choose({ content: event.currentTarget.value as typeof contents[number] }) }}>
          {contents.map(one => <option key={one} value={one}>{t.contents[one]}</option>)}
        </select>
      </label>
      <Pause until={pausedUntil ?? 0} change={until => { choose({ pausedUntil: until }) }} />
      <Switch label={t.quiet} hint={t.quietHint} isOn={!!quiet} change={turnQuiet} />
      {quiet && <QuietHours quiet={quiet} change={hours => { choose({ quiet: hours }) }} />}
    </>
  )
}

function Pause({ until, change }: { until: number; change: (until: number | null) => void }) {
  const texts = useAccountTexts()
  const t = texts.account.notify
  const { clock } = useApp().ui
  const isPaused = until > clock.now()
  const pause = (hours: number) => { change(hours ? clock.now() + hours * hour : null) }
  return (
    <label class="field">
      <span>{t.pause}</span>
      <select value={isPaused ? 'paused' : '0'} onChange={event => { pause(Number(event.currentTarget.value)) }}>
        {isPaused && <option key="paused" value="paused">{t.pausedUntil(endOf(until, texts))}</option>}
        <option key="0" value="0">{isPaused ? t.resume : t.notPaused}</option>
        {pauseHours.map(hours => <option key={hours} value={hours}>{texts.choices.hours(hours)}</option>)}
      </select>
    </label>
  )
}

// QuietHours saves a changed time in this browser's zone. Until then it names the zone of the device that has set the times.
function QuietHours({ quiet, change }: { quiet: Quiet; change: (quiet: Quiet) => void }) {
  const t = useAccountTexts().account.notify
  const field = (name: 'from' | 'to') => {
    const save = (time: string) => {
      const next = { ...quiet, [name]: time, zone: ownZone() }
      if (time && next.from !== next.to) change(next) // the user is still typing
    }
    return (
      <label class="field">
        <span>{t[name]}</span>
        <input type="time" required value={quiet[name]} onChange={event => { save(event.currentTarget.value) }} />
      </label>
    )
  }
  return (
    <div class="quiet-hours">
      {field('from')}
      {field('to')}
      {quiet.zone !== ownZone() && <p class="hint">{t.zone(quiet.zone)}</p>}
    </div>
  )
}
