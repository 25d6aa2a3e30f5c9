// The dialog in which users choose their own notifications for a room.
import type { Notify, Room } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { read } from '../ui/form'
import { shortTime } from '../ui/time'
import { useTexts } from './context'
import { DialogForm } from './dialog-form'

const levels = ['default', 'all', 'mentions', 'none'] as const

export function Notifications({ room, close }: { room: Room; close: () => void }) {
  const texts = useTexts()
  const t = texts.choices
  const level = useSignal<Notify | 'default'>(room.notifyOwn ?? 'default')
  const save = (form: HTMLFormElement) => room.setNotify(level.value, Number(read(form, 'seconds')) || undefined)
  return (
    <DialogForm title={t.notifications} action={texts.save} submit={save} close={close}>
      <p class="hint">{t.now(t.level[room.notify], room.notifyUntil ? shortTime(room.notifyUntil, texts) : '')}</p>
      <fieldset class="options">
        <legend>{t.notifyAbout}</legend>
        {levels.map(one => (
          <label class="option" key={one}>
            <input type="radio" name="level" checked={level.value === one} onChange={() => { level.value = one }} />
            {t.level[one]}
          </label>
        ))}
      </fieldset>
      <label class="field">
        <span>{t.duration}</span>
        <select name="seconds" disabled={level.value === 'default'}>
          <option value={0}>{t.untilChanged}</option>
          {[1, 8].map(hours => <option key={hours} value={hours * 3600}>{t.hours(hours)}</option>)}
        </select>
      </label>
    </DialogForm>
  )
}
