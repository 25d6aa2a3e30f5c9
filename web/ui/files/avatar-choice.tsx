// The buttons that set and remove the picture of a user or room. Both apply at once.
import { useSignal } from '@preact/signals'
import { useRef } from 'preact/hooks'
import { useTexts } from '../context'
import { explain } from '../texts'
import { useFileStyles } from './sheet'
import { useFileTexts } from './texts'

interface Props { owner: { setAvatar(picture: Blob | null): Promise<void> }; hasPicture: boolean }

export function AvatarChoice({ owner, hasPicture }: Props) {
  useFileStyles()
  const t = useTexts()
  const own = useFileTexts()
  const input = useRef<HTMLInputElement>(null)
  const chooser = useRef<HTMLButtonElement>(null)
  const isBusy = useSignal(false)
  const problem = useSignal('')
  const set = async (picture: Blob | null) => {
    chooser.current?.focus({ preventScroll: true }) // the other button may disappear
    isBusy.value = true
    problem.value = ''
    try {
      await owner.setAvatar(picture)
    } catch (error) {
      problem.value = (error as { code?: unknown }).code === 'bad_payload' ? own.badAvatar : explain(error, t, t.files.problem)
    }
    isBusy.value = false
  }
  const choose = (field: HTMLInputElement) => {
    const [picture] = field.files ?? []
    field.value = ''
    if (picture) void set(picture)
  }
  return (
    <div class="avatar-choice">
      <input ref={input} type="file" accept="image/jpeg,image/png,image/gif,image/webp" hidden onChange={event => { choose(event.currentTarget) }} />
      <button ref={chooser} type="button" class="button" aria-busy={isBusy.value} onClick={() => { input.current?.click() }}>{own.chooseAvatar}</button>
      {hasPicture && <button type="button" class="button button-danger" onClick={() => { void set(null) }}>{own.removeAvatar}</button>}
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
    </div>
  )
}
