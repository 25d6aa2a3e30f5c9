// The content of the dialog that creates a room.
import type { Chat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { read } from '../ui/form'
import { explain } from '../ui/texts'
import { useApp, useTexts } from './context'

// newId returns an id that nobody has, with the words of the name where ids can have them.
function newId(name: string): string {
  const words = name.toLowerCase().match(/[a-z0-9]+/g)?.join('-').slice(0, 60) ?? 'room'
  const [random = 0] = crypto.getRandomValues(new Uint32Array(1))
  return `${words}-${random.toString(36)}`
}

export function CreateRoom({ chat, close }: { chat: Chat; close: () => void }) {
  const t = useTexts()
  const { route } = useApp()
  const problem = useSignal('')

  const submit = async (event: SubmitEvent) => {
    event.preventDefault()
    const name = read(event.currentTarget, 'name')
    const kind = read(event.currentTarget, 'kind') === 'public' ? 'public' : 'private'
    if (!name) return
    try {
      const room = await chat.create(newId(name), { kind, name })
      close()
      route.go(room.id)
    } catch (err) {
      problem.value = explain(err, t)
    }
  }
  return (
    <form onSubmit={event => { void submit(event) }}>
      <h2>{t.newRoom}</h2>
      <label class="field"><span>{t.roomName}</span><input name="name" required autocomplete="off" /></label>
      <label class="choice"><input type="radio" name="kind" value="private" defaultChecked /> {t.roomPrivate}</label>
      <label class="choice"><input type="radio" name="kind" value="public" /> {t.roomPublic}</label>
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>{t.cancel}</button>
        <button type="submit" class="button button-main">{t.create}</button>
      </div>
    </form>
  )
}
