// The operator's choice of a namespace, and the check that the chosen one can be shown.
import { hasCode } from '@madang/chat/api'
import type { ComponentChildren } from 'preact'
import { useId, useState } from 'preact/hooks'
import { read } from '../../ui/form'
import { Icon } from '../../ui/icons'
import { useConsole, useTexts, type Console } from '../context'
import { addressOf } from '../route'
import { usePoll } from '../use-poll'
import { Head, Loaded } from './card'

// NamespaceChoice takes any name, and suggests those that exist when its field gets the focus.
export function NamespaceChoice({ home, screen }: { home: Console; screen: string }) {
  const t = useTexts().namespaces
  const { namespace } = useConsole()
  const id = useId()
  const [names, setNames] = useState<string[]>([])
  const suggest = async () => {
    const list = await home.api.call('cluster.namespaces', {}).catch(() => undefined) // typing still works
    if (list) setNames(list.namespaces.filter(row => row.state === 'served').map(row => row.namespace))
  }
  const choose = (event: SubmitEvent) => {
    event.preventDefault()
    const form = event.currentTarget as HTMLFormElement
    const ns = read(form, 'ns')
    form.reset()
    location.hash = addressOf(screen, '', { ns: ns === home.namespace ? '' : ns })
  }
  return (
    <div class="namespace-choice">
      <p class="first-line">
        <Icon name="globe" />
        {t.name} <b>{namespace}</b>
        {namespace !== home.namespace && <a href={addressOf(screen)}>{t.toDefault}</a>}
      </p>
      <form class="inline-form" onSubmit={choose}>
        <input
          name="ns"
          list={id}
          aria-label={t.other}
          placeholder={t.other}
          required
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          onFocus={() => void suggest()}
        />
        <datalist id={id}>
          {names.map(name => (
            <option key={name} value={name} />
          ))}
        </datalist>
        <button type="submit" class="button">
          {t.switch}
        </button>
      </form>
    </div>
  )
}

// TenantGate shows a screen only in a tenant that exists, because an action in a mistyped one could create it.
export function TenantGate({ home, tenant, children }: { home: Console; tenant: string; children: ComponentChildren }) {
  const t = useTexts().namespaces
  const poll = usePoll(async () => {
    try {
      return (await home.api.call('namespaces.usage', { namespace: tenant })).suspended ? 'suspended' : 'served'
    } catch (error) {
      if (hasCode(error, 'not_found', 'bad_payload')) return 'unknown'
      if (hasCode(error, 'conflict')) return 'served' // the cluster is still counting its usage
      throw error
    }
  }, [])
  if (poll.data.value === 'served') return <>{children}</>
  return (
    <>
      <Head title={tenant} />
      <Loaded poll={poll}>
        {state => (
          <p class="notice first-line" role="alert">
            {state === 'suspended' ? t.isSuspended : t.isUnknown}
            <a href={addressOf('namespaces', state === 'suspended' ? tenant : '')}>
              {state === 'suspended' ? t.showUsage : t.showAll}
            </a>
          </p>
        )}
      </Loaded>
    </>
  )
}
