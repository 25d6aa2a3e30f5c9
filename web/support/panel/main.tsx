// The panel's page. It follows the loader of the site around it. Without a site, it is a chat page of its own.
import { keepTrying, loadPart } from '@madang/chat/parts'
import { computed, effect, signal } from '@preact/signals'
import { render } from 'preact'
import { keepInTab, keptInTab } from '../../ui/memory'
import type { PageState, PanelState } from '../loader/messages'
import { describeDesk } from './desk'
import { Panel } from './panel'
import { extensionsOf } from './site-extensions'
import { PanelUi } from './ui'
import { scope, Visit } from './visit'
import './panel.css'

const refreshEvery = 60_000
const retryEvery = 5000 // while the node cannot be reached
const longestPage = 500 // characters; the address counts against the size of a message

const isFramed = parent !== window
const visit = new Visit()
const ui = new PanelUi(visit)
const { info } = ui
const isOpen = signal(!isFramed)
const unread = signal(0)
let site: string | undefined // the origin of the page around the frame

// Browsers refuse storage to the frame of another site, or keep it only until they quit. A node on a subdomain of the site has
// lasting storage, so the site's scripts need not see the login.
const isOtherSite = (origin: string) => !`.${location.hostname}`.endsWith(`.${new URL(origin).hostname.replace(/^www\./, '')}`)

function report(wantsClose = false): void {
  const stored = visit.stored.value
  const login = stored && site && isOtherSite(site) ? stored : undefined
  const state: PanelState = { unread: unread.value, hasWritten: visit.hasWritten.value, login, color: info.value?.color || undefined, wantsClose }
  if (site) parent.postMessage(state, site)
}

function refresh(): void {
  describeDesk(visit.node).then(found => {
    info.value = found
    ui.infoProblem.value = undefined
  }, (error: unknown) => { ui.infoProblem.value = error })
}

// The node's policy lets only the desk's origins be the parent. Messages of other windows and origins are ignored.
addEventListener('message', ({ source, origin, data, ports: [port] }: MessageEvent<Partial<PageState & { extensions: string }> | null>) => {
  if (source !== parent || origin !== (site ?? origin)) return
  if (data?.extensions && port) ui.extensions.value = extensionsOf(data.extensions, port)
  if (typeof data?.page !== 'string') return
  if (!site && data.saved) visit.restore(data.saved) // later messages may have a login that has just ended
  site = origin
  if (data.mustReset) {
    ui.drafts.clear()
    ui.overlay.clear()
    visit.reset()
  }
  ui.language.value = data.language ?? ''
  document.documentElement.setAttribute('theme', data.theme ?? 'auto')
  visit.page = data.page.replace(/#.*/, '').slice(0, longestPage)
  visit.identify(data.identity)
  isOpen.value = data.isOpen === true
  report()
})

effect(() => { report() })
effect(() => {
  const { room } = visit.connection.value
  const count = () => { unread.value = room.unread }
  count()
  return room.on('change', count)
})
effect(() => {
  document.documentElement.lang = ui.texts.value.code
  document.title = info.value?.name || ui.texts.value.panel.title
  document.documentElement.style.setProperty('--brand', info.value?.color ?? '')
})
effect(() => { if (isOpen.value) refresh() })
const pause = computed(() => ui.infoProblem.value ? retryEvery : refreshEvery)
effect(() => {
  if (!isOpen.value) return undefined
  const timer = setInterval(refresh, pause.value)
  return () => { clearInterval(timer) }
})

const main = document.body.appendChild(document.createElement('main'))
const link = new URLSearchParams(isFramed ? '' : location.hash.slice(1)) // of a mail
const stopToken = link.get('unsubscribe')
const visitorToken = link.get('visitor') ?? keptInTab(`${scope}link`)
addEventListener('hashchange', () => { location.reload() })

if (stopToken !== null) {
  keepTrying(() => loadPart(() => import('./unsubscribe'), 'showUnsubscribe'), page => { page.showUnsubscribe(ui, stopToken, main) })
} else {
  if (isFramed) refresh()
  else if (visitorToken) followLink(visitorToken)
  else visit.identify(undefined)
  render(<Panel ui={ui} visit={visit} info={info} isOpen={isOpen} close={isFramed ? () => { report(true) } : undefined} />, main)
}

// followLink moves the token from the address into the tab.
function followLink(token: string): void {
  keepInTab(`${scope}link`, token)
  history.replaceState(null, '', location.search)
  visit.linkToken = token
  void visit.start()
}
