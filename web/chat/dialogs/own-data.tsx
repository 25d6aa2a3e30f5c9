// Lets users download their data and delete their account. Where a host page supplies the logins, the account is the host's.
import { request, type Chat } from '@madang/chat'
import { accountRightsOf } from '@madang/chat/display'
import { useSignal } from '@preact/signals'
import { useChanges } from '../../ui/live'
import { useApp } from '../context'
import { DialogForm } from '../dialog-form'
import { Switch } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts } from './texts'

const downloadTime = 60_000 // ms in which the browser must begin to save a blob

const pathOf = ({ me }: Chat) => `/api/v1/users/${encodeURIComponent(me.id)}`

export function OwnData({ chat }: { chat: Chat }) {
  const { rules } = chat
  useChanges(rules)
  const t = useAccountTexts().account
  const { session, ui } = useApp()
  const isBusy = useSignal(false)
  if (session.isHosted.value) return null

  const download = async () => {
    if (isBusy.value) return
    isBusy.value = true
    const data = await fetchExport(chat, session.token).catch(() => undefined)
    isBusy.value = false
    if (session.chat.value !== chat) return
    if (data) save(data, `${chat.me.id}.jsonl`)
    else ui.overlay.toast(() => t.exportFailed)
  }
  const askToDelete = () =>
    ui.overlay.showDialog(t.deleteAccount, close => <DeleteAccount chat={chat} title={t.deleteAccount} close={close} />)
  return (
    <>
      <h3>{t.yourData}</h3>
      <p class="hint">{t.exportHint}</p>
      <div class="buttons">
        <button type="button" class="button" aria-busy={isBusy.value} onClick={() => void download()}>
          {t.exportData}
        </button>
        {rules.status === 'ready' && accountRightsOf(rules).canDeleteAccount && (
          <button type="button" class="button" onClick={() => void askToDelete()}>
            {t.deleteAccount}
          </button>
        )}
      </div>
    </>
  )
}

async function fetchExport(chat: Chat, token: string): Promise<Blob | undefined> {
  const response = await fetch(`${chat.url}${pathOf(chat)}/export`, { headers: { Authorization: `Bearer ${token}` } })
  return response.ok ? response.blob() : undefined
}

function save(data: Blob, name: string): void {
  const href = URL.createObjectURL(data)
  Object.assign(document.createElement('a'), { href, download: name }).click()
  setTimeout(() => {
    URL.revokeObjectURL(href)
  }, downloadTime)
}

function DeleteAccount({ chat, title, close }: DialogProps) {
  const t = useAccountTexts().account
  const { session, ui } = useApp()
  useChanges(chat.rules)
  const mayErase = chat.rules.isAdmin || !chat.rules.values.editWindow
  const erases = useSignal(true)
  const typed = useSignal('')
  // The request uses HTTP, because the node closes the user's connections before it can reply on them.
  const submit = async () => {
    const mode = mayErase && erases.value ? 'erase' : 'anonymise'
    await request(chat.url, `${pathOf(chat)}?mode=${mode}`, { method: 'DELETE', token: session.token })
    await session.leave()
    ui.overlay.toast(() => t.deleted)
  }
  return (
    <DialogForm
      title={title}
      action={title}
      submit={submit}
      close={close}
      isDanger
      isIncomplete={typed.value.trim() !== chat.me.id}
    >
      <p>{t.deleteAsk}</p>
      {chat.rules.isAdmin && <p class="problem">{t.deleteAdmin}</p>}
      {mayErase && (
        <Switch
          label={t.eraseMessages}
          hint={t.eraseHint}
          isOn={erases.value}
          change={isOn => {
            erases.value = isOn
          }}
        />
      )}
      <label class="field">
        {t.typeToConfirm(chat.me.id)}
        <input
          autocomplete="off"
          autocapitalize="none"
          spellcheck={false}
          onInput={event => {
            typed.value = event.currentTarget.value
          }}
        />
      </label>
    </DialogForm>
  )
}
