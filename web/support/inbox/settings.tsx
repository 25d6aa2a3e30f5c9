// The screen of admins: operators, the look of the panel, the bot, office hours, mail and texts.
import { PersonAvatar } from '../../ui/avatar'
import { read } from '../../ui/form'
import { IconButton } from '../../ui/icons'
import { usePasswordLength } from '../../ui/password/length'
import { causeTextsOf } from '../../ui/texts/causes'
import { useApp, useDesk, useTexts } from './context'
import { isVisitor, textIn } from './desk'
import { Form } from './form'
import { OfficeHours } from './hours'
import { MailSettings } from './settings-mail'
import { TextSettings } from './settings-texts'

const defaultColor = '#1d6b50'

export function SettingsScreen() {
  const t = useTexts()
  return (
    <div class="screen">
      <div class="screen-title"><h1>{t.settings}</h1></div>
      <Operators />
      <Look />
      <OfficeHours />
      <MailSettings />
      <TextSettings />
    </div>
  )
}

// readUser returns the user that a field names. An admin may type the name as at the login, after the desk's namespace.
function readUser(form: HTMLFormElement, field: string, namespace: string): string {
  return read(form, field).replace(new RegExp(`^${namespace}/`), '')
}

function Operators() {
  const { namespace, ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const passwordLength = usePasswordLength()
  const add = async (form: HTMLFormElement) => {
    const user = readUser(form, 'user', namespace)
    const password = new FormData(form).get('password')
    if (isVisitor(user) || user === desk.settings.value.bot) return t.cannotOperate
    if (password) await desk.chat.call('user.register', { user, password })
    await desk.room.invite(user)
    form.reset()
    return undefined
  }
  const remove = async (id: string, name: string) => {
    if (!await overlay.ask(t.removeAsk(name), t.remove)) return
    await desk.room.moderation.kick(id)
    await desk.setDuty(false, id)
  }
  return (
    <section class="box" aria-label={t.operators}>
      <h2>{t.operators}</h2>
      <ul class="entries">
        {desk.members.value.map(user => (
          <li key={user.id}>
            <PersonAvatar user={user} online={desk.isOnDuty(user.id)} small />
            <div><b>{user.name}</b>{user.name !== user.id && <p>{user.id}</p>}</div>
            {desk.isOnDuty(user.id) && (
              <button type="button" class="link" onClick={() => { void overlay.attempt(() => desk.setDuty(false, user.id)) }}>{t.endDuty}</button>
            )}
            {user.id !== desk.me && (
              <IconButton icon="trash" label={t.removeOperator(user.name)} onClick={() => { void overlay.attempt(() => remove(user.id, user.name)) }} />
            )}
          </li>
        ))}
      </ul>
      <Form action={t.addOperator} save={add} special={{ not_found: t.noSuchUser }}>
        <div class="pair">
          <label class="field">{t.userName}<input name="user" required autocapitalize="off" autocomplete="off" spellcheck={false} /></label>
          <label class="field">{t.newPassword}<input name="password" type="password" autocomplete="new-password" /></label>
        </div>
        <p class="hint">{t.badUserName} {causeTextsOf(t).shortPassword(passwordLength)} {t.operatorHint}</p>
      </Form>
    </section>
  )
}

function Look() {
  const { namespace, ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const stored = (field: string) => textIn(desk.settings.value, field)
  const save = async (form: HTMLFormElement) => {
    const [name, greeting, color] = ['name', 'greeting', 'color'].map(field => read(form, field) || undefined)
    const bot = readUser(form, 'bot', namespace) || undefined
    if (bot && (isVisitor(bot) || desk.members.value.some(({ id }) => id === bot))) return t.badBot
    await desk.changeSettings({ name, greeting, color, bot })
    overlay.toast(() => t.saved)
    return undefined
  }
  return (
    <section class="box" aria-label={t.panel}>
      <h2>{t.panel}</h2>
      <Form action={t.save} save={save}>
        <div class="pair">
          <label class="field">{t.deskName}<input name="name" maxLength={60} defaultValue={stored('name')} /></label>
          <label class="field">{t.color}<input name="color" type="color" defaultValue={stored('color') || defaultColor} /></label>
        </div>
        <label class="field">{t.greeting}<textarea name="greeting" rows={2} maxLength={500} defaultValue={stored('greeting')} /></label>
        <label class="field">{t.bot}<input name="bot" autocapitalize="off" autocomplete="off" spellcheck={false} defaultValue={stored('bot')} /></label>
        <p class="hint">{t.botHint}</p>
      </Form>
    </section>
  )
}
