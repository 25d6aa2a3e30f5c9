// The dialog that turns notifications on for this browser, and has the user's choices for all their devices.
import type { Chat } from '@madang/chat'
import { useSignal } from '@preact/signals'
import { Icon } from '../../ui/icons'
import { useChanges } from '../../ui/live'
import { explain } from '../../ui/texts'
import { useApp } from '../context'
import { Action } from '../entry'
import { LoadState } from '../loading'
import { canNotify } from '../notify'
import { NotifyChoices } from './notify-choices'
import { Sheet, Switch } from './parts'
import type { DialogProps } from './props'
import { useAccountTexts, type AccountTexts } from './texts'

type NotifyTexts = AccountTexts['account']['notify']

export function Notifications({ chat, title, close }: DialogProps) {
  const { push, settings } = chat
  useChanges(push)
  useChanges(settings)
  return (
    <Sheet title={title} close={close}>
      {push.status === 'loading' ? <LoadState resource={push} /> : <ThisDevice chat={chat} />}
      {push.status !== 'loading' && (settings.status === 'ready' ? <NotifyChoices push={push} /> : <LoadState resource={settings} />)}
    </Sheet>
  )
}

// findObstacle returns why this browser can show no notifications.
function findObstacle({ push: { state } }: Chat, hasWorker: boolean): keyof NotifyTexts['obstacle'] | undefined {
  if (state === 'on') return undefined
  if (!window.isSecureContext) return 'insecure'
  if (state === 'needs-install' && hasWorker) return 'install'
  if ('Notification' in window && Notification.permission === 'denied') return 'denied'
  if (canNotify || (state === 'off' && hasWorker)) return undefined
  return state === 'unavailable' || !hasWorker ? 'noPush' : 'unsupported'
}

function ThisDevice({ chat }: { chat: Chat }) {
  useChanges(chat.push)
  const texts = useAccountTexts()
  const t = texts.account.notify
  const { notifier } = useApp()
  const wanted = useSignal<boolean | null>(null) // while the browser and the node work
  const problem = useSignal('')
  const hasWorker = notifier.worker !== undefined
  const obstacle = findObstacle(chat, hasWorker)
  const isOn = notifier.isOn(chat)
  const { state } = chat.push
  const usesPush = state === 'on' || (state === 'off' && hasWorker && !isOn)

  const turn = async (on: boolean) => {
    wanted.value = on
    problem.value = ''
    try {
      await (on ? notifier.turnOn(chat) : notifier.turnOff(chat))
    } catch (error) {
      const { code } = error as { code?: string }
      if (Notification.permission === 'granted') problem.value = code === 'refused' ? t.noService : explain(error, texts)
    }
    wanted.value = null
  }
  const shown = wanted.value ?? isOn
  if (obstacle) return <p class="note" role="status"><Icon name="bellOff" />{t.obstacle[obstacle]}</p>
  return (
    <>
      <Switch label={t.here} hint={usesPush ? t.alsoClosed : t.onlyOpen} isOn={shown} change={on => { void turn(on) }} />
      {problem.value && <p class="problem" role="alert">{problem.value}</p>}
      {isOn && <Test key={state} chat={chat} />}
    </>
  )
}

function Test({ chat: { push } }: { chat: Chat }) {
  const t = useAccountTexts().account.notify
  const outcome = useSignal('')
  const send = async () => {
    outcome.value = ''
    if (push.state !== 'on') {
      new Notification('Madang', { body: t.testBody })
      outcome.value = t.testSent
      return
    }
    const results = await push.test({ title: 'Madang', body: t.testBody })
    const own = results.find(({ current, provider }) => current && provider === 'webpush')
    if (own?.status === 'sent') outcome.value = t.testSent
    else outcome.value = own?.status === 'skipped' ? t.testSilent : t.testFailed(own?.reason)
  }
  return (
    <div class="notify-test">
      <Action label={t.test} run={send} />
      <p class="hint" role="status">{outcome.value}</p>
    </div>
  )
}
