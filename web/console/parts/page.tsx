// What surrounds a screen: the bar at the top, and the warning about stale figures.
import type { ComponentChildren } from 'preact'
import { useLayoutEffect } from 'preact/hooks'
import { Ui, useUi } from '../../ui/context'
import { Icon } from '../../ui/icons'
import { explainCause } from '../../ui/texts/causes'
import { useConsole, useTexts } from '../context'
import { clock, moment } from '../format'
import { explain, translations } from '../texts'
import '../styles/index.css'

// newUi returns the state of a page. path leads from the page to the root of its listener, which a proxy may have moved.
export function newUi(path: string): Ui {
  const url = new URL(path, location.href).href.replace(/\/$/, '')
  return new Ui({ url, scope: url, mayFocus: () => true }, translations, explainCause)
}

export function Brand({ name }: { name: string }) {
  return <p class="brand"><img src="./icon.svg" alt="" /><b>Madang</b><span>{name}</span></p>
}

export function LanguageButton() {
  const ui = useUi()
  const t = useTexts()
  useLayoutEffect(() => { document.documentElement.lang = t.code }, [t])
  return <button type="button" class="quiet-button" lang={t.otherCode} onClick={() => { ui.chooseLanguage(t.otherCode) }}>{t.otherLanguage}</button>
}

export function Page({ name, account, menu, children }: { name: string; account?: ComponentChildren; menu?: ComponentChildren; children: ComponentChildren }) {
  return (
    <div class="page">
      <header class="top">
        <div class="bar">
          <Brand name={name} />
          <Freshness />
          <LanguageButton />
          {account}
        </div>
        {menu}
      </header>
      <main>
        <StaleWarning />
        {children}
      </main>
    </div>
  )
}

// Freshness shows the time of the oldest data on the screen. A click loads all of it again.
function Freshness() {
  const t = useTexts()
  const { polls } = useConsole()
  const times = polls.all.value.map(poll => poll.loadedAt.value).filter(Boolean)
  const isStale = polls.all.value.some(poll => poll.isStale.value)
  if (times.length === 0) return null
  const time = clock(Math.min(...times), t)
  return (
    <button type="button" class="quiet-button freshness" title={t.refresh} onClick={polls.reload}>
      <i class={isStale ? 'dot warn' : 'dot good'} />
      <span class="wide-only">{isStale ? t.stale : t.updated} </span>{time}
    </button>
  )
}

function StaleWarning() {
  const t = useTexts()
  const failed = useConsole().polls.all.value.find(poll => poll.isStale.value && poll.error.value !== undefined)
  if (!failed) return null
  return (
    <p class="notice stale-warning" role="alert">
      <Icon name="clock" />
      <span><b>{t.staleSince(moment(failed.loadedAt.value, t))}</b> {explain(failed.error.value, t)}</span>
    </p>
  )
}
