// The page behind the last link of a mail. It needs a click, since mail scanners open all links.
import { useSignal } from '@preact/signals'
import { render } from 'preact'
import { Frame } from '../../ui/frame'
import { useSubmit } from '../../ui/submit'
import { explain } from '../../ui/texts'
import { unsubscribe } from './desk'
import { usePanelTexts, type PanelUi } from './ui'

export function showUnsubscribe(ui: PanelUi, token: string, main: Element): void {
  render(
    <Frame ui={ui} chat={null}>
      <Form token={token} />
    </Frame>,
    main,
  )
}

function Form({ token }: { token: string }) {
  const t = usePanelTexts()
  const isDone = useSignal(false)
  const { onSubmit, isBusy, problem } = useSubmit(() => unsubscribe(token).then(() => (isDone.value = true)))
  return (
    <form class="card unsubscribe" onSubmit={onSubmit}>
      <h1 class="card-title" aria-live="polite">
        {isDone.value ? t.panel.unsubscribed : t.panel.unsubscribeAsk}
      </h1>
      {problem !== undefined && (
        <p class="problem" role="alert">
          {explain(problem, t, { not_found: t.panel.badLink })}
        </p>
      )}
      {!isDone.value && (
        <button type="submit" class="button button-main" aria-busy={isBusy}>
          {t.panel.unsubscribe}
        </button>
      )}
    </form>
  )
}
