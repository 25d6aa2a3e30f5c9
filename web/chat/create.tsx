// The dialog that creates a room.
import type { Chat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { useLayoutEffect, useRef } from 'preact/hooks'
import { read } from '../ui/form'
import { go } from './route'
import { explain, texts } from './texts'

// newId returns an id that nobody has, with the words of the name where ids can have them.
function newId(name: string): string {
  const words = name.toLowerCase().match(/[a-z0-9]+/g)?.join('-').slice(0, 60) ?? 'room'
  const [random = 0] = crypto.getRandomValues(new Uint32Array(1))
  return `${words}-${random.toString(36)}`
}

export function CreateRoom({ chat, close }: { chat: Chat; close: () => void }) {
  const t = texts.value
  const ref = useRef<HTMLDialogElement>(null)
  const problem = useSignal('')
  useLayoutEffect(() => { ref.current?.showModal() }, [])

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    const name = read(event.currentTarget, 'name')
    const kind = read(event.currentTarget, 'kind') === 'public' ? 'public' : 'private'
    if (!name) return
    try {
      const room = await chat.create(newId(name), { kind, name })
      close()
      go(room.id)
    } catch (err) {
      problem.value = explain(err)
    }
  }
  return (
    <dialog ref={ref} onClose={close} aria-labelledby="create-title">
      <form onSubmit={event => { void submit(event) }}>
        <h2 id="create-title">{t.newRoom}</h2>
        <label class="field"><span>{t.roomName}</span><input name="name" required autocomplete="off" /></label>
        <label class="choice"><input type="radio" name="kind" value="private" defaultChecked /> {t.roomPrivate}</label>
        <label class="choice"><input type="radio" name="kind" value="public" /> {t.roomPublic}</label>
        {problem.value && <p class="problem" role="alert">{problem.value}</p>}
        <div class="buttons">
          <button type="button" class="button" onClick={close}>{t.cancel}</button>
          <button type="submit" class="button button-main">{t.create}</button>
        </div>
      </form>
    </dialog>
  )
}
