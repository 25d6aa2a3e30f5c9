// The screen on which operators edit the canned answers of their desk.
import { read } from '../../ui/form'
import { Icon, IconButton } from '../../ui/icons'
import { useApp, useDesk, useTexts } from './context'
import type { Canned } from './desk'
import { Form } from './form'

export function CannedScreen() {
  const { ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const edit = (old?: Canned) => {
    const title = old ? t.editCanned(old.key) : t.newCanned
    void overlay.showDialog(title, close => {
      const save = async (form: HTMLFormElement) => {
        const key = read(form, 'key').replace(/^\//, '')
        const text = read(form, 'text')
        if (!/^[^\s/]+$/.test(key) || !text) return t.badCanned
        if (key !== old?.key && desk.canned.value.some(other => other.key === key)) return t.cannedExists
        await desk.changeCanned([key, old?.key ?? key], { key, text })
        close()
        return undefined
      }
      return (
        <Form action={t.save} save={save} cancel={close}>
          <h2>{title}</h2>
          <label class="field">{t.shortcut}<input name="key" required maxLength={40} autocapitalize="off" autocomplete="off" defaultValue={old?.key} /></label>
          <label class="field">{t.cannedText}<textarea name="text" required rows={5} maxLength={4000} defaultValue={old?.text} /></label>
        </Form>
      )
    })
  }
  const remove = async ({ key }: Canned) => {
    if (await overlay.ask(t.deleteCannedAsk(key), t.delete)) await overlay.attempt(() => desk.changeCanned([key]))
  }
  const answers = desk.canned.value
  return (
    <div class="screen">
      <div class="screen-title">
        <h1>{t.canned}</h1>
        <button type="button" class="button button-main" onClick={() => { edit() }}><Icon name="plus" />{t.newCanned}</button>
      </div>
      <section class="box">
        <p class="hint">{t.cannedHint}</p>
        <ul class="entries">
          {answers.map(answer => (
            <li key={answer.key}>
              <div><b>/{answer.key}</b><p dir="auto">{answer.text}</p></div>
              <IconButton icon="edit" label={t.editCanned(answer.key)} onClick={() => { edit(answer) }} />
              <IconButton icon="trash" label={t.deleteCanned(answer.key)} onClick={() => { void remove(answer) }} />
            </li>
          ))}
        </ul>
      </section>
    </div>
  )
}
