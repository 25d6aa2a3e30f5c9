// The dialog in which users change their own password.
import { useOverlay, useTexts, type Ui } from '../context'
import { useSubmit } from '../submit'
import { explain } from '../texts'
import { NewPasswordField, readPassword } from './field'
import { usePasswordTexts } from './texts'

type SetUser = (params: { user: string; old_password: string; password: string }) => Promise<unknown>

export function showChangePassword(ui: Ui, user: string, setUser: SetUser): Promise<void> {
  return ui.overlay.showDialog(ui.texts.value.changePassword, close => (
    <Form user={user} setUser={setUser} close={close} />
  ))
}

function Form({ user, setUser, close }: { user: string; setUser: SetUser; close: () => void }) {
  const shared = useTexts()
  const t = usePasswordTexts()
  const { toast } = useOverlay()
  const { onSubmit, isBusy, problem } = useSubmit(async form => {
    await setUser({ user, old_password: readPassword(form, 'current'), password: readPassword(form) })
    toast(() => t.changed)
    close()
  })
  return (
    <form onSubmit={onSubmit}>
      <h2>{shared.changePassword}</h2>
      <p class="hint">{t.logsOut}</p>
      <label class="field">
        {t.current}
        <input name="current" type="password" autocomplete="current-password" required />
      </label>
      <NewPasswordField />
      {problem !== undefined && (
        <p class="problem" role="alert">
          {explain(problem, shared, { forbidden: t.wrong })}
        </p>
      )}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>
          {shared.cancel}
        </button>
        <button type="submit" class="button button-main" aria-busy={isBusy}>
          {shared.save}
        </button>
      </div>
    </form>
  )
}
