// The dialogs that invite a user and reset a password. Both end with a link that the admin passes on.
import { useSignal } from '@preact/signals'
import type { ComponentChildren } from 'preact'
import { useEffect } from 'preact/hooks'
import { useOverlay, useUi } from '../../ui/context'
import { read } from '../../ui/form'
import { useSubmit } from '../../ui/submit'
import type { Api, Result } from '../api'
import { useConsole, useTexts } from '../context'
import { Action } from '../parts/card'
import { RoomChoice } from '../parts/room-choice'
import { changed, type Route } from '../route'
import { explain } from '../texts'

type PasswordLink = Result<'password.link'>

// invite never hands out an account: the node refuses a name that is in use.
function invite(api: Api, form: HTMLFormElement): Promise<PasswordLink> {
  const rooms = new FormData(form).getAll('rooms') as string[]
  return api.call('password.link', { user: read(form, 'user'), new: true, name: read(form, 'name'), rooms })
}

// Invite opens by itself at an address with invite=1, to which the chat page links.
export function Invite({ route }: { route: Route }) {
  const t = useTexts().link
  const { api } = useConsole()
  const { failures } = useTexts()
  const isWanted = route.query['invite'] !== undefined
  useEffect(() => {
    if (isWanted) location.replace(changed(route, { invite: undefined }))
  }, [isWanted])
  return (
    <LinkAction title={t.invite} opensNow={isWanted} create={form => invite(api, form)}>
      <label class="field">
        {t.user}
        <input name="user" required maxLength={60} autocomplete="off" autocapitalize="off" spellcheck={false} />
      </label>
      <p class="hint">{failures.badUserName}</p>
      <label class="field">
        {t.name}
        <input name="name" maxLength={64} autocomplete="off" />
      </label>
      <RoomChoice />
    </LinkAction>
  )
}

export function ResetPassword({ user }: { user: string }) {
  const t = useTexts().link
  const { api } = useConsole()
  return (
    <LinkAction title={t.reset} create={() => api.call('password.link', { user, reset: true })}>
      <p class="soft">{t.resetText(user)}</p>
    </LinkAction>
  )
}

interface Props {
  title: string
  opensNow?: boolean
  create: (form: HTMLFormElement) => Promise<PasswordLink>
  children: ComponentChildren
}

function LinkAction(props: Props) {
  const { showDialog } = useOverlay()
  const { polls } = useConsole()
  const open = () => showDialog(props.title, close => <LinkForm {...props} close={close} />).then(polls.reload)
  useEffect(() => {
    if (props.opensNow) void open()
  }, [props.opensNow])
  return <Action label={props.title} onClick={() => void open()} />
}

function LinkForm({ title, create, children, close }: Props & { close: () => void }) {
  const t = useTexts()
  const link = useSignal<PasswordLink | undefined>(undefined)
  const { onSubmit, isBusy, problem } = useSubmit(async form => (link.value = await create(form)))
  if (link.value) return <ShownLink title={title} link={link.value} close={close} />
  return (
    <form onSubmit={onSubmit}>
      <h2>{title}</h2>
      {children}
      {problem !== undefined && (
        <p class="problem" role="alert">
          {explain(problem, t)}
        </p>
      )}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>
          {t.cancel}
        </button>
        <button type="submit" class="button button-main" aria-busy={isBusy}>
          {t.link.create}
        </button>
      </div>
    </form>
  )
}

function select(field: HTMLInputElement | null): void {
  field?.focus()
  field?.select()
}

function ShownLink({ title, link, close }: { title: string; link: PasswordLink; close: () => void }) {
  const t = useTexts()
  const { place, overlay, texts } = useUi()
  // A node behind a proxy may know only its loopback address.
  const url = link.url.replace(/^https?:\/\/(127\.[\d.]+|\[::1\]):\d+/, place.url)
  const { onSubmit, problem } = useSubmit(async () => {
    await navigator.clipboard.writeText(url)
    overlay.toast(() => texts.value.linkCopied)
  })
  return (
    <form onSubmit={onSubmit}>
      <h2>{title}</h2>
      <p class="soft">
        {t.link.passOn(
          new Date(link.expires_at).toLocaleString(texts.value.locale, { dateStyle: 'medium', timeStyle: 'short' }),
        )}
      </p>
      <label class="field">
        {t.link.link}
        <input ref={select} readOnly value={url} />
      </label>
      {problem !== undefined && <p role="alert">{texts.value.copyByHand}</p>}
      <div class="buttons">
        <button type="button" class="button" onClick={close}>
          {texts.value.close}
        </button>
        <button type="submit" class="button button-main">
          {texts.value.copyLink}
        </button>
      </div>
    </form>
  )
}
