// The column of conversations: duty, search, the four lists, and Next.
import { useSignal, type Signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { Icon } from '../../ui/icons'
import { SearchField } from '../../ui/search-field'
import { roomOf } from '../wire'
import { useApp, useDesk, useTexts } from './context'
import { ClosedRows, FoundRows, TicketRows } from './rows'

const tabs = ['waiting', 'mine', 'all', 'closed'] as const

export function Lists({ words }: { words: Signal<string> }) {
  const { route, ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const tab = useSignal<typeof tabs[number]>(desk.mine.peek().length > 0 ? 'mine' : 'waiting')
  const isClaiming = useSignal(false)
  const tickets = { waiting: desk.waiting.value, mine: desk.mine.value, all: desk.active.value, closed: [] }
  const query = words.value.trim()

  const next = () => {
    if (isClaiming.value) return
    isClaiming.value = true
    void overlay.attempt(async () => {
      const id = await desk.claimNext()
      if (id === undefined) {
        overlay.toast(() => t.none.waiting)
        return
      }
      tab.value = 'mine'
      route.go(roomOf(id))
    }).then(() => { isClaiming.value = false })
  }
  useEffect(() => {
    const press = (event: KeyboardEvent) => {
      if (!event.altKey || event.ctrlKey || event.metaKey || overlay.dialogs.value.length > 0) return
      const rows = [...document.querySelectorAll<HTMLElement>('.ticket')]
      const step = { ArrowDown: 1, ArrowUp: -1 }[event.code]
      if (step) rows[Math.max(0, rows.findIndex(row => row.ariaCurrent) + step)]?.click()
      else if (event.code === 'KeyN') next()
      else return
      event.preventDefault()
    }
    window.addEventListener('keydown', press)
    return () => { window.removeEventListener('keydown', press) }
  }, [t])
  const walk = (event: KeyboardEvent) => {
    const step = { ArrowRight: 1, ArrowLeft: -1 }[event.key]
    if (!step) return
    tab.value = tabs.at((tabs.indexOf(tab.value) + step) % tabs.length) ?? 'waiting'
    document.getElementById(`tab-${tab.value}`)?.focus()
  }
  return (
    <section class="lists" aria-label={t.conversations}>
      <div class="bar"><h1>{t.inbox}</h1><DutySwitch /></div>
      <SearchField label={t.searchAll} words={words} t={t} />
      {query ? <div class="list"><FoundRows key={query} query={query} /></div> : (
        <>
          <div class="tabs" role="tablist" aria-label={t.conversations} onKeyDown={walk}>
            {tabs.map(name => (
              <button
                type="button" role="tab" key={name} id={`tab-${name}`} aria-selected={name === tab.value} tabIndex={name === tab.value ? 0 : -1}
                onClick={() => { tab.value = name }}
              >
                {t.tabs[name]}{tickets[name].length > 0 && <> <span>{tickets[name].length}</span></>}
              </button>
            ))}
          </div>
          <div class="list" role="tabpanel" aria-labelledby={`tab-${tab.value}`}>
            {tab.value === 'closed' ? <ClosedRows /> : <TicketRows key={tab.value} tickets={tickets[tab.value]} none={t.none[tab.value]} />}
          </div>
        </>
      )}
      <button
        type="button" class="button button-main next" onClick={next} disabled={tickets.waiting.length === 0}
        aria-busy={isClaiming.value} aria-keyshortcuts="Alt+N" title={t.nextHint}
      >
        {t.next}<Icon name="chevron" />
      </button>
    </section>
  )
}

function DutySwitch() {
  const { ui: { overlay } } = useApp()
  const desk = useDesk()
  const t = useTexts()
  const stored = desk.isOnDuty(desk.me)
  const wanted = useSignal<boolean | undefined>(undefined) // shown until the state has it
  useEffect(() => { wanted.value = undefined }, [stored])
  const turn = async (isOn: boolean) => {
    wanted.value = isOn
    let isSet = false
    try {
      const open = desk.mine.value.length
      if (!isOn && open > 0 && !await overlay.ask(t.offDutyAsk(open), t.goOffDuty)) return
      await desk.setDuty(isOn)
      isSet = true
    } finally {
      if (!isSet || isOn === desk.isOnDuty(desk.me)) wanted.value = undefined
    }
  }
  return (
    <label class="switch">
      {t.onDuty}
      <input type="checkbox" role="switch" checked={wanted.value ?? stored} onChange={({ currentTarget: { checked } }) => { void overlay.attempt(() => turn(checked)) }} />
    </label>
  )
}
