// The status page of the ops listener: the first screen of the console, without actions. It asks for the ops token if the node has one.
import { signal } from '@preact/signals'
import { render } from 'preact'
import { Frame } from '../ui/frame'
import { keepInTab, keptInTab } from '../ui/memory'
import { Api, isRefusedLogin, isToken } from './api'
import { readNodeTime } from './clock'
import { ConsoleContext, useTexts, type Console } from './context'
import { fieldOf, Gate, GateForm, TokenField } from './parts/gate'
import { newUi, Page } from './parts/page'
import { Polls } from './poll'
import { Status } from './screens/status'

const ui = newUi('./')
const tokenKey = `${ui.place.url}:ops-token`
const access = signal<Console | null>(null)
const hasAsked = signal(false)
const isWrong = signal(false)

// open shows the screen unless the node refuses the token. The screen itself reports a node that does not answer.
async function open(token: string): Promise<void> {
  const api = new Api(ui.place.url, token, () => { refuse(token) })
  if (await api.call('cluster.status', {}).then(() => false, isRefusedLogin)) return
  keepInTab(tokenKey, token || null)
  access.value = { api, polls: new Polls(), namespace: '', isReadOnly: true }
}

function refuse(token: string): void {
  keepInTab(tokenKey, null)
  access.value = null
  isWrong.value = token !== ''
  hasAsked.value = true
}

async function enter(fields: FormData): Promise<void> {
  const token = fieldOf(fields, 'token').trim()
  if (isToken(token)) await open(token)
  else refuse(token)
}

function Content() {
  const t = useTexts()
  if (access.value) return <Page name={t.readOnly}><Status /></Page>
  if (!hasAsked.value) return null
  return (
    <Gate name={t.screens.status}>
      <GateForm title={t.ops.title} hint={t.ops.hint} problem={isWrong.value ? t.login.wrongToken : ''} action={t.ops.action} enter={enter}>
        <TokenField label={t.login.token} />
      </GateForm>
    </Gate>
  )
}

function App() {
  return <ConsoleContext.Provider value={access.value}><Frame ui={ui} chat={null}><Content /></Frame></ConsoleContext.Provider>
}

render(<App />, document.body)
void readNodeTime()
void open(keptInTab(tokenKey) ?? '')
