// The form for the office hours of a desk.
import { useState } from 'preact/hooks'
import { read } from '../../ui/form'
import { IconButton } from '../../ui/icons'
import { useApp, useDesk, useTexts } from './context'
import { fieldsOf, textIn } from './desk'
import { Form } from './form'

const days = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const

type Span = [string, string]
type Week = Record<typeof days[number], Span[]>

const usual: Span = ['09:00', '18:00']
const listIn = (value: unknown): unknown[] => Array.isArray(value) ? value : []
const isSpan = (value: unknown): value is Span => listIn(value).length === 2 && listIn(value).every(time => typeof time === 'string')
const weekOf = (spansOf: (day: keyof Week, i: number) => Span[]) => Object.fromEntries(days.map((day, i) => [day, spansOf(day, i)])) as Week

function isDate(text: string): boolean {
  const time = Date.parse(text)
  return !Number.isNaN(time) && new Date(time).toISOString().slice(0, 10) === text
}

export function OfficeHours() {
  const { ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const settings = desk.settings.value
  const hours = settings.hours ?? settings.unused_hours
  const [isOn, setIsOn] = useState(Boolean(settings.hours))
  const [week, setWeek] = useState(() => weekOf((day, i) => hours ? listIn(fieldsOf(hours.week)[day]).filter(isSpan) : i < 5 ? [usual] : []))
  const zone = textIn(hours, 'zone') || Intl.DateTimeFormat().resolvedOptions().timeZone

  const save = async (form: HTMLFormElement) => {
    const closed = isOn ? read(form, 'closed').split(/[\s,]+/).filter(Boolean) : []
    // A field for times cannot hold 24:00, so it shows the end of the day as 00:00.
    const stored = weekOf(day => week[day].map(([from, to]): Span => [from, to === '00:00' ? '24:00' : to]).sort())
    if (!closed.every(isDate)) return t.badDates
    await desk.changeSettings({ hours: isOn ? { zone: read(form, 'zone'), week: stored, closed } : undefined, unused_hours: isOn ? undefined : hours })
    overlay.toast(() => t.saved)
    return undefined
  }
  return (
    <section class="box" aria-label={t.hours}>
      <h2>{t.hours}</h2>
      <Form action={t.save} save={save}>
        <label class="switch">{t.hoursOn}<input type="checkbox" role="switch" checked={isOn} onChange={() => { setIsOn(!isOn) }} /></label>
        {isOn && (
          <>
            <label class="field">
              {t.zone}
              <select name="zone">
                {[...new Set([zone, 'UTC', ...Intl.supportedValuesOf('timeZone')])].map(name => <option key={name}>{name}</option>)}
              </select>
            </label>
            <p class="hint">{t.nightShift}</p>
            <div>{days.map((day, i) => <Day key={day} index={i} spans={week[day]} change={spans => { setWeek({ ...week, [day]: spans }) }} />)}</div>
            <label class="field">{t.holidays}<input name="closed" placeholder="2027-01-01, 2027-12-25" defaultValue={listIn(hours?.closed).join(', ')} /></label>
          </>
        )}
      </Form>
    </section>
  )
}

function Day({ index, spans, change }: { index: number; spans: Span[]; change: (spans: Span[]) => void }) {
  const t = useTexts()
  const day = new Date(2024, 0, 1 + index).toLocaleDateString(t.code, { weekday: 'long' }) // that year began on a Monday
  const time = (label: string, value: string, set: (value: string) => void) => (
    <input type="time" required aria-label={label} value={value === '24:00' ? '00:00' : value} onInput={event => { set(event.currentTarget.value) }} />
  )
  return (
    <div class="weekday">
      <b>{day}</b>
      <div>
        {spans.length === 0 && <span class="hint">{t.dayOff}</span>}
        {spans.map(([from, to], i) => (
          <div class="field" key={i}>
            {time(t.opens(day), from, value => { change(spans.with(i, [value, to])) })}
            {time(t.closes(day), to, value => { change(spans.with(i, [from, value])) })}
            <IconButton icon="close" label={t.removeHours(day)} onClick={() => { change(spans.toSpliced(i, 1)) }} />
          </div>
        ))}
      </div>
      <IconButton icon="plus" label={t.addHours(day)} onClick={() => { change([...spans, usual]) }} />
    </div>
  )
}
