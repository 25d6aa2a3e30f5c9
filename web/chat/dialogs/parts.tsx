// Parts that several dialogs have.
import type { ComponentChildren } from 'preact'
import { IconButton } from '../../ui/icons'
import { useTexts } from '../context'

// Sheet is a dialog without a form. Its button comes last, so that the content gets the focus.
export function Sheet({ title, close, children }: { title: string; close: () => void; children: ComponentChildren }) {
  const t = useTexts()
  return (
    <div class="sheet">
      <h2>{title}</h2>
      {children}
      <IconButton icon="close" label={t.close} onClick={close} />
    </div>
  )
}

export function Switch({ label, hint, isOn, change }: { label: string; hint: string; isOn: boolean; change: (isOn: boolean) => void }) {
  return (
    <label class="switch">
      <span><b>{label}</b><span class="hint">{hint}</span></span>
      <input type="checkbox" role="switch" checked={isOn} onChange={event => { change(event.currentTarget.checked) }} />
    </label>
  )
}

// notBlank is the pattern of a field that needs more than spaces.
export const notBlank = '.*\\S.*'
